// This file tests what becomes of a connection after a stream.

package gateway

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestConnectionAfterStream(t *testing.T) {
	const (
		line    = `{"id":"1","method":"Nothing"}` + "\n"
		damaged = "\xff\xfe\x00\xdc\x00\xdc"
		next    = "GET /healthz HTTP/1.1\r\nHost: localhost\r\n\r\n"
		chunked = "Transfer-Encoding: chunked\r\n\r\n"
	)
	sized := func(body string) string { return fmt.Sprintf("Content-Length: %d\r\n\r\n%s", len(body), body) }
	chunk := func(body string) string { return fmt.Sprintf("%x\r\n%s\r\n", len(body), body) }
	s := start(t, testTarget(func(Options) (Executor, error) { return closing{}, nil }), "--listen", "127.0.0.1:0")
	defer s.stop(t)
	for name, c := range map[string]struct {
		request, rest string // before and after the response
		refused, kept bool
	}{
		"batch":          {request: sized(line), kept: true},
		"empty batch":    {request: sized(""), kept: true},
		"stream":         {request: chunked + chunk(line) + chunk(""), kept: true},
		"damaged batch":  {request: sized(damaged + strings.Repeat(" ", 400<<10)), kept: true},
		"damaged stream": {request: chunked + chunk(damaged), rest: chunk("")},
		"broken chunk":   {request: chunked + "no length\r\n"},
		"compressed":     {request: "Content-Encoding: gzip\r\n" + sized(line), refused: true},
		"other origin":   {request: "Origin: https://shop.example\r\n" + chunked, rest: chunk(""), refused: true},
	} {
		t.Run(name, func(t *testing.T) {
			conn, err := net.Dial("tcp", strings.TrimPrefix(s.url, "http://"))
			require.NoError(t, err)
			defer func() { _ = conn.Close() }()
			require.NoError(t, conn.SetDeadline(time.Now().Add(time.Minute)))
			responses := bufio.NewReader(conn)
			send := func(text string) (closes bool, err error) {
				_, _ = io.WriteString(conn, text) // after an error there is no response
				resp, err := http.ReadResponse(responses, nil)
				if err != nil {
					return false, err
				}
				_, err = io.Copy(io.Discard, resp.Body)
				require.NoError(t, err)
				return resp.Close, resp.Body.Close()
			}
			closes, err := send("POST /v1/requests HTTP/1.1\r\nHost: localhost\r\n" + c.request)
			require.NoError(t, err)
			require.Equal(t, c.refused, closes)
			_, err = send(c.rest + next)
			require.Equal(t, c.kept, err == nil, err)
		})
	}
}
