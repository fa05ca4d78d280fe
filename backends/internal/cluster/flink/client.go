// This file is a client of Flink's REST API.

package flink

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"mime/multipart"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"
)

// A Client is the URL of the REST API of a session cluster.
type Client string

// A Job is a job that Flink knows.
type Job struct {
	ID    string `json:"jid"`
	Name  string
	State string
	Start int64 `json:"start-time"` // in Unix milliseconds
	Tasks struct{ Total, Running int }
}

// ended reports whether the job will never run again.
func (j Job) ended() bool {
	return j.State == "CANCELED" || j.State == "FAILED" || j.State == "FINISHED"
}

// running reports whether all tasks of the job are running.
func (j Job) running() bool {
	return j.State == "RUNNING" && j.Tasks.Total > 0 && j.Tasks.Running == j.Tasks.Total
}

// jobs returns the jobs of the application with the given name, the newest first.
func (c Client) jobs(ctx context.Context, name string) ([]Job, error) {
	var overview struct{ Jobs []Job }
	err := c.do(ctx, http.MethodGet, "/jobs/overview", nil, &overview)
	jobs := slices.DeleteFunc(overview.Jobs, func(j Job) bool { return j.Name != name && !strings.HasPrefix(j.Name, name+"-") })
	slices.SortFunc(jobs, func(a, b Job) int { return cmp.Compare(b.Start, a.Start) })
	return jobs, err
}

// Has reports whether the cluster has a job with the given name that has not ended.
func (c Client) Has(ctx context.Context, name string) bool {
	jobs, _ := c.jobs(ctx, name) // there are none after an error
	return len(liveJobs(jobs)) > 0
}

// details are the properties of a job that the list of jobs lacks. Flink caches them, together with the job's checkpoints.
type details struct {
	State    string
	Vertices []struct{ Parallelism int }
}

func (c Client) details(ctx context.Context, id string) (d details, err error) {
	err = c.do(ctx, http.MethodGet, "/jobs/"+id, nil, &d)
	return d, err
}

func (d details) parallelism() (n int) {
	for _, v := range d.Vertices {
		n = max(n, v.Parallelism)
	}
	return n
}

// slots returns the number of slots that the cluster's workers have.
func (c Client) slots(ctx context.Context) (int, error) {
	var overview struct {
		Slots int `json:"slots-total"`
	}
	err := c.do(ctx, http.MethodGet, "/overview", nil, &overview)
	return overview.Slots, err
}

// setting returns the value of a setting of the cluster, or "".
func (c Client) setting(ctx context.Context, name string) (string, error) {
	var all []struct{ Key, Value string }
	err := c.do(ctx, http.MethodGet, "/jobmanager/config", nil, &all)
	for _, s := range all {
		if s.Key == name {
			return s.Value, nil
		}
	}
	return "", err
}

// checkpoints are the statistics of a job's checkpoints.
type checkpoints struct {
	Counts struct{ Completed, Restored int }
	Latest struct {
		Completed, Restored struct {
			Path string `json:"external_path"`
		}
	}
	History []struct { // the newest first
		ID          int64
		Status      string
		IsSavepoint bool `json:"is_savepoint"`
	}
}

func (c Client) checkpoints(ctx context.Context, id string) (s checkpoints, err error) {
	err = c.do(ctx, http.MethodGet, "/jobs/"+id+"/checkpoints", nil, &s)
	return s, err
}

// restarts returns how often Flink has restarted a job. The number can be ten seconds old.
func (c Client) restarts(ctx context.Context, id string) (int, error) {
	var metrics []struct{ Value string }
	if err := c.do(ctx, http.MethodGet, "/jobs/"+id+"/metrics?get=numRestarts", nil, &metrics); err != nil || len(metrics) == 0 {
		return 0, err
	}
	return strconv.Atoi(metrics[0].Value)
}

// failure returns the stack trace of a job's latest failure. It returns "" if there is none, or if it is too old to explain an outage.
func (c Client) failure(ctx context.Context, id string) (string, error) {
	var all struct {
		ExceptionHistory struct {
			Entries []struct {
				Stacktrace string
				Timestamp  int64
			}
		}
	}
	err := c.do(ctx, http.MethodGet, "/jobs/"+id+"/exceptions?maxExceptions=1", nil, &all)
	if err != nil || len(all.ExceptionHistory.Entries) == 0 || time.Since(time.UnixMilli(all.ExceptionHistory.Entries[0].Timestamp)) > time.Minute {
		return "", err
	}
	return all.ExceptionHistory.Entries[0].Stacktrace, nil
}

// rootCause returns the line of a Java stack trace that names the innermost exception.
func rootCause(trace string) string {
	const cause = "\nCaused by: "
	if i := strings.LastIndex(trace, cause); i >= 0 {
		trace = trace[i+len(cause):]
	}
	line, _, _ := strings.Cut(strings.TrimSpace(trace), "\n\tat ")
	line = strings.Join(strings.Fields(line), " ")
	return strings.ToValidUTF8(line[:min(len(line), 600)], "")
}

func (c Client) cancel(ctx context.Context, id string) error {
	return c.do(ctx, http.MethodPatch, "/jobs/"+id+"?mode=cancel", nil, nil)
}

// savepoint takes a savepoint of a job below the folder with the given URL, and returns the savepoint's URL. format is CANONICAL or NATIVE.
func (c Client) savepoint(ctx context.Context, id, folder, format string) (string, error) {
	var trigger struct {
		ID string `json:"request-id"`
	}
	err := c.do(ctx, http.MethodPost, "/jobs/"+id+"/savepoints", map[string]any{"target-directory": folder, "cancel-job": false, "formatType": format}, &trigger)
	for ; err == nil; err = pause(ctx) {
		var result struct {
			Status    struct{ ID string }
			Operation struct {
				Location string
				Failure  struct {
					Trace string `json:"stack-trace"`
				} `json:"failure-cause"`
			}
		}
		if err := c.do(ctx, http.MethodGet, "/jobs/"+id+"/savepoints/"+trigger.ID, nil, &result); err != nil {
			return "", err
		}
		if result.Status.ID != "COMPLETED" {
			continue
		}
		if result.Operation.Location == "" {
			return "", fmt.Errorf("the savepoint has failed, so check that the job runs and that Flink can write to %q: %s", folder, rootCause(result.Operation.Failure.Trace))
		}
		return result.Operation.Location, nil
	}
	return "", err
}

// Run uploads a jar file, and submits the job that the main method of a class builds.
func (c Client) Run(ctx context.Context, jar []byte, class string, arguments []string, s Submission) error {
	var form bytes.Buffer
	w := multipart.NewWriter(&form)
	file, err := w.CreateFormFile("jarfile", s.Name+".jar")
	if err != nil {
		return err
	}
	_, _ = file.Write(jar) // to memory
	_ = w.Close()
	var uploaded struct{ Filename string }
	if err := c.send(ctx, http.MethodPost, "/jars/upload", w.FormDataContentType(), &form, &uploaded); err != nil {
		return fmt.Errorf("%w (the cluster must be a session cluster with web.submit.enable)", err)
	}
	at := "/jars/" + url.PathEscape(path.Base(strings.ReplaceAll(uploaded.Filename, `\`, "/")))
	defer func() { _ = c.do(ctx, http.MethodDelete, at, nil, nil) }() // the job has a copy
	run := map[string]any{"entryClass": class, "programArgsList": arguments, "parallelism": s.Parallelism, "jobId": s.ID}
	if s.From != "" {
		run["savepointPath"], run["allowNonRestoredState"], run["restoreMode"] = s.From, true, "NO_CLAIM"
		if s.Claim {
			run["restoreMode"] = "CLAIM"
		}
	}
	return c.do(ctx, http.MethodPost, at+"/run", run, nil)
}

// do sends a request with the body in as JSON, and decodes the response into out. Both may be nil.
func (c Client) do(ctx context.Context, method, path string, in, out any) error {
	var body bytes.Buffer
	if in != nil {
		if err := json.NewEncoder(&body).Encode(in); err != nil {
			return err
		}
	}
	return c.send(ctx, method, path, "application/json", &body, out)
}

func (c Client) send(ctx context.Context, method, path, contentType string, body io.Reader, out any) error {
	limit := 2 * time.Minute
	if method == http.MethodGet {
		limit = 15 * time.Second
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, method, strings.TrimSuffix(string(c), "/")+path, body)
	if err != nil {
		return err
	}
	r.Header.Set("Content-Type", contentType)
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		return fmt.Errorf("cannot reach Flink's job manager: %w", err)
	}
	defer func() { _ = response.Body.Close() }() // the body is only read
	if response.StatusCode/100 != 2 {
		var problem struct{ Errors []string }
		_ = json.NewDecoder(response.Body).Decode(&problem) // a proxy may send other text
		return fmt.Errorf("the job manager answers %s %s with status %d: %s", method, path, response.StatusCode, rootCause(strings.Join(problem.Errors, "\n")))
	}
	if out == nil {
		return nil
	}
	if err := json.NewDecoder(response.Body).Decode(out); err != nil {
		return fmt.Errorf("the response to %s %s is not one of Flink's REST API: %w", method, path, err)
	}
	return nil
}

// pause waits between two polls.
func pause(ctx context.Context) error {
	select {
	case <-time.After(200 * time.Millisecond):
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}
