package runtable

import (
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model/lazyregexp"
)

// isRuler reports whether a row is only a horizontal line, as Markdown, JUBE and database shells draw them.
func isRuler(cells []string) bool {
	hasContent := func(cell string) bool { return strings.TrimLeft(cell, "-=+|: ") != "" }
	return len(cells) > 0 && !slices.ContainsFunc(cells, hasContent)
}

// boxedRow matches a line that begins with a vertical border.
var boxedRow = lazyregexp.New(`(?m)^ *[│┃║]`)

// withPlainBorders redraws a table that has Unicode's box-drawing characters with pipes and hyphens.
func withPlainBorders(text string) (_ string, ok bool) {
	if !boxedRow.MatchString(text) {
		return "", false
	}
	return strings.Map(func(r rune) rune {
		switch {
		case strings.ContainsRune("│┃║┆", r):
			return '|'
		case '─' <= r && r <= '╿':
			return '-'
		}
		return r
	}, text), true
}
