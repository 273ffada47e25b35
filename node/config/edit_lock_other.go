//go:build !unix

package config

import (
	"os"
)

// lockUntilClosed does nothing here, so edits rely on comparing the file's text.
func lockUntilClosed(*os.File) {}
