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
	return decode(path, raw, v)
}

// WriteJSON replaces a file atomically, with mode 0600.
func WriteJSON(path string, v any) error {
	raw, err := encode(v)
	if err != nil {
		return err
	}
	return Write(path, raw)
}

// EditJSON is [Edit] for a JSON file. If that does not exist, change gets the zero value.
func EditJSON[T any](path string, change func(*T)) error {
	return Edit(path, func(raw []byte) ([]byte, error) {
		var v T
		if raw != nil {
			if err := decode(path, raw, &v); err != nil {
				return nil, err
			}
		}
		change(&v)
		return encode(v)
	})
}

func decode(path string, raw []byte, v any) error {
	if err := json.Unmarshal(raw, v); err != nil {
		return fmt.Errorf("%s is corrupt (%w); restore it from a backup, or delete it to revoke its entries", path, err)
	}
	return nil
}

func encode(v any) ([]byte, error) {
	raw, err := json.MarshalIndent(v, "", "  ")
	return append(raw, '\n'), err
}
