// This file contains the test of clients that try to keep others out.

package conformance

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/stateful-entities/sfc/backends"
	"github.com/stateful-entities/sfc/internal/http/api"
)

const hostileTest = "bounds/hostile_clients"

func hostile() []Test {
	return []Test{{
		Name: hostileTest, Promise: Bounds, Set: Extended, Able: []Ability{CanStart}, Run: hostileClients,
		Says: "clients that send slowly, do not read, or ask for much neither stop the application nor keep others out",
	}}
}

// hostileTime is how long the clients of this test work, multiplied by the effort of the run.
const hostileTime = 5 * time.Second

// attackPause is the time between two requests of a hostile client. Without it, they would leave the honest clients, which are
// in the same process, too little time on the processor.
const attackPause = 200 * time.Millisecond

// maxResident is how much memory the application's process may use at most, in bytes, if it reports its use.
const maxResident = 2 << 30

// An attack is what one hostile client does repeatedly. It may ignore the answer.
type attack struct {
	name    string
	clients int
	run     func(ctx context.Context, s Session)
}

// hostileClients runs all attacks at the same time. Meanwhile, honest clients must get their answers. An honest client repeats
// a request that was refused as Overloaded.
func hostileClients(t T, r *Bench) {
	service := r.Own(t, Settings{})
	defer stop(t, service)
	b := newBurner(t, r, service)
	expect(t, b.s, On("Burner", b.key, "Fatten", 3<<20), fmt.Sprint(3<<20))
	ctx, cancel := context.WithTimeout(t.Context(), time.Duration(float64(hostileTime)*r.options.Effort))
	defer cancel()
	var all sync.WaitGroup
	for _, a := range attacks(b, r.Target().Features().Has(backends.Queries)) {
		for range a.clients {
			all.Go(func() {
				for s := b.service.Session(); ctx.Err() == nil; time.Sleep(attackPause) {
					a.run(ctx, s)
				}
			})
		}
	}
	most := 0
	for i := range 4 {
		name := b.name("honest")
		expect(t, b.s, To("NewCell", name, 0), fmt.Sprintf("%q", name))
		all.Go(func() {
			s, n := b.service.Session(), 0
			for ctx.Err() == nil && expect(t, s, On("Cell", name, "Add", 1), fmt.Sprint(n+1)) {
				n++
				if i == 0 {
					most = max(most, resident(t, s))
				}
			}
			t.Logf("an honest client got %d answers", n)
		})
	}
	all.Wait()
	t.Logf("the process had at most %d MiB in memory", most>>20)
	if most > maxResident {
		t.Errorf("the process had %d MiB in memory: want at most %d", most>>20, maxResident>>20)
	}
	expect(t, b.s, On("Burner", b.key, "Hits"), "1")
}

func attacks(b *burner, queries bool) []attack {
	stuck := func(method, path, body string, sent int) func(context.Context, Session) {
		return func(ctx context.Context, s Session) { holdOpen(ctx, s, method, path, nil, body, sent) }
	}
	header := http.Header{} // as many lines as 16 KiB have room for
	for i := range 2000 {
		header.Set(fmt.Sprintf("H%d", i), "")
	}
	text := `["` + strings.Repeat("x", 1<<20-10) + `"]`
	structs := "[[" + strings.Repeat("{},", (1<<20)/3-10) + "{}]]"
	list := []attack{
		{"does not read a state", 60, stuck(http.MethodGet, api.Path("Burner", b.key), "", 0)},
		{"does not read a result", 60, stuck(http.MethodPost, api.Path("Burner", b.other, "Answer"), "[1000000]", 9)},
		{"sends half a request", 200, stuck(http.MethodPost, api.Path("Burner", b.other, "Take"), text, len(text)/2)},
		{"sends many headers", 200, func(ctx context.Context, s Session) {
			holdOpen(ctx, s, http.MethodPost, api.Path("Burner", b.other, "Take"), header, text, 1)
		}},
		{"leaves connections open", 10, func(ctx context.Context, _ Session) {
			b.service.Session().Raw(ctx, http.MethodGet, "/healthz", nil, nil)
		}},
		{"sends long requests", 60, post(api.Path("Burner", b.other, "Take"), text)},
		{"sends short requests for large values", 30, post(api.Path("Count"), structs)},
	}
	if queries {
		ten := "[1,2,3,4,5,6,7,8,9,10].all"
		costly := fmt.Sprintf(`{"type":"Cell","where":"%s(a, %s(b, %s(c, %s(d, a+b+c+d+n > n - 1))))"}`, ten, ten, ten, ten)
		long := `{"type":"Cell","where":"n == 1` + strings.Repeat(" || n == 1", 400) + `"}`
		fat := fmt.Sprintf(`{"type":"Burner","key":%q}`, b.key)
		list = append(list,
			attack{"asks costly queries", 10, post("/query", `{"select":[`+costly+`]}`)},
			attack{"sends long filters", 10, post("/query", `{"select":[`+strings.Repeat(long+",", 99)+long+`]}`)},
			attack{"selects nothing many times", 30, post("/query", `{"select":[`+strings.Repeat("{},", 300_000)+`{}]}`)},
			attack{"selects large states many times", 10, post("/query", `{"select":[`+strings.Repeat(fat+",", 99)+fat+`]}`)},
		)
	}
	return list
}

// post returns an attack that sends a whole request and reads the response.
func post(path, body string) func(context.Context, Session) {
	return func(ctx context.Context, s Session) {
		s.Raw(ctx, http.MethodPost, path, http.Header{"Content-Type": {"application/json"}}, []byte(body))
	}
}

// holdOpen sends the first bytes of a request's body, and reads the beginning of the response. Then it keeps the connection open
// for a while, or until the endpoint closes it.
func holdOpen(ctx context.Context, s Session, method, path string, header http.Header, body string, sent int) {
	ctx, stop := context.WithTimeout(ctx, 3*time.Second)
	defer stop()
	rest, write := io.Pipe()
	context.AfterFunc(ctx, func() { write.Close() })
	from := io.Reader(http.NoBody)
	if method == http.MethodPost {
		if from = strings.NewReader(body); sent < len(body) {
			from = io.MultiReader(strings.NewReader(body[:sent]), rest)
		}
	}
	resp, err := s.Open(ctx, method, path, header, from)
	if err != nil {
		return
	}
	defer resp.Body.Close()
	io.ReadFull(resp.Body, make([]byte, 10))
	<-ctx.Done()
}

var residentMetric = regexp.MustCompile(`(?m)^process_resident_memory_bytes (\S+)$`)

// resident returns how much memory the application's process uses, in bytes, or 0 if it does not say.
func resident(t T, s Session) int {
	_, text, err := s.Raw(t.Context(), http.MethodGet, "/metrics", nil, nil)
	m := residentMetric.FindSubmatch(text)
	if err != nil || m == nil {
		return 0
	}
	bytes, err := strconv.ParseFloat(string(m[1]), 64)
	if err != nil {
		t.Errorf("/metrics: process_resident_memory_bytes: %v", err)
	}
	return int(bytes)
}
