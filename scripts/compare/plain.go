// This file measures the target native with one HTTP request for each call, which is how the
// comparison calls Restate.

package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"net/http"
	"strings"

	"github.com/google/uuid"
)

// A plainClient sends each call as one request of HTTP/1.1, with an idempotency key.
type plainClient struct{ client http.Client }

// newPlainClient returns a client that keeps a connection for each of its callers.
func newPlainClient(callers int) *plainClient {
	return &plainClient{http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: callers}}}
}

// post returns the body of the response, even if the status reports an error.
func (c *plainClient) post(ctx context.Context, url, body string) (string, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, url, strings.NewReader(body))
	if err != nil {
		return "", err
	}
	request.Header.Set("Idempotency-Key", uuid.NewString())
	if body != "" {
		request.Header.Set("Content-Type", "application/json")
	}
	response, err := c.client.Do(request)
	if err != nil {
		return "", err
	}
	text, err := io.ReadAll(response.Body)
	if response.StatusCode >= http.StatusMultipleChoices {
		err = fmt.Errorf("status %s: %q", response.Status, text)
	}
	return string(text), errors.Join(err, response.Body.Close())
}

// plainNative is a server of native whose measured calls go through a plainClient.
type plainNative struct {
	*native
	plain *plainClient
}

func startPlain(_ context.Context, dir string, clients int) (system, error) {
	n, err := runNative(dir)
	return plainNative{n, newPlainClient(clients)}, err
}

func startPlainWorkflows(_ context.Context, dir string, clients int) (orchestrator, error) {
	n, err := runNative(dir)
	return plainNative{n, newPlainClient(clients)}, err
}

func (n plainNative) name() string { return "sfc native, plain HTTP" }

func (n plainNative) client(int) func(ctx context.Context, from, to string, amount int) error {
	return func(ctx context.Context, from, to string, amount int) error {
		text, err := n.plain.post(ctx, n.url+"/v1/Account/"+from+"/Send", fmt.Sprintf("[%q,%d]", to, amount))
		if err != nil && strings.Contains(text, "ErrFunds") {
			return nil
		}
		return err
	}
}

func (n plainNative) orders(ctx context.Context, customer string) iter.Seq2[int, error] {
	_, failure := n.api.NewCustomer(ctx, customer)
	return repeated(func() (int, error) {
		if failure != nil {
			return 0, failure
		}
		text, err := n.plain.post(ctx, n.url+"/v1/Customer/"+customer+"/Order", "")
		if err != nil {
			return 0, err
		}
		var response struct{ Result int }
		err = json.Unmarshal([]byte(text), &response)
		return response.Result, err
	})
}
