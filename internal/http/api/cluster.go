// This file sends operations to the server that manages a Flink job.

package api

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
)

// An Operation is the body of POST /cluster.
type Operation struct {
	Name        string `json:"operation"`             // status, upgrade, rescale, savepoint, restore or mirror
	Parallelism int    `json:"parallelism,omitempty"` // for rescale, and optionally for restore
	Location    string `json:"location,omitempty"`    // for restore the savepoint or checkpoint, and for savepoint and mirror optionally its parent folder
	Empty       bool   `json:"empty,omitempty"`       // for restore: start without entities
}

// A Step is a line of the response to an [Operation]. It has one of its fields. The last line has Result or Error.
type Step struct {
	Step   string `json:"step,omitempty"`
	Result string `json:"result,omitempty"`
	Error  string `json:"error,omitempty"`
}

// Operate sends an operation, calls progress for each of its steps, and returns its result.
func (c *Client) Operate(ctx context.Context, o Operation, progress func(step string)) (string, error) {
	body, err := json.Marshal(o)
	if err != nil {
		return "", err
	}
	resp, err := c.Open(ctx, http.MethodPost, "/cluster", http.Header{"Content-Type": {"application/json"}}, bytes.NewReader(body))
	if err != nil || resp.StatusCode != http.StatusOK {
		a, err := c.answer(read(resp, err))
		if err == nil {
			err = errors.New(a.Detail)
		}
		return "", err
	}
	defer func() { _ = resp.Body.Close() }() // the body is only read
	for steps := json.NewDecoder(resp.Body); ; {
		var s Step
		switch err := steps.Decode(&s); {
		case err != nil:
			return "", fmt.Errorf("the connection has ended, and the operation may continue: see `sfc cluster status` (%w)", err)
		case s.Error != "":
			return "", errors.New(s.Error)
		case s.Step == "":
			return s.Result, nil
		}
		progress(s.Step)
	}
}
