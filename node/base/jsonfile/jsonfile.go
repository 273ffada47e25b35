// Package jsonfile keeps small state files of a home.
package jsonfile

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"

	"github.com/karasu-project/karasu/node/base/atomicfile"
)

// Read decodes a file into v, which stays unchanged if the file does not exist.
func Read(path string, v any) error {
	raw, err := os.ReadFile(path)
	if errors.Is(err, os.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	if err := json.Unmarshal(raw, v); err != nil {
		return fmt.Errorf("%s is corrupt (%w); restore it from a backup, or delete it to revoke its entries", path, err)
	}
	return nil
}

// Write replaces a file atomically, with mode 0600.
func Write(path string, v any) error {
	raw, err := json.MarshalIndent(v, "", "  ")
	if err != nil {
		return err
	}
	return atomicfile.Write(path, append(raw, '\n'))
}
