package runtable

import (
	"cmp"
	"maps"
	"slices"
	"strings"
)

// sizeInCommand stands for the size in the command of a scan.
const sizeInCommand = "N"

// unifyCommands takes the size out of the commands in a scan of hyperfine, so that "./new -t 2" and "./new -t 4" are
// one series, and "./old -t 2" another. A number that only happens to equal the size in one row stays.
func (p *plan) unifyCommands(s *sample) {
	commandAt, hasCommands := p.raw["command"]
	sizeAt, hasSizes := p.at["nodes"]
	if !hasCommands || !hasSizes || !strings.HasPrefix(p.names[sizeAt], "parameter") || !s.isComplete() {
		return
	}
	const mark, maxTemplates = "\x00", 1000
	records, uses := s.runRecords(p), map[string]int{}
	for _, record := range records {
		uses[digits.ReplaceAllStringFunc(value(record, commandAt), func(number string) string {
			if number == value(record, sizeAt) {
				return mark
			}
			return number
		})]++
	}
	templates := slices.SortedFunc(maps.Keys(uses), func(a, b string) int { return cmp.Or(uses[b]-uses[a], cmp.Compare(a, b)) })
	templates = templates[:min(len(templates), maxTemplates)]
	for _, record := range records {
		yieldsCommand := func(template string) bool {
			return strings.ReplaceAll(template, mark, value(record, sizeAt)) == value(record, commandAt)
		}
		if at := slices.IndexFunc(templates, yieldsCommand); at != absent && commandAt < len(record) {
			record[commandAt] = strings.ReplaceAll(templates[at], mark, sizeInCommand)
		}
	}
}
