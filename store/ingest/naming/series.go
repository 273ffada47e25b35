package naming

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/lazyregexp"
)

var (
	// counted matches a word that ends in a counter too short for [JobName] to remove.
	counted = lazyregexp.New(`^([A-Za-z]{2,})?\d{4,5}$`)
	// random matches words with a letter after a digit, or without a vowel.
	random = lazyregexp.New(`(?i)\d[a-z]|^[^aeiouy]+$`)
)

// SeriesRule returns a rule in TOML that ignores the last counter or random string in an
// execution's automatic job name; empty if there is none. Executions that differ only in that
// part get the same rule. It is a suggestion: the part may also tell jobs apart.
func SeriesRule(e model.Execution) string {
	const minRandom = 5
	field, value := identifier(e)
	job := JobName(e)
	for _, at := range slices.Backward(word.FindAllStringIndex(job, -1)) {
		before, part, after := job[:at[0]], job[at[0]:at[1]], job[at[1]:]
		wildcard := fmt.Sprintf(`\w{%d}`, len(part))
		if m := counted.FindStringSubmatch(part); m != nil {
			before, wildcard = before+m[1], m[1]+`\d+`
		} else if before == "" || len(part) < minRandom || !random.MatchString(part) {
			continue
		}
		series := strings.Trim(strings.TrimRight(before, "-_./:# ")+after, "-_./:# ")
		if series == "" || entity.MatchString(before) || !strings.Contains(value, part) || wrappedJob(e) != "" {
			continue
		}
		kept := word.FindAllString(job, -1)
		pattern := word.ReplaceAllStringFunc(regexp.QuoteMeta(value), func(w string) string {
			switch stem := strings.TrimRight(w, "0123456789"); {
			case w == part:
				return wildcard
			case slices.Contains(kept, w):
				return w
			case stem == "" || slices.Contains(kept, stem):
				return stem + `\d+`
			}
			return `[[:alnum:]]+` // an ID or a time
		})
		return fmt.Sprintf("[[workload]]\n%s = %s\njob = %s\nalgorithm = %s",
			field, quote("^"+pattern+"$"), quote(strings.ReplaceAll(series, "$", "$$")), quote(class(e)))
	}
	return ""
}
