// Package conceal keeps a job's arguments and output out of the logbook of its trials. A command applies it to
// what it sends, and a daemon to what it stores, since any client of the API can send a logbook. Concealing twice
// equals concealing once.
package conceal

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model/lazyregexp"
)

const hashPrefix = "sha256:"

// Command returns a single word that identifies a command line. It has the form of a command, because
// it is stored in the place of one.
func Command(words []string) []string {
	if len(words) == 0 || IsHash(words) {
		return words
	}
	// JSON cannot hold invalid UTF-8. Converting to runes replaces it in the same way.
	masked := Masked(words)
	for i, word := range masked {
		masked[i] = string([]rune(word))
	}
	return []string{fmt.Sprintf("%s%.16x", hashPrefix, sha256.Sum256(fmt.Appendf(nil, "%q", masked)))}
}

// IsHash reports whether a command line is a result of [Command].
func IsHash(words []string) bool { return len(words) == 1 && strings.HasPrefix(words[0], hashPrefix) }

// secretName matches the end of the name of an option, a property or a variable whose value is a credential.
const secretName = `(?i:secret|passw(?:or)?d|token|credentials?|(?:access|api|secret|account)[._-]?key)`

var (
	secretValue  = lazyregexp.New(`(` + secretName + `=|-` + secretName + ` +)\S+`)
	secretOption = lazyregexp.New(`^-[\w.-]*` + secretName + `$`)
	urlPassword  = lazyregexp.New(`(://[^/:@\s]+:)[^/@\s]+@`)
)

// Masked returns a command line in which some values that look like credentials are masked. It protects little,
// and must not change: release 0.9.0 stored commands in this form, so [Command] has to hash the same words.
func Masked(words []string) []string {
	const mask = "***"
	masked := slices.Clone(words)
	for i, word := range words {
		word = secretValue.ReplaceAllString(word, "${1}"+mask)
		masked[i] = urlPassword.ReplaceAllString(word, "${1}"+mask+"@")
		if i > 0 && secretOption.MatchString(words[i-1]) {
			masked[i] = mask
		}
	}
	return masked
}
