package cmdutil

import (
	"errors"
	"fmt"
	"strings"

	"github.com/karasu-project/karasu/model/units"
	"github.com/karasu-project/karasu/optimizer/search"
)

// Goals are one to three objectives, separated by commas.
type Goals string

// UnmarshalText implements [encoding.TextUnmarshaler].
func (g *Goals) UnmarshalText(text []byte) error {
	objectives, err := search.ParseObjectives(string(text))
	switch {
	case errors.Is(err, search.ErrUnknownObjective):
		return fmt.Errorf("must be one of cost, runtime, energy, carbon, core-hours, or two or three of them separated by commas: %q", text)
	case err != nil:
		return fmt.Errorf("must be up to %d distinct objectives: %q", search.MaxObjectives, text)
	}
	names := make([]string, len(objectives))
	for i, o := range objectives {
		names[i] = string(o)
	}
	*g = Goals(strings.Join(names, ","))
	return nil
}

// USD is an amount above zero: 2.50 or $2.50.
type USD float64

// UnmarshalText implements [encoding.TextUnmarshaler].
func (u *USD) UnmarshalText(text []byte) error {
	v, err := units.ParseNumber(strings.TrimPrefix(strings.TrimSpace(string(text)), "$"))
	if err != nil || !(v > 0 && v < 1e9) {
		return fmt.Errorf("must be an amount in USD above zero, such as 2.50: %q", text)
	}
	*u = USD(v)
	return nil
}

// Share is a probability of a half or more: 0.95 or 95%.
type Share float64

// UnmarshalText implements [encoding.TextUnmarshaler].
func (s *Share) UnmarshalText(text []byte) error {
	v, err := units.Locale{}.Share(string(text))
	if err != nil || !(v >= .5 && v < 1) {
		return fmt.Errorf("must be at least 0.5 and below 1, such as 0.95 or 95%%: %q", text)
	}
	*s = Share(v)
	return nil
}

// Efficiency is a share above 0 and at most 1: 0.7 or 70%.
type Efficiency float64

// UnmarshalText implements [encoding.TextUnmarshaler].
func (e *Efficiency) UnmarshalText(text []byte) error {
	v, err := units.Locale{}.Share(string(text))
	if err != nil || !(v > 0 && v <= 1) {
		return fmt.Errorf("must be above 0 and at most 1, such as 0.7 or 70%%: %q", text)
	}
	*e = Efficiency(v)
	return nil
}
