package logging

import (
	"errors"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

type (
	point    struct{ X, Y int }
	secret   string
	ownJSON  struct{ N int }
	ownText  struct{ s string }
	circular struct{ Next *circular }
)

func (secret) LogValue() slog.Value             { return slog.StringValue("hidden") }
func (ownJSON) MarshalJSON() ([]byte, error)    { panic("the text handler does not call it") }
func (o *ownText) MarshalText() ([]byte, error) { return []byte(o.s), nil }

func written(t *testing.T, format string, a slog.Attr) string {
	var b strings.Builder
	r := slog.NewRecord(time.Time{}, slog.LevelWarn, "m", 0)
	r.AddAttrs(a)
	require.NoError(t, New(&b, format).Handler().Handle(t.Context(), r))
	return b.String()
}

func TestFrozenValuesAreWrittenAsBySlog(t *testing.T) {
	for _, v := range []any{
		nil, 1, "a\nb=\"", time.Second, errors.New("no"), []int{1, 2}, point{1, 2}, &point{}, map[string]any{"a": []string{"<b>"}}, []byte("a b"),
		secret("x"), &ownText{"x"}, []slog.Attr{slog.Any("s", secret("x"))}, []time.Time{{}},
	} {
		for _, format := range []string{"text", "json"} {
			require.Equal(t, written(t, format, slog.Any("k", v)), written(t, format, Freeze(slog.Any("k", v))))
		}
	}
}

func TestFreezeDetaches(t *testing.T) {
	list, loop := []int{1}, &circular{}
	a := Freeze(slog.Any("k", list))
	list[0], loop.Next = 2, loop
	require.Contains(t, written(t, "json", a), `"k":[1]`)
	require.Contains(t, written(t, "json", Freeze(slog.Any("k", []ownJSON{{3}}))), `"k":"[{N:3}]"`)
	require.Contains(t, written(t, "json", Freeze(slog.Any("k", loop))), `"k":"&{Next:0x`)
	require.Contains(t, written(t, "text", Freeze(slog.Any("k", (*ownText)(nil)))), `k=<nil>`)
}

func TestOriginGivesWayToOwnKeys(t *testing.T) {
	var b strings.Builder
	(&Entry{Attrs: []slog.Attr{slog.String("method", "card")}, Entity: "A/k", Method: "A.Pay"}).Log(New(&b, "text"))
	require.Contains(t, b.String(), " method=card entity=A/k sfc_method=A.Pay ")
}
