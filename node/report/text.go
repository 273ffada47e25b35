package report

import (
	"strings"
	"unicode"

	"github.com/rivo/uniseg"

	"github.com/karasu-project/karasu/node/base/terminal"
)

// MaxNameColumns is how many columns of a terminal a peer's name takes in a table that
// lists many; names may have hundreds of bytes.
const MaxNameColumns = 40

// TableName shortens a name for a table. It is not for one that users must type, such as a job's.
func TableName(s string) string { return Shorten(Clean(s), MaxNameColumns) }

// columns is how many columns of a terminal a text takes: 2 for a CJK letter or an
// emoji, however many code points it is made of.
func columns(s string) int { return uniseg.StringWidth(s) }

// Shorten cuts a text to at most so many columns, between what a reader takes for
// letters, and says so with an ellipsis.
func Shorten(s string, most int) string {
	if columns(s) <= most {
		return s
	}
	var b strings.Builder
	for left, state := most-1, -1; s != ""; {
		var letter string
		var width int
		letter, s, width, state = uniseg.FirstGraphemeClusterInString(s, state)
		if left -= width; left < 0 {
			break
		}
		b.WriteString(letter)
	}
	return b.String() + "…"
}

// Clean replaces what could move a terminal's cursor or turn its text around:
// names come from peers.
func Clean(s string) string {
	return strings.Map(func(r rune) rune {
		if terminal.Hidden(r) {
			return unicode.ReplacementChar
		}
		return r
	}, s)
}

// Dash returns [Unknown] for an empty string.
func Dash(s string) string {
	if s == "" {
		return Unknown
	}
	return s
}

// Short keeps the beginning of a pseudonym: enough to tell two apart.
func Short(s string) string { return s[:min(len(s), 8)] }
