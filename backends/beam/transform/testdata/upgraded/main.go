// Command upgraded applies the requests in its arguments again and again on Flink, and appends the responses to a file.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"reflect"

	"github.com/apache/beam/sdks/v2/go/pkg/beam"
	"github.com/apache/beam/sdks/v2/go/pkg/beam/core/typex"
	"github.com/apache/beam/sdks/v2/go/pkg/beam/core/util/reflectx"

	"example.com/upgraded/walletsbeam"
)

type repeat struct{ Requests []string }

func (f *repeat) ProcessElement(_ []byte, emit func(string)) {
	for _, r := range f.Requests {
		emit(r)
	}
}

type appendTo struct{ File string }

func (f *appendTo) ProcessElement(r walletsbeam.Response) error {
	file, err := os.OpenFile(f.File, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(file, "%s repeated=%t error=%v\n", r.Result, r.Repeated, r.Error)
	return errors.Join(err, file.Close())
}

func main() {
	output := flag.String("output", "", "`file` for the responses")
	beam.RegisterDoFn(reflect.TypeFor[repeat]())
	beam.RegisterDoFn(reflect.TypeFor[appendTo]())
	walletsbeam.Init()
	p, s := beam.NewPipelineWithRoot()
	ticks := beam.External(s, "flink:transform:streaming_impulse:v1", []byte(`{"interval_ms":500,"message_count":0}`), nil, []beam.FullType{typex.New(reflectx.ByteSlice)}, false)[0]
	beam.ParDo0(s, &appendTo{*output}, walletsbeam.Apply(s, beam.ParDo(s, &repeat{flag.Args()}, ticks), walletsbeam.Options{}).Responses)
	if _, err := walletsbeam.Run(context.Background(), p); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}
