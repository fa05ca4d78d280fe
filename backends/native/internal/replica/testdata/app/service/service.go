// This file is the outside function of the test program.

// Package service calls the test.
package service

import (
	"context"
	"net/http"
	"os"
)

// Get requests a URL. The status 410 kills the server.
func Get(ctx context.Context, url string) error {
	r, err := http.NewRequestWithContext(ctx, "GET", url, nil)
	if err != nil {
		return err
	}
	resp, err := http.DefaultClient.Do(r)
	if err != nil {
		return err
	}
	if resp.StatusCode == http.StatusGone {
		os.Exit(3)
	}
	return resp.Body.Close()
}
