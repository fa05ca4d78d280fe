package alias

import "github.com/stateful-entities/sfc/ir"

// CheckSource is like Check, but analyzes the source of package concurrent in place of its models.
func CheckSource(p *ir.Program) *Report {
	o := &Options{}
	r := newProgram(p, o, false).decide(o)
	r.Check()
	return r
}
