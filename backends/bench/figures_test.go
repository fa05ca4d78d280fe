// This file tests tables and drawings of the paper's figures.

package bench

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/bench/plan"
	testrun "github.com/stateful-entities/sfc/internal/testing/sample"
)

// figures is a report with round numbers. One target keeps up with all rates, the other with all except the last one.
func figures() *Report {
	p := plan.Default().Comparing([]string{plan.Native, plan.StateFun})
	p.Command = "sfc bench --compare=native,statefun"
	r := newReport(p)
	r.Machine = Machine{"linux", "amd64", 2, "go1.26"}
	for i, point := range points() {
		point.Measured = Side{Name: plan.Native, PerSecond: point.Rate, P50: 1000, P99: 10_000}
		r.Points = append(r.Points, point)
		point.Measured.Name, point.Measured.P50, point.Measured.P99 = plan.StateFun, 10_000, 20_000
		if point.Rate == 1000 {
			point.Measured = Side{Name: plan.StateFun, PerSecond: 700, P50: 400_000, P99: 1_000_000}
		}
		if i < 9 {
			r.Points = append(r.Points, point)
		}
	}
	return r
}

func golden(t *testing.T, name, text string) {
	file := filepath.Join("testdata", name)
	if testrun.Update() {
		require.NoError(t, os.WriteFile(file, []byte(text), 0o644))
	}
	want, err := os.ReadFile(file)
	require.NoError(t, err)
	require.Equal(t, string(want), text)
}

func TestFiguresAsTables(t *testing.T) {
	text := figures().text()
	golden(t, "figures.golden", text)
	for _, row := range []string{
		"| YCSB+T, zipf 0.99 | 1.00 ms    | 10.0 ms | 10.0 ms      | 20.0 ms |",
		"| 1 000/s                  | 1.00 ms    | 10.0 ms | 400 ms       | 1.00 s, only 700/s |",
		"| 2 000/s                  | 1.00 ms    | 10.0 ms |              |                    |",
	} {
		require.Contains(t, text, row+"\n")
	}
}

// The scale goes from 1 ms at the bottom (296) to 1 s at the top (64): three powers of 10, each 77.3 pixels high.
func TestFiguresAsDrawing(t *testing.T) {
	file := filepath.Join(t.TempDir(), "figures.svg")
	require.NoError(t, figures().draw(file))
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	golden(t, "figures.svg", string(text))
	for _, part := range []string{
		`<path d="M75 296.0V218.7"/><circle class="dot" cx="75" cy="296.0" r="3.5"/>`, // the first load on native: 62+24-11
		`M526 218.7L572 218.7L618 94.8"/>`,                                            // the medians of statefun; log10(400) is 2.602
		`<circle class="hollow" cx="618" cy="94.8" r="3.5"/>`,                         // the load that it cannot keep up with
	} {
		require.Contains(t, string(text), part)
	}
}

func TestNamesDoNotCoverEachOther(t *testing.T) {
	labels := apart([]label{{x: 1, y: 95, text: "b"}, {x: 1, y: 100, text: "a"}, {x: 2, y: 100, text: "elsewhere"}, {x: 1, y: 90, text: "c"}})
	require.Equal(t, []label{{x: 1, y: 100, text: "a"}, {x: 2, y: 100, text: "elsewhere"}, {x: 1, y: 86, text: "b"}, {x: 1, y: 72, text: "c"}}, labels)
}

func TestKeepingUp(t *testing.T) {
	require.True(t, Point{Rate: 100, Measured: Side{PerSecond: 95}}.keptUp())
	require.False(t, Point{Rate: 100, Measured: Side{PerSecond: 94}}.keptUp())
	require.False(t, Point{Rate: 100, Measured: Side{PerSecond: 100, Late: 1}}.keptUp())
	require.False(t, Point{Rate: 100, Measured: Side{PerSecond: 90}}.overloaded())
	require.True(t, Point{Rate: 100, Measured: Side{PerSecond: 70}}.overloaded())
}

// This program creates money, which must be detected over HTTP too.
func TestMoneyOverHTTP(t *testing.T) {
	x := newRecords(10, 5, 1)
	state := `{"state":{"id":"?","balance":10000}}`
	s, err := serve("program", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		answer := state
		if strings.HasSuffix(r.URL.Path, "/v1/Account/user00000003") {
			answer = strings.Replace(state, "10000", "10001", 1)
		}
		w.Write([]byte(answer))
	}), x, 4)
	require.NoError(t, err)
	defer func() { require.NoError(t, s.close()) }()
	require.EqualError(t, s.checkMoney(t.Context()), "money: 10 accounts hold 100001, want 10 accounts and 100000: the difference is +1")
}

func TestAProgramThatDoesNotStart(t *testing.T) {
	_, err := (&app{}).start(t.Context(), "program", "/bin/false", t.TempDir())
	require.EqualError(t, err, "the program does not say where it listens\nexit status 1")
}
