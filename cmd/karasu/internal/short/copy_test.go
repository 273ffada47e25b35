package short

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
)

func prepared(t *testing.T, s *Study) (*Trial, Survey) {
	t.Helper()
	found, err := s.Survey(1, noVariables)
	must(t, err)
	s.Admit(found)
	trial := s.NewTrial(1)
	_, err = s.Prepare(trial)
	must(t, err)
	return trial, found
}

func contentOf(t *testing.T, path ...string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(path...))
	must(t, err)
	return string(text)
}

func TestACopyCatchesUpWithAJobThatReplacesItsCheckpoint(t *testing.T) {
	s := newCase(t)
	must(t, os.Mkdir("time-1", 0o700))
	must(t, os.WriteFile("time-1/U", []byte("flow"), 0o600))
	s.Progress = func() func(int, int) {
		return func(int, int) { _ = os.Rename("time-1", "time-2") }
	}
	trial, _ := prepared(t, s)
	if contentOf(t, trial.Copy, "time-2/U") != "flow" || exists(filepath.Join(trial.Copy, "time-1")) {
		t.Error("the copy must have the new checkpoint, and no remains of the old one")
	}
}

func TestACopyIsPrivate(t *testing.T) {
	s := newCase(t)
	must(t, os.Chmod(".", 0o770|fs.ModeSetgid))
	trial, _ := prepared(t, s)
	info, err := os.Stat(trial.Copy)
	must(t, err)
	if info.Mode() != fs.ModeDir|fs.ModeSetgid|0o700 {
		t.Errorf("the copy has the mode %s", info.Mode())
	}
}

func TestACopyIsRemovedEvenIfItsOutputCannotBeKept(t *testing.T) {
	trial, _ := prepared(t, newCase(t))
	must(t, os.WriteFile(trial.Output, nil, 0o600))
	if err := trial.Finish(); err == nil || exists(trial.Copy) {
		t.Errorf("got %v, want an error and no copy", err)
	}
}

func TestSettingsNameTheCopyAndLogsStayAsTheyAre(t *testing.T) {
	s := newCase(t)
	s.Script.Text += "solver md.in -g md.log\n"
	for _, name := range []string{"md.in", "unnamed.yaml", "md.log"} {
		must(t, os.WriteFile(name, []byte(s.folder), 0o400))
	}
	trial, _ := prepared(t, s)
	for name, want := range map[string]string{"md.in": trial.Copy, "unnamed.yaml": trial.Copy, "md.log": s.folder} {
		if got := contentOf(t, trial.Copy, name); got != want || contentOf(t, name) != s.folder {
			t.Errorf("the copy of %s has %q, want %q, or the real one has changed", name, got, want)
		}
	}
}

func TestLargeInputsAreLinkedFromACopyElsewhere(t *testing.T) {
	for _, copyDir := range []string{"trials", "../far/away"} {
		s := newCase(t)
		must(t, os.Mkdir("model", 0o700))
		must(t, os.WriteFile("model/config.json", []byte(s.folder), 0o600))
		must(t, os.WriteFile("../shared", []byte("input"), 0o600))
		must(t, os.Symlink("../shared", "outward"))
		must(t, os.Truncate("state", MaxFolderBytes+1))
		if _, err := s.Survey(1, noVariables); err == nil || !strings.Contains(err.Error(), "--no-copy state") {
			t.Errorf("got %v", err)
		}
		s, err := NewStudy(Plan{NotCopied: []string{"st*", s.folder + "/model/"}, CopyDir: copyDir}, s.Setting)
		must(t, err)
		trial, found := prepared(t, s)
		if !slices.Equal(found.Linked, []string{"model", "state"}) || found.Bytes != 0 || filepath.Dir(trial.Copy) != filepath.Join(s.folder, copyDir) {
			t.Errorf("got %+v and %+v", found, trial)
		}
		if contentOf(t, trial.Copy, "model/config.json") != s.folder || contentOf(t, trial.Copy, "outward") != "input" || exists(trial.Copy+"/trials") {
			t.Error("the copy must reach the real inputs, and contain no copies")
		}
		must(t, trial.Finish())
		must(t, s.RemoveSnapshot())
		if !exists("model/config.json") {
			t.Error("a real input was removed with the copy")
		}
	}
}

func TestCopiesMustFitTheQuota(t *testing.T) {
	s := newCase(t)
	must(t, os.Truncate("state", 100))
	s.reserve = func(_ *os.File, bytes int64) error {
		if bytes > 250 {
			return syscall.EDQUOT
		}
		return nil
	}
	if _, err := s.Survey(2, noVariables); err == nil || !strings.Contains(err.Error(), "3 copies need 300 B, which is more than your quota") {
		t.Errorf("got %v", err)
	}
	prepared(t, s)
	_, err := s.Survey(2, noVariables) // two of the three exist now
	must(t, err)
}

func TestConsentCoversOnlyWhatItListed(t *testing.T) {
	s := newCase(t)
	s.Script.Text += "../solver ../input settings.json\n"
	survey := func() Survey {
		found, err := s.Survey(1, noVariables)
		must(t, err)
		return found
	}
	if s.Accepted = digest(s.folder + "another list"); !s.NeedsConsent(survey()) {
		t.Error("the script's lines were never shown")
	}
	if s.Admit(survey()); s.NeedsConsent(survey()) {
		t.Error("the accepted lines need consent again")
	}
	must(t, os.WriteFile("settings.json", []byte(`{"output_dir": "../"}`), 0o600))
	if !s.NeedsConsent(survey()) {
		t.Error("the settings were never shown")
	}
}

func TestASurveyNamesTheFirstUnreadFile(t *testing.T) {
	s := newCase(t)
	for i := range 210 {
		name := fmt.Sprintf("part%d.txt", i+1)
		must(t, os.WriteFile(name, nil, 0o600))
		s.Script.Text += "cat " + name + "\n"
	}
	if found, err := s.Survey(1, noVariables); err != nil || !s.NeedsConsent(found) || !strings.Contains(found.Exits[0], "part200.txt") {
		t.Errorf("got %q and %v", found.Exits, err)
	}
}

func TestWrongCopyOptionsAreRefused(t *testing.T) {
	setting := newCase(t).Setting
	for want, plan := range map[string]Plan{
		"nothing named stat": {NotCopied: []string{"stat"}},
		"folders within":     {NotCopied: []string{"../other"}},
		"own folder":         {CopyDir: "."},
		`cannot contain " "`: {CopyDir: "my trials"},
	} {
		s, err := NewStudy(plan, setting)
		if err == nil {
			_, err = s.Survey(1, noVariables)
		}
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
