// Package finding has the typed facts that the engine reports about a job. Package report turns
// them into text.
package finding

import (
	"strings"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/units"
)

// Finding is a fact about a job.
type Finding struct {
	Kind    Kind
	Figures []float64
	// Stage is nil unless the finding is about one stage, whose call site is Site.
	Stage *int
	Site  string
	// Remedy continues the text, and leads up to Settings if there are any.
	Remedy   string
	Settings []Setting
}

// Setting is a Spark property.
type Setting struct{ Key, Value string }

// Set returns a setting.
func Set(key, value string) Setting { return Setting{key, value} }

// New returns a finding about a job.
func New(kind Kind, figures ...float64) Finding { return Finding{Kind: kind, Figures: figures} }

// OfStage returns a finding about a stage.
func OfStage(kind Kind, s *model.Stage, figures ...float64) Finding {
	return Finding{Kind: kind, Figures: figures, Stage: new(s.ID), Site: s.CallSite}
}

// With returns the finding with a remedy.
func (f Finding) With(remedy string, settings ...Setting) Finding {
	f.Remedy, f.Settings = remedy, settings
	return f
}

// Seconds formats a runtime.
func Seconds(s float64) string {
	s = min(s, 10*model.MaxRuntime.Seconds())
	if days, isLong := units.Days(s); isLong {
		return days
	}
	d := time.Duration(s * float64(time.Second))
	switch {
	case d >= 10*time.Second:
		return d.Round(time.Second).String()
	case d >= 100*time.Millisecond:
		return d.Round(10 * time.Millisecond).String()
	case d >= 100*time.Microsecond:
		return d.Round(10 * time.Microsecond).String()
	}
	return d.String()
}

// Sentence turns a clause, which must not be empty, into the text of a finding.
func Sentence(clause string) string { return strings.ToUpper(clause[:1]) + clause[1:] + "." }
