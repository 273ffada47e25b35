package elastic

import (
	"strings"

	"github.com/karasu-project/karasu/optimizer/elastic"
)

// Plain words an error for people: without the names of kinds of errors that end it, which
// programs ask for with errors.Is. It wraps the error.
func Plain(err error) error {
	if err == nil {
		return nil
	}
	return plainError{err}
}

type plainError struct{ error }

func (e plainError) Error() string {
	text, kind := e.error.Error(), ": "+elastic.ErrInvalid.Error()
	for strings.HasSuffix(text, kind) {
		text = strings.TrimSuffix(text, kind)
	}
	return text
}

func (e plainError) Unwrap() error { return e.error }
