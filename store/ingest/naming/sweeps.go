package naming

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/lazyregexp"
)

// DumpSource is the source of a rule for the output of sacct. A rule without a source is one for logs, and never matches a dump.
const DumpSource = "sacct"

// SweepOf returns the job that a rule gives a name in a dump, or "" if the name keeps its own.
func (r *Rules) SweepOf(name string) string {
	for _, rule := range r.rules {
		if rule.source != DumpSource {
			continue
		}
		if captured, matches := rule.capture(model.Execution{Name: name}); matches {
			if job := model.NormalizeName(rule.job.fill(captured)); job != name {
				return job
			}
			return ""
		}
	}
	return ""
}

// Sweep is some names that differ only in their parameters.
type Sweep struct {
	Names []string
	// Rule is one in TOML that joins them.
	Rule string
}

const (
	// minSweepNames is the number of like names that are more probably a sweep than separate jobs.
	minSweepNames = 5
	// maxSweepParts bounds the work for one name.
	maxSweepParts = 64

	// These stand for a parameter in a rule. The first also matches 0.5 and 1e-3.
	numberPattern, wordPattern = `\d[\d.e-]*`, `[[:alnum:]]+`
)

var (
	namePart  = lazyregexp.New(`\d+(?:\.\d+)?(?:e-?\d+)?|[A-Za-z]+|[^A-Za-z0-9]+`)
	separator = lazyregexp.New(`[^A-Za-z0-9]+`)
)

// FindSweeps returns those among some distinct names, the largest first. The names of one differ in their numbers, and in at
// most one word after the first.
func FindSweeps(names []string) (sweeps []Sweep) {
	byShape := map[shape][]string{}
	for _, name := range slices.Sorted(slices.Values(names)) {
		for _, s := range shapesOf(name) {
			byShape[s] = append(byShape[s], name)
		}
	}
	shapes := slices.DeleteFunc(slices.Collect(maps.Keys(byShape)), func(s shape) bool { return len(byShape[s]) < minSweepNames })
	slices.SortFunc(shapes, func(a, b shape) int {
		return cmp.Or(len(byShape[b])-len(byShape[a]), a.words-b.words, cmp.Compare(a.pattern, b.pattern))
	})
	isTaken := map[string]bool{}
	for _, s := range shapes {
		members := byShape[s]
		if slices.ContainsFunc(members, func(name string) bool { return isTaken[name] }) {
			continue
		}
		for _, name := range members {
			isTaken[name] = true
		}
		rule := fmt.Sprintf("[[workload]]\nsource = %q\nname = %s\njob = %s\n", DumpSource, quote("^"+s.pattern+"$"), quote(s.job))
		sweeps = append(sweeps, Sweep{members, rule})
	}
	return sweeps
}

// shape is a name in which the numbers, and 0 or 1 words, may be any. job has what is left of it.
type shape struct {
	pattern, job string
	words        int
}

func shapesOf(name string) (shapes []shape) {
	parts := namePart.FindAllString(name, maxSweepParts)
	if len(parts) == maxSweepParts {
		return nil
	}
	firstWord := slices.IndexFunc(parts, func(part string) bool { return letter(part[0]) })
	withAny := func(word int) (s shape) {
		var fixed strings.Builder
		for i, part := range parts {
			switch isNumber := alphanumeric(part[0]) && !letter(part[0]); {
			case isNumber:
				s.pattern += numberPattern
			case i == word:
				s.pattern, s.words = s.pattern+wordPattern, 1
			default:
				s.pattern += regexp.QuoteMeta(part)
				fixed.WriteString(part)
			}
		}
		s.job = cmp.Or(strings.Trim(separator.ReplaceAllString(fixed.String(), "-"), "-"), "sweep")
		return s
	}
	shapes = append(shapes, withAny(-1))
	for i, part := range parts {
		if i > firstWord && letter(part[0]) {
			shapes = append(shapes, withAny(i))
		}
	}
	return shapes
}
