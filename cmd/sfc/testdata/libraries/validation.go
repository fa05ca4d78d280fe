// This file uses libraries for validation, errors and expressions.

package libraries

import (
	"strconv"
	"strings"

	"github.com/expr-lang/expr"
	"github.com/go-playground/validator/v10"
	"github.com/nyaruka/phonenumbers"
	"github.com/pkg/errors"
)

type Customer struct {
	Name    string `validate:"required,max=40"`
	Email   string `validate:"required,email"`
	Age     int    `validate:"gte=18,lte=120"`
	Country string `validate:"iso3166_1_alpha2"`
}

var validate = validator.New(validator.WithRequiredStructEnabled())

// Validate checks a customer as many times as BenchmarkPureValidation asks for.
func (s *Shop) Validate(c Customer, times int) (broken []string, err error) {
	for range times {
		broken, err = brokenRules(c)
	}
	return broken, err
}

//sfc:pure
func brokenRules(c Customer) (broken []string, err error) {
	var fields validator.ValidationErrors
	if err := validate.Struct(c); !errors.As(err, &fields) {
		return nil, err
	}
	for _, field := range fields {
		broken = append(broken, field.Namespace()+": "+field.Tag())
	}
	return broken, nil
}

func (s *Shop) Phone(text, region string) (string, error) { return international(text, region) }

//sfc:pure
func international(text, region string) (string, error) {
	number, err := phonenumbers.Parse(text, region)
	if err != nil {
		return "", err
	}
	return phonenumbers.Format(number, phonenumbers.INTERNATIONAL), nil
}

var errTooMany = errors.New("too many")

type shortage struct{ missing int }

func (*shortage) Error() string { return "out of stock" }

func (s *Shop) Quantity(text string) (int, error) {
	n, err := parseQuantity(text)
	if errors.Cause(err) == errTooMany {
		return 99, nil
	}
	if cause, ok := errors.Cause(err).(*shortage); ok {
		return 0, errors.Wrap(err, "order "+strconv.Itoa(cause.missing))
	}
	return n, errors.WithMessage(err, s.Name)
}

func parseQuantity(text string) (int, error) {
	n, err := strconv.Atoi(text)
	if n > 99 {
		err = errors.WithStack(errTooMany)
	} else if n < 0 {
		err = &shortage{-n}
	}
	return n, errors.Wrapf(err, "quantity %q", text)
}

func (s *Shop) Evaluate(rule string, c Customer) (any, error) { return evaluate(rule, c) }

func (s *Shop) Formula(rule string, values map[string]any) (any, error) { return formula(rule, values) }

//sfc:pure
func formula(rule string, values map[string]any) (any, error) {
	return evaluate(rule, map[string]any{"order": values, "words": strings.Fields})
}

//sfc:pure
func evaluate(rule string, scope any) (any, error) {
	program, err := expr.Compile(rule, expr.Env(scope))
	if err != nil {
		return nil, err
	}
	return expr.Run(program, scope)
}
