// This file prints values, in a form close to Go's literals. It calls no method of the program's own types, and its work is bounded.

package dump

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/runner"
)

const (
	maxValue = 400     // bytes after which a value is cut
	maxDump  = 4 << 20 // of all values, with the keys of maps that were sorted; later ones are left out
	maxDepth = 8
)

type printer struct {
	visible func(*runner.EntityType) bool // nil if no values are printed
	total   int                           // bytes that are left
	text    []byte
}

func (w *printer) variables(list []variable) (shown []api.Variable) {
	for i := 0; i < len(list) && w.visible != nil; i++ {
		w.text = w.text[:0]
		w.value(list[i].value, 0)
		w.total -= len(w.text)
		shown = append(shown, api.Variable{Name: list[i].name, Value: string(w.text)})
	}
	return shown
}

func (w *printer) add(format string, args ...any) { w.text = fmt.Appendf(w.text, format, args...) }

func (w *printer) isFull() bool { return len(w.text) > maxValue || w.total < 0 }

func (w *printer) value(v reflect.Value, depth int) {
	switch k := v.Kind(); {
	case w.isFull() || depth > maxDepth:
		w.add("…")
	case !v.IsValid() || (k == reflect.Pointer || k == reflect.Map || k == reflect.Slice) && v.IsNil():
		w.add("nil")
	case k == reflect.Interface:
		w.value(v.Elem(), depth)
	case w.special(v):
	case k == reflect.Pointer:
		w.add("&")
		w.value(v.Elem(), depth+1)
	case k == reflect.String:
		w.quoted(v.String())
	case k == reflect.Slice && v.Type().Elem().Kind() == reflect.Uint8:
		w.quoted(string(v.Bytes()[:min(v.Len(), maxValue+1)]))
	case k == reflect.Slice || k == reflect.Array:
		w.list("[]", v.Len(), func(i int) { w.value(v.Index(i), depth+1) })
	case k == reflect.Struct:
		w.list("{}", v.NumField(), func(i int) {
			w.add("%s: ", v.Type().Field(i).Name)
			w.value(fieldAt(v, i), depth+1)
		})
	case k == reflect.Map:
		w.entries(v, depth+1)
	default:
		w.add("%v", basic(v))
	}
}

// basic returns a number or bool without the methods of its type.
func basic(v reflect.Value) any {
	switch {
	case v.CanInt():
		return v.Int()
	case v.CanUint():
		return v.Uint()
	case v.CanFloat():
		return strconv.FormatFloat(v.Float(), 'g', -1, v.Type().Bits())
	case v.CanComplex():
		return v.Complex()
	case v.Kind() == reflect.Bool:
		return v.Bool()
	}
	return v.Kind()
}

func (w *printer) quoted(s string) {
	if len(s) > maxValue {
		w.add("%q…", strings.ToValidUTF8(s[:maxValue], ""))
	} else {
		w.add("%q", s)
	}
}

func (w *printer) list(brackets string, n int, element func(int)) {
	w.add("%c", brackets[0])
	for i := range n {
		if i > 0 {
			w.add(", ")
		}
		if w.isFull() {
			w.add("… %d more", n-i)
			break
		}
		element(i)
	}
	w.add("%c", brackets[1])
}

func (w *printer) entries(v reflect.Value, depth int) {
	var all [][2]reflect.Value
	for key, value := range v.Seq2() {
		all = append(all, [2]reflect.Value{key, value})
	}
	w.total -= len(all)
	slices.SortFunc(all, func(a, b [2]reflect.Value) int {
		switch {
		case a[0].CanInt():
			return cmp.Compare(a[0].Int(), b[0].Int())
		case a[0].CanUint():
			return cmp.Compare(a[0].Uint(), b[0].Uint())
		case a[0].CanFloat():
			return cmp.Compare(a[0].Float(), b[0].Float())
		}
		return strings.Compare(a[0].String(), b[0].String())
	})
	w.list("{}", len(all), func(i int) {
		w.value(all[i][0], depth)
		w.add(": ")
		w.value(all[i][1], depth)
	})
}

// special prints references, func values, and values of the standard library and of package concurrent. It reports whether v is one.
func (w *printer) special(v reflect.Value) bool {
	t := reflect.Indirect(v).Type()
	if ref, ok := v.Interface().(runner.Ref); ok && v.Kind() == reflect.String {
		switch {
		case v.Len() == 0:
			w.add("nil")
		case w.visible(ref.EntityType()):
			w.add("%s/%s", ref.EntityType().Name, ref.RefKey())
		default:
			w.add("an internal entity")
		}
		return true
	}
	if name, ok := strings.CutPrefix(t.Name(), "sfc_"); ok && (!strings.HasPrefix(name, "Chan") || field(v, "is").IsValid()) { // else it is the program's
		w.standIn(name, v)
		return true
	}
	if strings.HasPrefix(t.Name(), "cl_") || strings.HasPrefix(t.Name(), "fv_") {
		w.add("func")
		return true
	}
	if x, ok := v.Interface().(time.Time); ok {
		w.add("%s", x.Format(time.RFC3339Nano))
		return true
	}
	switch x := v.Interface(); x.(type) {
	case error, fmt.Stringer:
		if isLibrary(t.PkgPath()) {
			w.add("%.*s", maxValue, fmt.Sprint(x))
			return true
		}
	}
	return false
}

// isLibrary reports whether the types of a package are best shown by their own methods.
func isLibrary(path string) bool {
	return slices.Contains([]string{
		"errors", "fmt", "time", "context", "strconv", "math/big", "net/url", "net/netip", reflect.TypeFor[runner.Error]().PkgPath(), reflect.TypeFor[runner.Stop]().PkgPath(),
	}, path)
}

// standIn prints a value of the type with the given name in package concurrent.
func (w *printer) standIn(name string, v reflect.Value) {
	name, _, _ = strings.Cut(name, "_")
	is := field(v, "is")
	switch buffer, count := field(is, "buffer"), field(v, "count"); {
	case name == "Chan" && is.IsZero():
		w.add("nil")
	case buffer.Kind() == reflect.Slice:
		w.add("chan, len %d, cap %v", buffer.Len(), basic(field(is, "size")))
	case name == "Chan":
		w.add("chan")
	case name == "Atomic":
		w.add("%v", basic(field(v, "v")))
	case count.CanInt():
		w.add("%s, count %d", name, count.Int())
	default:
		w.add("%s", name)
	}
}
