package wrapper

import (
	"path/filepath"
	"slices"

	"github.com/karasu-project/karasu/node/base/conceal"
)

// WithoutSecrets returns a command line in which some values that look like credentials are masked. The spool
// stores commands in this form. A daemon gets only their hashes.
func WithoutSecrets(words []string) []string { return conceal.Masked(words) }

// SameCommand reports whether two command lines are equal. Either may be the hash that a daemon has in its place.
func SameCommand(a, b []string) bool { return slices.Equal(conceal.Command(a), conceal.Command(b)) }

// Reveal returns the words of a measured command that may be a hash. If this machine's spool does not
// have them, it returns the hash and false.
func (b *Logbook) Reveal(command []string) (_ []string, isKnown bool) {
	var kept []string
	if readJSON(filepath.Join(b.local.dir, commandFile), &kept) == nil && SameCommand(kept, command) {
		return kept, true
	}
	return command, !conceal.IsHash(command)
}

// keepWords saves the words of a measured command for [Logbook.Reveal], if the document has them.
func (c setupCopy) keepWords(document []byte) error {
	var measured struct{ Command []string }
	isReadable := decodeDocument(document, &measured) == nil
	if !isReadable || len(measured.Command) == 0 || conceal.IsHash(measured.Command) {
		return nil
	}
	return writeJSON(filepath.Join(c.dir, commandFile), WithoutSecrets(measured.Command))
}
