package heading

import (
	"slices"
	"strings"
	"time"

	"github.com/karasu-project/karasu/model/lazyregexp"
	"github.com/karasu-project/karasu/model/units"
)

// A unit at the end of a name belongs to a time in "solve_s" and "Time/s", and to a rate in "tok_s" and "tg128 t/s".
// This file has the names that are rates without spelling it out, and those that can be either.

const (
	// ratedItems are hardly ever timed under their own name, unlike a step or an epoch.
	ratedItems = `tok toks tokens img imgs images samples frames req reqs requests`
	// rateQualifiers may precede such an item. Any other word may make it a phase, as in load_images_s.
	rateQualifiers = typicalWords + ` speed throughput total train training eval gen generation generated output prompt decode prefill`
	// durationWords say that a quantity is a time. The letter t does not, since it also stands for tokens.
	durationWords = `time times runtime runtimes wallclock wall clock duration elapsed latency makespan`
)

// tokenTest matches the tests of language models, such as pp512 for a prompt and tg128 for the generation of text.
var tokenTest = lazyregexp.New(`^(pp|tg)\d*$`)

// ending is a name that ends in a unit of time which has no brackets of its own, such as "gen tok_s".
type ending struct {
	// qualifiers are the words before the item.
	qualifiers []string
	item, unit string
	period     time.Duration
	// isDivided is true if a slash or "per" precedes the unit.
	isDivided bool
}

// bracketedUnit matches the end of "images (s)", which is a time.
var bracketedUnit = lazyregexp.New(`[(\[] *\pL+ *[)\]] *$`)

// endingOf is false for a name that says that it is a time.
func endingOf(name string) (e ending, ok bool) {
	w := splitTime(words(name))
	if len(w) < 2 || containsAny(w, durationWords) || bracketedUnit.MatchString(name) {
		return e, false
	}
	e.unit, w = w[len(w)-1], w[:len(w)-1]
	if e.isDivided = w[len(w)-1] == "per"; e.isDivided {
		w = w[:len(w)-1]
	}
	if e.period, ok = units.DurationUnit(e.unit); !ok || len(w) == 0 {
		return e, false
	}
	e.item, e.qualifiers = w[len(w)-1], w[:len(w)-1]
	return e, true
}

// impliedRate reads names such as "tok_s", "ns_day" and "tg128 t/s".
func impliedRate(name string) (Rate, bool) {
	e, ok := endingOf(name)
	if !ok || e.period < time.Second {
		return Rate{}, false
	}
	w := append(slices.Clone(e.qualifiers), e.item)
	rate := Rate{Work: e.item, Period: e.period, Implied: true, subject: strings.Join(w, " ")}
	isPlain := len(slices.DeleteFunc(without(e.qualifiers, rateQualifiers), tokenTest.MatchString)) == 0
	switch {
	case e.isDivided && slices.ContainsFunc(w, tokenTest.MatchString):
		rate.Work = "tokens"
		return rate, true
	case e.isDivided:
		spellsPer := !strings.Contains(name, "/") && e.item == "t"
		return rate, spellsPer || containsAny(w, "speed throughput")
	}
	return rate, isPlain && (containsAny([]string{e.item}, ratedItems) || e.item == "ns" && e.unit == "day")
}

// quantisation matches the end of "8B Q4_K_M", whose last letter stands for a small or medium model, and not for a unit of time.
var quantisation = lazyregexp.New(`(?i)q\d(_k)?_[sm]$`)

// EndsInQuantisation reports whether a name ends in the format of a language model's weights, and so in no unit.
func EndsInQuantisation(name string) bool { return quantisation.MatchString(strings.TrimSpace(name)) }

// MayBeRate reports whether a name can be that of a time as well as a rate, as "t/s" and "steps_s" can.
// It returns the unit of each reading, such as "s" and "tokens/s".
func MayBeRate(name string) (asTime, asRate string, mayBe bool) {
	e, ok := endingOf(name)
	if _, isRate := RateOf(name); isRate || !ok || containsAny(words(name), priceWords) {
		return "", "", false
	}
	if EndsInQuantisation(name) {
		return "s", "tokens/s", true
	}
	isItem := isWorkUnit(e.item) && !isDurationUnit(e.item) || containsAny([]string{e.item}, "token image sample frame request")
	isTimePerItem := slices.Contains(e.qualifiers, "per")
	if omitsPer := isItem && !isTimePerItem && e.period >= time.Second; !e.isDivided && !omitsPer {
		return "", "", false
	}
	work := "items"
	if e.item == "t" {
		work = "tokens"
	}
	return e.unit, work + "/" + e.unit, true
}
