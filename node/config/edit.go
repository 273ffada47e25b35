package config

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"reflect"
	"slices"
	"strings"

	"github.com/BurntSushi/toml"

	"github.com/karasu-project/karasu/model/tomllimit"
	"github.com/karasu-project/karasu/node/base/statefile"
)

// Setting is a value for one key of a top-level table of config.toml. Table is empty for a key outside all tables.
type Setting struct {
	Table, Key string
	Value      any
}

// Reading is the text of config.toml at one moment. A command that asks a question takes one before it loads the
// settings, and checks it after the answer, since the user has agreed only to what those settings implied.
type Reading struct {
	path string
	text []byte
}

// ReadConfig returns the present text. A file that cannot be read counts as empty; [Load] reports why.
func (h Home) ReadConfig() Reading {
	text, _ := tomllimit.ReadFile(h.ConfigFile())
	return Reading{h.ConfigFile(), text}
}

// CheckCurrent fails if the file has changed since it was read.
func (r Reading) CheckCurrent() error {
	if now, _ := tomllimit.ReadFile(r.path); !bytes.Equal(now, r.text) {
		return errChanged(r.path)
	}
	return nil
}

func errChanged(path string) error {
	return fmt.Errorf("%s has changed since this command read it, so it was not written; repeat the command", path)
}

// Edit is a validated change of config.toml that has not been written yet.
type Edit struct {
	path          string
	before, after []byte
}

// PrepareEdit applies settings to the text of config.toml, keeping its other lines and comments.
// It checks that the result is valid and, if it differs, that the file is writable.
// Errors wrap [ErrConfig].
func (h Home) PrepareEdit(settings ...Setting) (*Edit, error) {
	e := &Edit{path: h.ConfigFile()}
	if err := e.prepare(h, settings); err != nil {
		return nil, fmt.Errorf("%w: cannot update %s: %w", ErrConfig, e.path, err)
	}
	return e, nil
}

func (e *Edit) prepare(h Home, settings []Setting) (err error) {
	if e.before, err = tomllimit.ReadFile(e.path); err != nil {
		return err
	}
	want, got := Default(""), Default("")
	if err := toml.Unmarshal(e.before, &want); err != nil {
		return err
	}
	current := Default("")
	if err := toml.Unmarshal(e.before, &current); err != nil {
		return err
	}
	var assignments []string
	lines := strings.Split(strings.TrimRight(string(e.before), "\n"), "\n")
	for _, s := range settings {
		line, err := toml.Marshal(map[string]any{s.Key: s.Value})
		if err != nil {
			return err
		}
		dotted := strings.TrimPrefix(s.Table+"."+strings.TrimSpace(string(line)), ".")
		document := string(line)
		if s.Table != "" {
			document = fmt.Sprintf("[%s]\n%s", s.Table, line)
		}
		if _, err := toml.Decode(document, &want); err != nil {
			return err
		}
		assignments = append(assignments, dotted)
		lines = setLine(lines, s, strings.TrimSpace(string(line)))
	}
	if reflect.DeepEqual(current, want) {
		return nil
	}
	e.after = []byte(strings.Join(lines, "\n") + "\n")
	if toml.Unmarshal(e.after, &got) != nil || !reflect.DeepEqual(got, want) {
		return errors.New("write its inline tables and dotted keys as [table] sections first")
	}
	network, err := h.P2P(got)
	if err := errors.Join(err, got.Validate(), network.Validate()); err != nil {
		return err
	}
	f, err := os.OpenFile(e.path, os.O_WRONLY, 0)
	if err != nil {
		return fmt.Errorf("%w; add these settings where the file is managed, restart the daemon and repeat this command: %s", err, strings.Join(assignments, "; "))
	}
	return f.Close()
}

// setLine replaces the key's assignment, or adds it below the table's header.
func setLine(lines []string, s Setting, assignment string) []string {
	header := slices.IndexFunc(lines, func(line string) bool { name, _ := headerName(line); return name == "["+s.Table+"]" })
	if header < 0 && s.Table != "" {
		return append(lines, "", "["+s.Table+"]", assignment)
	}
	for i := header + 1; i < len(lines); i++ {
		if _, next := headerName(lines[i]); next {
			break
		}
		// An array may span lines: the assignment ends where it parses.
		for end := i + 1; startsWithKey(lines[i], s.Key) && end <= len(lines); end++ {
			if _, err := toml.Decode(strings.Join(lines[i:end], "\n")+"\n", new(map[string]any)); err == nil {
				return slices.Replace(lines, i, end, assignment)
			}
		}
	}
	return slices.Insert(lines, header+1, assignment)
}

// Write saves the previous text as config.toml.bak and then overwrites the file in place, which
// keeps its owner, links and bind mounts. It fails if the file has changed since the edit was prepared.
func (e *Edit) Write() error { return e.writeAfter(func() error { return nil }) }

// checkCurrent fails if writing would undo another change. A file that already has the result is current.
func (e *Edit) checkCurrent() error {
	now, err := tomllimit.ReadFile(e.path)
	if err == nil && !bytes.Equal(now, e.before) && !bytes.Equal(now, e.after) {
		return errChanged(e.path)
	}
	return err
}

// writeAfter takes a step and then writes, without another edit in between.
func (e *Edit) writeAfter(step func() error) error {
	if e.after == nil { // the file has the settings already
		return step()
	}
	return statefile.Locked(e.path, func() error {
		f, err := os.OpenFile(e.path, os.O_WRONLY, 0)
		if err != nil {
			return err
		}
		if err = e.checkCurrent(); err == nil {
			err = step()
		}
		if err == nil {
			err = e.overwrite(f)
		}
		return errors.Join(err, f.Close())
	})
}

func (e *Edit) overwrite(f *os.File) error {
	backup := e.path + ".bak"
	if err := os.Remove(backup); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	if err := writeNew(backup, e.before); err != nil {
		return err
	}
	_, err := f.Write(e.after)
	if err == nil {
		err = f.Truncate(int64(len(e.after)))
	}
	if err := errors.Join(err, f.Sync()); err != nil {
		return fmt.Errorf("%w; the previous configuration is in %s", err, backup)
	}
	return nil
}
