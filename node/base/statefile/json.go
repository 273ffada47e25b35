package statefile

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
)

// ReadJSON decodes a file into v, which stays unchanged if the file does not exist.
func ReadJSON(path string, v any) error {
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

// WriteJSON replaces a file atomically, with mode 0600.
func WriteJSON(path string, v any) error {
	raw, err := json.MarshalIndent(v, "", "  ")
	if err != nil {
		return err
	}
	return Write(path, append(raw, '\n'))
}
