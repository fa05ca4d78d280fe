package alias

import "github.com/stateful-entities/sfc/ir"

// CheckSource is like Check, but analyzes the source of package concurrent in place of its models.
func CheckSource(p *ir.Program) *Report { return check(p, nil, false) }
