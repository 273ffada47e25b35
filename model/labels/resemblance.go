package labels

import (
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/lazyregexp"
)

// Resembles reports whether two different programs may be one, which only the user can know. They have
// the same algorithm in another framework, or one algorithm extends or abbreviates the other.
func (p Program) Resembles(other Program) bool {
	switch {
	case p == other || !p.mayHaveAlias() || !other.mayHaveAlias():
		return false
	case p.Framework != other.Framework:
		return p.Algorithm == other.Algorithm
	}
	short, long := withoutLeadingZeros(p.Algorithm), withoutLeadingZeros(other.Algorithm)
	if len(short) > len(long) {
		short, long = long, short
	}
	return short == long || extends(short, long) || abbreviates(short, long)
}

// mayHaveAlias is false for a class, and for a label that the user keeps separate.
func (p Program) mayHaveAlias() bool {
	return !model.IsFallbackAlgorithm(p.Algorithm) && !strings.Contains(p.Algorithm, "/")
}

var leadingZeros = lazyregexp.New(`([a-z])0+(\d)`)

func withoutLeadingZeros(name string) string { return leadingZeros.ReplaceAllString(name, "$1$2") }

// extends reports whether a name adds a number or a word to a stem. Adding a digit to a number does not count,
// because q1 and q11 are different queries.
func extends(stem, name string) bool {
	// Shorter stems begin or end many unrelated names.
	const minPrefix, minSuffix = 3, 5
	rest, hasPrefix := strings.CutPrefix(name, stem)
	if !hasPrefix {
		return len(stem) >= minSuffix && strings.HasSuffix(name, stem)
	}
	if startsWithDigit(stem[len(stem)-1:]) {
		return !startsWithDigit(strings.TrimLeft(rest, separators))
	}
	return len(stem) >= minPrefix || shortVersion.MatchString(rest)
}

// abbreviates reports whether some letters may be the initials of a name's words, as in gbt, or their
// first syllables, as in logreg. A normalised name has no separators, so any of its letters may start a word.
func abbreviates(letters, name string) bool {
	const maxInitials, syllable = 3, 3
	if len(letters) < 2 || len(name) < 2*len(letters) || strings.ContainsAny(letters, "0123456789") {
		return false
	}
	if len(letters) > maxInitials {
		rest, hasFirst := strings.CutPrefix(name, letters[:syllable])
		return hasFirst && len(letters) >= 2*syllable && strings.Contains(rest, letters[syllable:])
	}
	rest := name[1:] + "m" // for "model", which gaussian-mixture omits and gmm does not
	for _, letter := range letters[1:] {
		var found bool
		if _, rest, found = strings.Cut(rest, string(letter)); !found {
			return false
		}
	}
	return letters[0] == name[0]
}
