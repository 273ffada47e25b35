package web

import (
	"errors"
	"fmt"
	"net/url"
	"strconv"
	"strings"
	"time"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/model/units"
	"github.com/karasu-project/karasu/node/base/nodecounts"
	"github.com/karasu-project/karasu/node/client"
)

var (
	// errRejected means that a form has problems, which it has noted.
	errRejected = errors.New("the form has an invalid value")
	// errStale means that a form was made for a state that has changed since, perhaps through the same form.
	errStale = errors.New("the form is out of date")
)

// form parses what a user has typed, and keeps it with its problems. Each parser returns zero for an empty
// or an invalid field. The zero value is an empty form.
type form struct {
	values url.Values
	// problems are by the name of their field. That of the whole form has no name.
	problems map[string]string
}

// field is a text field, as its template needs it.
type field struct {
	Name, Label, Type, Value, Example, Problem string
}

// Field returns a field with what was typed into it. The example is its placeholder.
func (f *form) Field(name, label, example string) field {
	return field{name, label, "text", f.values.Get(name), example, f.problems[name]}
}

// Prefilled returns a field that has a value until the user sends another.
func (f *form) Prefilled(name, label string, value any) field {
	out := f.Field(name, label, "")
	if !f.values.Has(name) {
		out.Value = fmt.Sprint(value)
	}
	return out
}

// DateField returns a field for a day.
func (f *form) DateField(name, label string) field {
	out := f.Field(name, label, "")
	out.Type = "date"
	return out
}

// Problem returns the problem that belongs to no single field.
func (f *form) Problem() string { return f.problems[""] }

// IsRejected reports whether the form has a problem.
func (f *form) IsRejected() bool { return len(f.problems) > 0 }

// err returns [errRejected] if the form has a problem.
func (f *form) err() error {
	if f.IsRejected() {
		return errRejected
	}
	return nil
}

func (f *form) reject(name, problem string) {
	if f.problems == nil {
		f.problems = map[string]string{}
	}
	f.problems[name] = problem
}

// explain turns the daemon's refusal of a value into a problem of the form, and returns any other error as it is.
// fields has the form's names for the fields that the daemon may name.
func (f *form) explain(err error, fields map[string]string) error {
	if code := connect.CodeOf(err); code != connect.CodeInvalidArgument && code != connect.CodeFailedPrecondition {
		return err
	}
	f.reject(fields[client.Detail(err).GetField()], message(err))
	return errRejected
}

// isFor returns [errStale] unless the form was made for a state.
func (f *form) isFor(state string) error {
	if f.values.Get("seen") != state {
		return errStale
	}
	return nil
}

func (f *form) text(name string) string { return strings.TrimSpace(f.values.Get(name)) }

func (f *form) required(name, what string) string {
	if f.text(name) == "" {
		f.reject(name, "Enter "+what+".")
	}
	return f.text(name)
}

// quantity parses a positive amount that needs a unit. In a form, a bare number rarely means bytes or seconds.
func (f *form) quantity(name, expected string, parse func(string) (float64, error)) float64 {
	text := f.text(name)
	if text == "" {
		return 0
	}
	_, notBare := units.ParseNumber(text)
	isBare := notBare == nil || errors.Is(notBare, units.ErrAmbiguous)
	amount, err := parse(text)
	switch {
	case errors.Is(err, units.ErrSizeRange):
		f.reject(name, "The size "+units.ErrSizeRange.Error()+".")
	case isBare || err != nil || !(amount > 0):
		f.reject(name, "Enter "+expected+".")
	default:
		return amount
	}
	return 0
}

func (f *form) bytes(name string) float64 {
	return f.quantity(name, "a size above zero with its unit, such as 200 GB", func(text string) (float64, error) {
		n, err := units.ParseBytes(text)
		return float64(n), err
	})
}

func (f *form) seconds(name string) float64 {
	return f.quantity(name, "a duration above zero with its unit, such as 30 min or 1 h 15 min", units.ParseSeconds)
}

// count parses a required whole number from 1 to a maximum.
func (f *form) count(name string, maximum uint32) uint32 {
	n, err := strconv.ParseUint(f.text(name), 10, 32)
	if err != nil || n == 0 || uint32(n) > maximum {
		f.reject(name, fmt.Sprintf("Enter a whole number from 1 to %d.", maximum))
		return 0
	}
	return uint32(n)
}

// counts parses a list of sizes as the command line does, and also accepts spaces between them.
func (f *form) counts(name string) []uint32 {
	list := strings.ReplaceAll(strings.Join(strings.Fields(f.text(name)), ","), ",-,", "-")
	counts, err := nodecounts.Append(nil, list)
	if err != nil {
		f.reject(name, "Enter up to 1,000 whole numbers from 1, such as 8, 16, 32 or 2-20.")
	}
	return counts
}

// date returns a day as it was typed.
func (f *form) date(name string) string {
	day, err := time.Parse(time.DateOnly, f.text(name))
	if isValid := err == nil && day.Year() >= 1990 && day.Year() <= 2200; !isValid && f.text(name) != "" {
		f.reject(name, "Enter a date from 1990 to 2200, such as 2026-11-30.")
		return ""
	}
	return f.text(name)
}
