// Package notices has processes that start a function outside. The second release never made these calls.
package notices

import (
	"time"

	"example.com/samples/notices/bank"
)

func Timer(text string) { time.AfterFunc(time.Hour, func() { bank.Notify(text) }) }

func Sleeper(text string) {
	go func() {
		time.Sleep(time.Hour)
		go bank.Notify(text)
	}()
}
