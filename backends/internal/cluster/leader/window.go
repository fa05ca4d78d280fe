// This file decides how many turns of due processes are in flight.

package leader

import "time"

// leastWindow is the minimum size of the window, in turns. The minimum is a quarter of
// Options.Turns if that is more, and the window never exceeds Options.Turns.
const leastWindow = 256

// A window limits the number of turns in flight, based on how many turns have ended recently.
//
// More turns in flight only help if they do not wait for each other. Suppose that a thousand
// processes call one entity: their turns end slowly, and each further turn only lengthens the queue
// in which requests to that entity wait. So the window exceeds its minimum only by the number of
// turns that end in a second.
type window struct {
	second            time.Time // start of the current second
	present, previous int       // turns that have ended in that second, and in the one before
}

func (w *window) advance(now time.Time) {
	second := now.Truncate(time.Second)
	if second.Equal(w.second) {
		return
	}
	w.previous = 0
	if second.Sub(w.second) == time.Second {
		w.previous = w.present
	}
	w.second, w.present = second, 0
}

// count notes that a turn has ended.
func (w *window) count(now time.Time) {
	w.advance(now)
	w.present++
}

// size returns the number of turns that may be in flight, up to most.
func (w *window) size(now time.Time, most int) int {
	w.advance(now)
	return min(most, max(leastWindow, most/4)+max(w.present, w.previous))
}
