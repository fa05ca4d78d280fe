// This file tests the errors of the client against servers on the loopback interface.

package s3

import (
	"context"
	"fmt"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/data/archive"
)

const secret = "QZJXKVW"

type variables = map[string]string

// openWith opens a store with the given environment variables. It hides the machine's own
// credentials from the store.
func openWith(t *testing.T, endpoint string, env variables) archive.Store {
	for _, variable := range os.Environ() {
		if name, _, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "AWS_") {
			t.Setenv(name, "")
		}
	}
	t.Setenv("AWS_CONFIG_FILE", filepath.Join(t.TempDir(), "config"))
	t.Setenv("AWS_SHARED_CREDENTIALS_FILE", filepath.Join(t.TempDir(), "credentials"))
	t.Setenv("AWS_EC2_METADATA_DISABLED", "true")
	t.Setenv("AWS_REGION", "eu-west-1")
	t.Setenv("AWS_ENDPOINT_URL", endpoint)
	for name, value := range env {
		t.Setenv(name, value)
	}
	unit := minio.DefaultRetryUnit
	minio.DefaultRetryUnit = time.Microsecond
	t.Cleanup(func() { minio.DefaultRetryUnit = unit })
	s, err := open("backups", "")
	require.NoError(t, err)
	return s
}

// serve starts a server, and returns its URL.
func serve(t *testing.T, h http.HandlerFunc) string {
	server := httptest.NewServer(h)
	t.Cleanup(server.Close)
	return server.URL
}

func reply(status int, body string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(status)
		fmt.Fprint(w, body)
	}
}

func failure(status int, code string) http.HandlerFunc {
	return reply(status, "<Error><Code>"+code+"</Code></Error>")
}

func TestRefusalsNameTheSourceOfCredentials(t *testing.T) {
	file := func(text string) string {
		name := filepath.Join(t.TempDir(), "file")
		require.NoError(t, os.WriteFile(name, []byte(text), 0o600))
		return name
	}
	const keys = "aws_access_key_id = id\naws_secret_access_key = " + secret + "\n"
	const role, shared = "AWS_CONTAINER_CREDENTIALS_FULL_URI", "AWS_SHARED_CREDENTIALS_FILE"
	goodRole := serve(t, reply(http.StatusOK, `{"AccessKeyId": "id", "SecretAccessKey": "`+secret+`"}`))
	badRole := serve(t, reply(http.StatusNotFound, ""))
	assumes := file("[profile ops]\nrole_arn = arn\nsource_profile = default\n")
	private := serve(t, failure(http.StatusForbidden, minio.AccessDenied))
	public := serve(t, reply(http.StatusOK, "<ListBucketResult/>"))
	for want, env := range map[string]variables{
		`\): the request had no credentials`:        {},
		`\): check AWS_ACCESS_KEY_ID, .* "backups"`: {"AWS_ACCESS_KEY_ID": "id", "AWS_SECRET_ACCESS_KEY": secret, shared: file("[")},
		`\): check profile "default"`:               {shared: file("[default]\n" + keys)},
		`\): check the role`:                        {role: goodRole},
		`\): the role .*: 404 Not Found; .* no cre`: {role: badRole},
		`\): the role .*: open no-token: `:          {"AWS_WEB_IDENTITY_TOKEN_FILE": "no-token"},
		`\): profile "ops": open `:                  {"AWS_PROFILE": "ops"},
		`\): profile "ops": .* does not exist`:      {"AWS_PROFILE": "ops", shared: file("[default]\n" + keys)},
		`\): profile "default": .* syntax error`:    {shared: file("[default]\naws_secret_access_key " + secret)},
		`"ops": role_arn .* export .* no cre`:       {"AWS_PROFILE": "ops", "AWS_CONFIG_FILE": assumes},
		`"ops": role_arn .* check the role`:         {"AWS_PROFILE": "ops", "AWS_CONFIG_FILE": assumes, role: goodRole},
		`"default": role_arn .* check profile`:      {shared: file("[default]\nrole_arn = arn\n" + keys)},
	} {
		t.Run(want, func(t *testing.T) {
			_, err := openWith(t, private, env).Get(t.Context(), "object")
			require.Error(t, err)
			require.Regexp(t, want, err.Error())
			require.NotContains(t, err.Error(), secret)
			require.NotErrorIs(t, err, fs.ErrNotExist)
			require.NoError(t, openWith(t, public, env).List(t.Context(), nil))
		})
	}
}

func TestAWrongClockIsBlamed(t *testing.T) {
	endpoint := serve(t, failure(http.StatusForbidden, minio.RequestTimeTooSkewed))
	for _, region := range []string{"eu-west-1", ""} {
		err := openWith(t, endpoint, variables{"AWS_REGION": region}).Put(t.Context(), "object", nil)
		require.ErrorContains(t, err, "set the clock")
		require.NotContains(t, err.Error(), "AWS_")
	}
}

func TestOnlyOutagesOfTheFirstListingAreRepeated(t *testing.T) {
	cut := func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Length", "1000")
		fmt.Fprint(w, "<ListBucketResult>")
	}
	for name, x := range map[string]struct {
		handler    http.HandlerFunc
		isRepeated bool
	}{
		"slow down":         {failure(http.StatusServiceUnavailable, "SlowDown"), true},
		"bad gateway":       {reply(http.StatusBadGateway, ""), true},
		"too many requests": {reply(http.StatusTooManyRequests, ""), true},
		"cut body":          {cut, true},
		"wrong bucket":      {failure(http.StatusNotFound, minio.NoSuchBucket), false},
		"wrong key":         {failure(http.StatusForbidden, minio.InvalidAccessKeyID), false},
		"no HTTP server":    {func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }, false},
	} {
		for _, region := range []string{"eu-west-1", ""} {
			t.Run(name+" "+region, func(t *testing.T) {
				ctx, cancel := context.WithCancel(t.Context())
				defer cancel()
				s := openWith(t, serve(t, x.handler), variables{"AWS_REGION": region})
				err := archive.Patient(s, func(error) { cancel() }).List(ctx, nil)
				require.Error(t, err)
				require.Equal(t, x.isRepeated, ctx.Err() != nil, err)
			})
		}
	}
}

func TestAmazonIsNotAddressedByItsDualStackName(t *testing.T) {
	s := openWith(t, "", variables{"AWS_ACCESS_KEY_ID": "id", "AWS_SECRET_ACCESS_KEY": secret})
	// With a region, signing a URL sends no request.
	signed, err := s.(*store).client.PresignedGetObject(t.Context(), "backups", "object", time.Hour, nil)
	require.NoError(t, err)
	require.Equal(t, "backups.s3.eu-west-1.amazonaws.com", signed.Host)
}
