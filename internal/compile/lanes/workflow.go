// This file lets a workflow receive the records of a topic.

package lanes

import (
	"slices"
	"strconv"

	"github.com/stateful-entities/sfc/internal/base/funcname"
	"github.com/stateful-entities/sfc/ir"
)

// detach turns f, which starts a process whose result a client awaits, into a function that starts
// the process as a go statement does.
//
// No client waits for the result of a record. So an error that the workflow returns must make its
// process fail, as it does after a go statement, so that an operator finds the error. Otherwise the
// record would vanish without a trace.
//
// There is one difference. A go statement ignores context.Canceled, because that error means that
// someone asked the function to stop. Nobody can cancel the context of a record, so the code
// generator makes context.Canceled fail the process too.
func detach(p *ir.Program, f *ir.Func) {
	f.Process = false
	for step := range f.Steps() {
		start, isStart := step.(*ir.Start)
		if !isStart {
			continue
		}
		if body := p.Func(start.Func); returnsError(body) {
			start.Func = f.Name + funcname.OfRecord
			p.Funcs = append(p.Funcs, checkedCall(start.Func, body))
		}
	}
}

func returnsError(f *ir.Func) bool {
	return len(f.Results) > 0 && f.Results[len(f.Results)-1].Type.Kind == ir.Error
}

// checkedCall returns a function that calls body, and panics if body returns an error; see
// [ir.CheckedCall].
func checkedCall(name string, body *ir.Func) *ir.Func {
	const result = "err"
	f := &ir.Func{Name: name, File: body.File, At: body.At, Final: body.Final}
	f.Locals = []*ir.Local{{Name: result, Type: ir.Basic(ir.Error), Temp: true}}
	call := &ir.Call{Func: body.Name, Into: append(slices.Repeat([]string{"_"}, len(body.Results)-1), result), At: body.At}
	for i, l := range body.Params {
		param := "_" + strconv.Itoa(i+1)
		f.Params = append(f.Params, &ir.Local{Name: param, Type: l.Type})
		call.Args = append(call.Args, &ir.Name{Name: param})
	}
	isNil := &ir.IsNil{X: &ir.Name{Name: result}}
	value := &ir.Convert{X: &ir.Name{Name: result}, To: ir.Basic(ir.Any)}
	f.Blocks = []*ir.Block{
		{Name: "b0", Do: []ir.Instr{call}, End: &ir.If{Cond: isNil, Then: "b1", Else: "b2", At: body.At}},
		{Name: "b1", End: &ir.Return{At: body.At}},
		{Name: "b2", End: &ir.Panic{X: value, At: body.At}},
	}
	return f
}
