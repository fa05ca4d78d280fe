// This file decides which web pages may use the API.

package gateway

import (
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/rs/cors"
)

// origins are the origins, such as https://shop.example, whose web pages may use the API.
type origins struct {
	protection *http.CrossOriginProtection
	cors       *cors.Cors // nil if there is no other origin than the program's own
}

// newOrigins returns the origins in a list that is separated by commas. Pages of the program's own origin are always
// allowed.
func newOrigins(list string) (*origins, error) {
	o := &origins{protection: http.NewCrossOriginProtection()}
	if list == "" {
		return o, nil
	}
	names := strings.Split(list, ",")
	for i, name := range names {
		names[i] = asBrowsersWrite(name)
		if err := o.protection.AddTrustedOrigin(names[i]); err != nil {
			return nil, fmt.Errorf("--allow-origin: want origins such as https://shop.example, separated by commas, got %q", name)
		}
	}
	o.cors = cors.New(cors.Options{
		AllowedOrigins: names, AllowedMethods: []string{http.MethodGet, http.MethodHead, http.MethodPost},
		AllowedHeaders: []string{"Authorization", "Content-Type", HeaderID, HeaderDeadline, "Prefer"}, ExposedHeaders: []string{"Date", "Retry-After", "Location"},
		MaxAge: int(time.Hour.Seconds()),
	})
	return o, nil
}

// asBrowsersWrite returns an origin as it is in the header Origin: in lower case, and without the default port of its scheme.
func asBrowsersWrite(origin string) string {
	origin = strings.ToLower(strings.TrimSpace(origin))
	scheme, _, _ := strings.Cut(origin, "://")
	return strings.TrimSuffix(origin, map[string]string{"http": ":80", "https": ":443"}[scheme])
}

// allow reports whether a request may be served: it comes from no web page, or from a page of an allowed origin. This
// includes requests that change nothing. A page cannot read the response to one from another origin, but it can measure
// the time until the response arrives, and so find out which entities exist and what they contain.
func (o *origins) allow(r *http.Request) bool {
	changing := &http.Request{Method: http.MethodPost, URL: r.URL, Host: r.Host, Header: r.Header} // Check allows any GET
	return o.protection.Check(changing) == nil
}

// handler returns a handler that answers the questions of browsers about allowed origins (CORS), and passes all other
// requests to h.
func (o *origins) handler(h http.Handler) http.Handler {
	if o.cors == nil {
		return h
	}
	return o.cors.Handler(h)
}
