// This file asks Flink for the state of its job.

package engines

import (
	"context"
	"encoding/json"
	"errors"
	"math"
	"net/http"
	"strconv"
	"time"
)

// Jobs is the URL of the list of jobs in Flink's REST API. It ends with a slash. The list must contain a single job.
type Jobs string

type job struct {
	ID    string `json:"jid"`
	State string
	Tasks struct{ Total, Running int }
}

func (js Jobs) job() (job, error) {
	var overview struct{ Jobs []job }
	if err := js.get("overview", &overview); err != nil {
		return job{}, err
	}
	if len(overview.Jobs) == 0 {
		return job{}, errors.New("there is no job yet")
	}
	return overview.Jobs[0], nil
}

// Running returns an error unless all tasks of the job are running.
func (js Jobs) Running() error {
	j, err := js.job()
	if err == nil && (j.State != "RUNNING" || j.Tasks.Total == 0 || j.Tasks.Running != j.Tasks.Total) {
		err = errors.New("the job does not run yet")
	}
	return err
}

// Recoveries returns how often the job was restarted since Flink started, or NaN if that is not known. The number may be
// out of date. Flink updates its metrics when it gets a request for them, at most every ten seconds, but responds with
// the previous values.
func (js Jobs) Recoveries() float64 {
	j, err := js.job()
	if err != nil {
		return math.NaN()
	}
	var metrics []struct{ Value string }
	if err := js.get(j.ID+"/metrics?get=numRestarts", &metrics); err != nil || len(metrics) == 0 {
		return math.NaN()
	}
	n, err := strconv.ParseFloat(metrics[0].Value, 64)
	if err != nil {
		return math.NaN()
	}
	return n
}

func (js Jobs) get(path string, into any) error {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, string(js)+path, nil)
	if err != nil {
		return err
	}
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	return json.NewDecoder(answer.Body).Decode(into)
}
