// This file applies the effects of externs to the memory of a function.

package ir

// extern records a call to a library function: the effects that the function declares, and those of the functions that it
// may call back.
func (m *memory) extern(c *CallExtern) {
	args := m.values(c.Args)
	x := m.s.Program.Extern(c.Extern)
	if x == nil || len(x.Params) != len(args) {
		return // the verifier refuses it
	}
	for _, r := range args {
		r.find().read = true
	}
	result := &region{}
	m.effects(x, c.Args, args, result)
	m.callBacks(c, args, result)
	for i, name := range c.Into {
		if i < len(x.Results) && IsInterface(m.s.Program, x.Results[i]) { // the interface may hold a value from deeper inside
			result.all()
		}
		m.bind([]string{name}, result)
	}
}

// effects records the effects of an extern on its arguments and its result.
func (m *memory) effects(x *Extern, exprs []Expr, args []*region, result *region) {
	effects, _ := ParseEffects(x.Effects, len(args)) // the verifier refuses others
	into := []*region{result}                        // where elements are stored: also in the arguments that earlier effects write
	for _, e := range effects {
		arg := args[e.Arg]
		if x.Link != "" && (e.Kind == 'w' || e.Kind == 'W') {
			// A pure function may store its other arguments in the argument that it writes.
			for _, other := range args {
				join(m.write(arg).load(), other.all())
			}
		}
		switch e.Kind {
		case 'w':
			into = append(into, m.write(arg))
		case 's', 'p':
			m.write(arg)
		case 'W', 'b':
			arg.writeAll()
		case 'k':
			join(m.write(args[e.Into]).load(), arg.all())
		case 'r':
			if _, u, err := m.s.underlying(exprs[e.Arg]); err != nil || u.Elem == nil || HasPointers(m.s.Program, u.Elem) {
				arg.all() // the result may be a part of it
			}
			join(result, arg)
		case 'e':
			_, u, err := m.s.underlying(exprs[e.Arg])
			if err != nil || IsInterface(m.s.Program, u) {
				arg.all()
			}
			elements := arg.load()
			if err == nil && u.Elem != nil && len(x.Results) > 0 && u.Elem.Equal(x.Results[0]) { // slices.Concat
				elements = elements.load()
			}
			for _, r := range into {
				join(r.load(), elements)
			}
		}
	}
}

// callBacks records the effects of the functions and methods that the library may call back. The library may pass any
// part of its own arguments to them.
func (m *memory) callBacks(c *CallExtern, args []*region, result *region) {
	for _, back := range m.x.graph.callees(m.s, c) {
		of := m.callee(back.to)
		if of == nil {
			continue
		}
		if of.quiet() {
			m.call(back.to, nil, nil, false)
			continue
		}
		given := m.given(args)
		params := make([]*region, len(back.to.Params))
		for i := range params {
			params[i] = given
		}
		for _, r := range m.call(back.to, params, given, false) {
			join(result, r)
		}
	}
}
