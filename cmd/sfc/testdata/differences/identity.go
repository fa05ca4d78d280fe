// This file shows that an error without a package variable of its own loses its identity between entities.

package differences

import (
	"errors"
	"fmt"
)

var byCode = map[int]error{404: errors.New("not found")}

func (j *Job) find() error { return fmt.Errorf("%s: %w", j.name, byCode[404]) }

// Go: true
// sfc: false
func Matches(j *Job) bool { return errors.Is(j.find(), byCode[404]) }
