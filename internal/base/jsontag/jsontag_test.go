package jsontag_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"reflect"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/base/jsontag"
)

func TestTagsAsEncodingJSON(t *testing.T) {
	pieces := []string{"", "a", "_", "7", "-", "€", "é", "²", " ", ".", `"`, "'", "`", `\`, "\xff"}
	for _, first := range pieces {
		for _, second := range pieces {
			for _, third := range pieces {
				for _, options := range []string{"", ",", ",string", ",omitempty,string", ",other", ",string ", ", string", ",string:x", ",strings"} {
					checkTag(t, first+second+third+options)
				}
			}
		}
	}
}

func checkTag(t *testing.T, text string) {
	t.Helper()
	whole := reflect.StructTag(fmt.Sprintf("json:%q", text))
	v := reflect.New(reflect.StructOf([]reflect.StructField{{Name: "F", Type: reflect.TypeFor[int](), Tag: whole}})).Elem()
	v.Field(0).SetInt(1)
	encoded, err := json.Marshal(v.Interface())
	require.NoError(t, err, whole)
	var want map[string]any
	require.NoError(t, json.Unmarshal(encoded, &want))

	got := map[string]any{}
	switch tag := jsontag.Of(whole); {
	case tag.Hidden:
	case tag.Has("string"):
		got[cmp.Or(tag.Name, "F")] = "1"
	default:
		got[cmp.Or(tag.Name, "F")] = 1.0
	}
	require.Equal(t, want, got, whole)
}
