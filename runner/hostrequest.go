// This file encodes an http.Request. The errors of some SDKs hold a request in order to print it.
//
// Only the request line and the host are stored, because the header has credentials and the body is
// a stream. The compiler warns if a program uses the other parts.

package runner

import (
	"net/url"
	"reflect"
)

// requestFormat is the version of the encoding [version, URL or nil, requestTexts...].
const requestFormat = 1

var requestTexts = []string{"Method", "Host", "Proto"}

// httpRequest returns the value that p points to, and reports whether it is an http.Request. It
// compares names instead of types, so that programs without such a value need not link net/http.
func httpRequest(p any) (reflect.Value, bool) {
	v := reflect.ValueOf(p).Elem()
	return v, v.Type().Name() == "Request" && v.Type().PkgPath() == "net/http"
}

func (e *Enc) httpRequest(r reflect.Value) {
	e.Array(2 + len(requestTexts))
	e.Uint(requestFormat)
	if u := r.FieldByName("URL").Interface().(*url.URL); u != nil {
		e.String(u.String())
	} else {
		e.Nil()
	}
	for _, name := range requestTexts {
		e.String(r.FieldByName(name).String())
	}
}

func (d *Dec) httpRequest(r reflect.Value) {
	d.ArrayOf(2 + len(requestTexts))
	if v := d.Uint(); v != requestFormat {
		d.fail("an HTTP request has format %d, which needs a newer release of sfc", v)
	}
	if !d.Nil() {
		text := d.String()
		u, err := url.Parse(text)
		if err != nil { // a URL that was made from fields need not be valid
			u = &url.URL{Opaque: text}
		}
		r.FieldByName("URL").Set(reflect.ValueOf(u))
	}
	for _, name := range requestTexts {
		r.FieldByName(name).SetString(d.String())
	}
}
