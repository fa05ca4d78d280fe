// This file has the parts of TestCalled for testdata/called/touched.go.

package clustertest

import (
	"fmt"
	"sync"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func testTouched(c callers) {
	erase := func(key string) { c.send("POST", "/erase/Job/"+key, "", "", "", "200") }
	c.call("NewTeam", "a")
	c.call("NewJob", "A")
	for _, how := range []string{"read", "write", "undo", "none"} {
		c.post(how, "Team/a/Use", `["`+how+`"]`, "200 0")
	}
	c.post("peek", "Team/a/Peek", "", "200 true")
	c.post("card", "Team/a/Card", `["X"]`, "200")
	c.post("text", "Team/a/Card", `["Team"]`, "200")
	require.Equal(c.t, []uint64{1, 2, 3, 5}, c.find("state=ended&entity=Job/A"))

	erase("a")
	erase("Note")
	require.Len(c.t, c.find("state=ended"), 7, "neither a reference of another type nor the name of a member counts")
	erase("team")
	c.result("text", "410 Expired")
	c.result("card", `200 {"team":"a","Note":"x"}`)

	c.call("Job/A/Delete")
	erase("A")
	for _, id := range []string{"read", "write", "undo", "peek"} {
		c.result(id, "410 Expired")
	}
	c.result("none", "200 0")

	c.call("NewTeam", "t2")
	c.start("found", "Found", "[1]")
	c.start("rest", "Rest", "[2]")
	c.advance(time.Minute)
	require.Equal(c.t, "found", c.show("entity=Team/t1").Request)
	require.Equal(c.t, "rest", c.show("entity=Team/t2").Request)
}

func testAppendsToVariables(c callers) {
	const teams = 8
	c.call("NewJob", "j")
	var requests sync.WaitGroup
	for i := range teams {
		c.call("NewTeam", fmt.Sprint(i))
	}
	for i := range teams {
		requests.Go(func() {
			_, text, err := c.client.Raw(c.t.Context(), "POST", fmt.Sprintf("/v1/Team/%d/Staff", i), nil, []byte(`["j"]`))
			assert.NoError(c.t, err)
			assert.Contains(c.t, string(text), `"left: "`, "the array of the variable has changed")
		})
	}
	requests.Wait()
	c.client.HTTP.CloseIdleConnections() // one that was never used would delay the end of the server
	for i := range teams {
		var team struct{ Members []string }
		c.state("Team", fmt.Sprint(i), &team)
		require.Equal(c.t, []string{"root", fmt.Sprint(i)}, team.Members)
	}
}
