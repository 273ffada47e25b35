// Package terminal makes text fit for a terminal and for the shell behind it: names come
// from peers, files and logs.
package terminal

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Joiners are invisible but part of how Persian, Hindi and emoji are spelt.
const (
	zeroWidthNonJoiner = '\u200c'
	zeroWidthJoiner    = '\u200d'
)

// Hidden reports whether a character could move a terminal's cursor or turn the text
// around it.
func Hidden(r rune) bool {
	return r != zeroWidthJoiner && r != zeroWidthNonJoiner && (unicode.IsControl(r) || unicode.Is(unicode.Cf, r))
}

// plain are the characters that no shell takes apart.
const plain = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-/:@%+"

// Quote returns any text as one word of a POSIX shell script. For a command that a person reads, use [ShellWord].
func Quote(s string) string { return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'" }

// ShellWord quotes a name where a shell would take it apart, for commands to paste. What
// must not reach a terminal is spelt as bash, zsh and ksh read it.
func ShellWord(s string) string {
	switch {
	case s != "" && strings.Trim(s, plain) == "":
		return s
	case utf8.ValidString(s) && !strings.ContainsFunc(s, Hidden):
		return Quote(s)
	}
	var b strings.Builder
	for i, r := range s {
		switch {
		case r == '\'' || r == '\\':
			b.WriteString(`\` + string(r))
		case r == utf8.RuneError && !strings.HasPrefix(s[i:], string(utf8.RuneError)):
			fmt.Fprintf(&b, `\x%02x`, s[i]) // no character: a byte of a file's name
		case Hidden(r) && r > 0xffff:
			fmt.Fprintf(&b, `\U%08x`, r)
		case Hidden(r):
			fmt.Fprintf(&b, `\u%04x`, r)
		default:
			b.WriteRune(r)
		}
	}
	return "$'" + b.String() + "'"
}
