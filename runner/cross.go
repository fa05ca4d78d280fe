// This file copies values between the program and functions that run outside of it. The program has types of its own, which the
// generator has made from the user's. They have the same fields in the same order.

package runner

import (
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"
	"unsafe"

	"github.com/stateful-entities/sfc/internal/workflow/stack"
)

// A Border copies the arguments and results of calls to one package outside of the program.
type Border struct {
	program *Program
	pkg     string           // import path of the package
	errs    map[string]error // its error variables, by their names in the program

	// The package variables that both sides have. A pointer to their memory is replaced by the one with the same name.
	inside, outside *constants
	types           map[string]error              // zero values of the error types outside, by the names of these in the program
	twins           map[reflect.Type]reflect.Type // see ShareTypes; in both directions
	// lent has the constants of the program that only it has and that the present call has got, by their copies.
	lent map[any]reflect.Value
	loan *loan // of the present call
	last *lastStack
	// placeholders maps entity references and errors to the values that a pure function gets in their
	// place, and maps those values back. It is nil unless the present call is a call of a pure
	// function.
	placeholders map[any]reflect.Value
}

// NewBorder returns a Border for the package with the given import path. errs has its error variables, by the names that they have
// in the program, such as bank.ErrDeclined.
func NewBorder(p *Program, pkg string, errs map[string]error) *Border {
	return &Border{program: p, pkg: pkg, errs: errs, last: &lastStack{}}
}

// ForCall returns a Border for the arguments and results of one call. If the function returns the copy of a constant that it has
// got, the program gets the constant back.
func (b *Border) ForCall() *Border {
	one := *b
	one.lent, one.loan = map[any]reflect.Value{}, &loan{encoded: map[unsafe.Pointer][]byte{}}
	return &one
}

// Share tells b what the functions outside have in common with the program, by the names in the program: variables has pointers to their
// package variables, and types has a zero value of each of their error types. It must be called before b is used.
func (b *Border) Share(variables map[string]any, types map[string]error) {
	b.types = types
	b.inside, b.outside = &constants{variables: map[string]any{}}, &constants{variables: map[string]any{}}
	for name, theirs := range variables {
		if ours, ok := b.program.Variables[name]; ok {
			b.inside.variables[name], b.outside.variables[name] = ours, theirs
		}
	}
}

// Error returns the error that the program gets if a function outside returns err.
func (b *Border) Error(err error) error { return b.copier(false).error(err) }

// Declares reports whether err is or wraps an error variable or an error type that the package declares.
func (b *Border) Declares(err error) bool {
	if err == nil {
		return false
	}
	if b.variable(err) != "" {
		return true
	}
	t := reflect.TypeOf(err)
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	if t.PkgPath() == b.pkg {
		return true
	}
	for _, inner := range wrapped(err) {
		if b.Declares(inner) {
			return true
		}
	}
	return false
}

// variable returns the name of the error variable that holds err, or "".
func (b *Border) variable(err error) string {
	for name, v := range b.errs {
		if v != nil && isComparable(v) && isComparable(err) && v == err {
			return name
		}
	}
	return ""
}

// wrapped returns the errors that err wraps.
func wrapped(err error) []error {
	switch e := err.(type) {
	case interface{ Unwrap() error }:
		if inner := e.Unwrap(); inner != nil {
			return []error{inner}
		}
	case interface{ Unwrap() []error }:
		return e.Unwrap()
	}
	return nil
}

// Arguments returns copies of the arguments in the frame f, for a function of the type t. They do not include a context.
func (b *Border) Arguments(f Frame, t reflect.Type) (args []reflect.Value, err error) {
	c := b.copier(true)
	args, err = c.arguments(f, t)
	if h, ok := f.(*Head); ok && b.loan != nil {
		b.loan.lends = h.tag().Get(stack.LendsTag)
	}
	if err != nil || b.loan == nil || b.loan.lends == "" {
		return args, err
	}
	var roomy Frame
	if c.hasSlices {
		roomy = b.withRoom(f)
	}
	if roomy != nil {
		wider := b.copier(true)
		wider.lengths = map[memoryOf]int{}
		if all, err := wider.arguments(roomy, t); err == nil { // what lies behind the length of a []any need not be data
			c, args, b.loan.roomy, b.loan.lengths = wider, all, roomy, wider.lengths
		}
	}
	c.lend()
	return args, nil
}

func (c *copier) arguments(f Frame, t reflect.Type) (args []reflect.Value, err error) {
	first := t.NumIn() - len(f.Args()) // 1 if there is a context
	args = make([]reflect.Value, len(f.Args()))
	return args, c.all(func() error {
		for i, p := range f.Args() {
			args[i] = reflect.New(t.In(first + i)).Elem()
			if err := c.try(args[i], reflect.ValueOf(p).Elem()); err != nil {
				return fmt.Errorf("argument %d: %w", i+1, err)
			}
		}
		return nil
	})
}

// Results copies results of a function outside to the variables that to has pointers to.
func (b *Border) Results(to []any, results []reflect.Value) error {
	alone := *b
	alone.loan = nil
	c := alone.copier(false)
	return c.all(func() error { return c.results(to, results) })
}

func (c *copier) results(to []any, results []reflect.Value) error {
	for i, p := range to {
		if err := c.try(reflect.ValueOf(p).Elem(), addressable(results[i])); err != nil { // so that unexported fields can be read
			return fmt.Errorf("result %d: %w", i+1, err)
		}
	}
	return nil
}

// A copier copies values whose types have the same structure. Memory that several paths lead to is still shared in the copy.
type copier struct {
	*Border
	out  bool // out of the program
	made map[memoryOf]reflect.Value

	arrays map[arrayOf]reflect.Value // the part of each that slices cover
	again  bool                      // an array was copied before all of its slices were known

	hasSlices bool             // it has copied one
	lengths   map[memoryOf]int // see loan.lengths; nil if spare capacity is not copied

	pairs       []memoryPair            // from the copies that leave the program to their originals
	within      map[memoryOf]memoryPair // for originals that are parts of others: the other one, and an earlier copy of it
	returnsLoan bool                    // an original has taken the place of a copy
}

// memoryOf identifies a pointer, map or slice, and the type of its copy.
type memoryOf struct {
	at  unsafe.Pointer
	len int
	to  reflect.Type
}

func (b *Border) copier(out bool) *copier {
	return &copier{Border: b, out: out, made: map[memoryOf]reflect.Value{}, arrays: map[arrayOf]reflect.Value{}}
}

// try copies from to the variable to. It returns an error if their types do not fit.
func (c *copier) try(to, from reflect.Value) (err error) {
	defer func() {
		r := recover()
		if stop, stopped := TakeStop(); stopped { // a method of the program, such as Error, has stopped
			r = stop
		}
		if r != nil {
			err = fmt.Errorf("%s as %s: %v", from.Type(), to.Type(), r)
		}
	}()
	c.copy(to, from)
	return nil
}

var errorType = reflect.TypeFor[error]()

// copy copies from to the variable to. Both must be addressable. It panics if their types do not fit.
func (c *copier) copy(to, from reflect.Value) {
	if to.Type().Size() == 0 { // such as a discarded result that is no data
		return
	}
	if to.Type() == errorType {
		if err, _ := from.Interface().(error); err != nil {
			to.Set(reflect.ValueOf(c.error(err)))
		}
		return
	}
	if copied := c.reference(to, from); copied {
		return
	}
	switch from.Kind() {
	case reflect.Struct:
		c.fields(to, from)
	case reflect.Array:
		for i := range from.Len() {
			c.copy(to.Index(i), from.Index(i))
		}
	case reflect.Pointer, reflect.Map, reflect.Slice:
		c.memory(to, from)
	case reflect.Interface:
		c.boxed(to, from)
	default:
		c.checkPlain(from)
		to.Set(from.Convert(to.Type()))
	}
}

// fields copies a struct.
func (c *copier) fields(to, from reflect.Value) {
	ours := to.Type()
	if c.out {
		ours = from.Type()
	}
	switch {
	case !c.out && from.CanConvert(timeType):
		at := storableTime(from.Convert(timeType).Interface().(time.Time))
		to.Set(reflect.ValueOf(at).Convert(to.Type()))
	case from.Type() != to.Type() || !c.program.isLibraryStruct(ours):
		for i := range ours.NumField() { // the program only has the first fields of an http.Response
			if f := settable(from.Field(i)); !isNilCode(f) && !isOmitted(ours.Field(i)) {
				c.copy(settable(to.Field(i)), f)
			}
		}
	case c.out && c.loan != nil:
		if encoded := c.program.assign(to, from); encoded != nil {
			c.loan.encoded[to.Addr().UnsafePointer()] = encoded
		}
	default:
		to.Set(from)
	}
}

func isOmitted(f reflect.StructField) bool { return strings.HasPrefix(string(f.Tag), stack.OmittedTag) }

func isNilCode(v reflect.Value) bool {
	return (v.Kind() == reflect.Func || v.Kind() == reflect.Chan) && v.IsNil()
}

// memory copies a pointer, map or slice with what it leads to.
func (c *copier) memory(to, from reflect.Value) {
	if from.IsNil() {
		return
	}
	if from.Type() == locationType { // it does not change, and times are equal only in the same one
		to.Set(reflect.ValueOf(storableLocation(from.Interface().(*time.Location))))
		return
	}
	if v := c.constant(from, to.Type()); v.IsValid() {
		to.Set(v)
		return
	}
	if v := c.original(from, to.Type()); v.IsValid() {
		to.Set(v)
		return
	}
	if c.lendsRoom(from) {
		c.roomy(to, from)
		return
	}
	if key, _ := identityOf(from); c.within[key].from.IsValid() {
		outer := memoryPair{from: c.within[key].from, to: reflect.New(c.within[key].to.Type()).Elem()}
		c.memory(outer.to, outer.from)
		to.Set(outer.part(from).Convert(to.Type()))
		return
	}
	c.clone(to, from)
	if c.out {
		c.pairs = append(c.pairs, memoryPair{from: to, to: from})
	}
}

// clone copies a pointer, map or slice to new memory.
func (c *copier) clone(to, from reflect.Value) {
	if from.Kind() == reflect.Slice {
		c.slice(to, from)
		return
	}
	key := memoryOf{at: from.UnsafePointer(), to: to.Type()}
	if v, ok := c.made[key]; ok {
		to.Set(v)
		return
	}
	switch from.Kind() {
	case reflect.Pointer:
		v := reflect.New(to.Type().Elem())
		c.made[key] = v.Convert(to.Type())
		if c.out && c.lent != nil && c.program.tables().constants.name(from) != "" {
			c.lent[c.made[key].Interface()] = from
		}
		c.copy(v.Elem(), from.Elem())
	case reflect.Map:
		v := reflect.MakeMapWithSize(to.Type(), from.Len())
		c.made[key] = v
		for it := from.MapRange(); it.Next(); {
			k, x := reflect.New(to.Type().Key()).Elem(), reflect.New(to.Type().Elem()).Elem()
			c.copy(k, addressable(it.Key()))
			c.copy(x, addressable(it.Value()))
			v.SetMapIndex(k, x)
		}
	}
	to.Set(c.made[key])
}

// An arrayOf identifies the array of slices by its end, and by the type of the elements of its copy.
type arrayOf struct {
	end uintptr
	to  reflect.Type
}

// slice copies a slice. Slices of one array share its copy. That must cover them all, so slice sets c.again if it learns of a new part.
func (c *copier) slice(to, from reflect.Value) {
	c.hasSlices = true
	size := from.Type().Elem().Size()
	if from.Len() == 0 || size == 0 {
		to.Set(reflect.MakeSlice(to.Type(), from.Len(), from.Len()))
		return
	}
	key := arrayOf{from.Pointer() + uintptr(from.Cap())*size, to.Type().Elem()}
	all, known := c.arrays[key]
	if !known {
		all = from
	}
	unused := min(all.Cap()-all.Len(), from.Cap()-from.Len())
	if from.Cap() > all.Cap() || unused < all.Cap()-all.Len() {
		if from.Cap() > all.Cap() {
			all = from
		}
		all, c.again = all.Slice(0, all.Cap()-unused), true
	}
	c.arrays[key] = all
	made := memoryOf{at: all.UnsafePointer(), len: all.Len(), to: key.to}
	v, ok := c.made[made]
	if !ok {
		v = reflect.MakeSlice(reflect.SliceOf(key.to), all.Len(), all.Len())
		c.made[made] = v
		c.elements(v, all)
	}
	first := all.Cap() - from.Cap()
	to.Set(v.Slice(first, first+from.Len()).Convert(to.Type()))
}

// elements copies the elements of a slice.
func (c *copier) elements(to, from reflect.Value) {
	if t := to.Type().Elem(); t == from.Type().Elem() && t.Kind() <= reflect.Complex128 {
		reflect.Copy(to, from)
		return
	}
	for i := range from.Len() {
		c.copy(to.Index(i), from.Index(i))
	}
}

// all calls copy, which copies values that may share memory, until the copies share it too.
func (c *copier) all(copy func() error) error {
	for {
		if err := copy(); err != nil {
			return err
		}
		if !c.again && c.within == nil {
			c.findParts()
		}
		if !c.again {
			return nil
		}
		c.again, c.pairs = false, nil
		clear(c.made)
	}
}

// findParts sets c.within, and c.again if an original and a part of it have separate copies, as in f(&x, &x.n).
func (c *copier) findParts() {
	var copies memoryPairs
	for _, p := range c.pairs {
		copies.add(p.to, p.from)
	}
	c.within = map[memoryOf]memoryPair{}
	for _, p := range copies.all {
		outer, part := copies.around(p.from)
		if part.IsValid() && part.Pointer() != p.to.Pointer() && part.CanConvert(p.to.Type()) {
			key, _ := identityOf(p.from)
			c.within[key], c.again = outer, true
		}
	}
}

// constant returns the pointer of type t that the other side has in place of p, if p points to a constant. Otherwise it returns the
// zero Value.
func (c *copier) constant(p reflect.Value, t reflect.Type) reflect.Value {
	if p.Kind() != reflect.Pointer {
		return reflect.Value{}
	}
	from, to := c.outside, c.inside
	if c.out {
		from, to = to, from
	}
	if name := from.name(p); name != "" {
		return to.pointer(name, t)
	}
	if v, ok := c.lent[p.Interface()]; ok && !c.out && v.CanConvert(t) {
		return v.Convert(t)
	}
	return reflect.Value{}
}

// heldConstant returns the error that the other side has in place of err, if err is a constant. Otherwise it returns nil.
func (c *copier) heldConstant(err error) error {
	p := reflect.ValueOf(err)
	if p.Kind() != reflect.Pointer {
		return nil
	}
	from, to := c.outside, c.inside
	if c.out {
		from, to = to, from
	}
	v := c.lent[err]
	if !v.IsValid() && from != nil {
		v = to.of(heldPointers).named[from.of(heldPointers).names[p.UnsafePointer()]]
	}
	if !v.IsValid() {
		return nil
	}
	same, _ := v.Interface().(error)
	return same
}

func addressable(v reflect.Value) reflect.Value {
	x := reflect.New(v.Type()).Elem()
	x.Set(v)
	return x
}

// error returns the error on the other side that corresponds to err: the same error variable, an error of the corresponding type, or one
// with the same text. What err wraps, the result wraps too.
func (c *copier) error(err error) error {
	tb, name := c.program.tables(), ""
	if isComparable(err) {
		name = tb.names[err]
	}
	if hostSentinels[name] != nil {
		return err
	}
	if v := c.pairedError(err); v != nil {
		return v
	}
	if v := c.heldConstant(err); v != nil {
		return v
	}
	if c.out {
		if v := c.errs[name]; v != nil {
			return v
		}
	} else if v := tb.named[c.variable(err)]; v != nil {
		return v
	}
	if v := c.typed(err); v != nil {
		return v
	}
	twin := c.libraryError(err)
	if twin == nil {
		twin = c.withText(err)
	}
	if c.out && c.lent != nil && (name != "" || c.isConstant(err)) {
		c.lent[twin] = reflect.ValueOf(err)
	}
	c.pairErrors(err, twin)
	return twin
}

// isConstant reports whether err is a pointer that the package variables of the program lead to.
func (c *copier) isConstant(err error) bool {
	p, all := reflect.ValueOf(err), c.program.tables().constants
	return p.Kind() == reflect.Pointer && all.name(p) != ""
}

// withText returns a new error with the text of err, which wraps what corresponds to the errors that err wraps.
func (c *copier) withText(err error) error {
	var inner []error
	for _, e := range wrapped(err) {
		inner = append(inner, c.error(e))
	}
	_, joined := err.(interface{ Unwrap() []error })
	if same := c.matched(err); same != nil && len(inner) == 1 && !joined {
		inner[0] = newWrap(typeWraps, inner[0].Error(), append(same, inner[0]))
	} else if same != nil || joined {
		return newWrap(typeWraps, err.Error(), append(inner, same...)) // errors.Unwrap does not show them
	}
	if inner == nil {
		return errors.New(err.Error())
	}
	return newWrap(typeWrap, err.Error(), inner[0])
}

// matched returns what corresponds to the error variables that only the method Is of err matches. An error without that method must wrap them.
func (c *copier) matched(err error) (same []error) {
	x, ok := err.(interface{ Is(error) bool })
	if !ok || c.out {
		return nil
	}
	for _, variables := range []map[string]error{c.errs, hostSentinels} {
		for _, name := range slices.Sorted(maps.Keys(variables)) {
			v := variables[name]
			if v == nil || !x.Is(v) || errors.Is(errors.Join(wrapped(err)...), v) {
				continue
			}
			ours := c.program.tables().named[name]
			if ours == nil && reflect.TypeOf(v).Kind() != reflect.Pointer { // a constant
				ours = c.typed(v)
			}
			if ours != nil {
				same = append(same, ours)
			}
		}
	}
	return same
}

// typeName returns the name in the program of the error type t from outside, or "". Packages may have the same name, so the name that t
// prints counts only if it is not known to be that of another type.
func (b *Border) typeName(t reflect.Type) string {
	for name, zero := range b.types {
		if reflect.TypeOf(zero) == t {
			return name
		}
	}
	if name := strings.Replace(b.nameOf(t), "*", "ptr ", 1); b.types[name] == nil {
		return name
	}
	return ""
}

// nameOf returns the name of a named type, or a pointer to one, as the program qualifies it.
func (b *Border) nameOf(t reflect.Type) string {
	switch {
	case t.Kind() == reflect.Pointer && t.Name() == "":
		return "*" + b.nameOf(t.Elem())
	case t.String() == b.program.Name+"."+t.Name() && (t.PkgPath() == b.pkg || t.PkgPath() == b.program.ID):
		return t.Name()
	}
	return t.String()
}

// typed returns an error of the other side whose type corresponds to that of err. It returns nil if that side does not have the type.
func (c *copier) typed(err error) error {
	from, tb := reflect.TypeOf(err), c.program.tables()
	var zero any
	if c.out {
		if d := tb.byType[from]; d != nil && c.types[d.Name] != nil {
			zero = c.types[d.Name]
		} else if d != nil {
			zero = c.hiddenError(d.Name)
		}
	} else if d := tb.dyn[c.typeName(from)]; d != nil {
		zero = d.Zero
	}
	if zero == nil {
		return nil
	}
	v := reflect.New(reflect.TypeOf(zero)).Elem()
	if c.try(v, addressable(reflect.ValueOf(err))) != nil {
		return nil
	}
	e, _ := v.Interface().(error)
	return e
}
