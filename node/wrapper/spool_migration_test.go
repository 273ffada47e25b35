package wrapper

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"google.golang.org/protobuf/proto"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func sizeOf(count uint32, machineType string) *karasuv1.Configuration {
	return &karasuv1.Configuration{MachineType: machineType, ScaleOut: count}
}

func (s Spool) isStamped() bool {
	_, err := os.Stat(filepath.Join(s.dir, formatFile))
	return err == nil
}

func TestAnOutageAfterTheMigrationRequestsNoAllocation(t *testing.T) {
	node, part, parts := sizeOf(1, "main"), sizeOf(1, "main-2cpu"), sizeOf(4, "main-2cpu")
	for _, c := range []struct {
		name                      string
		own, baseline, good, want *karasuv1.Configuration
		isFromSearch              bool
	}{
		{name: "an allocation", own: node, baseline: part, good: part, want: node},
		{name: "the result of a search", own: node, baseline: part, good: part, isFromSearch: true, want: part},
		{name: "a job that has grown", own: part, baseline: part, good: parts, want: parts},
		{name: "a job that has shrunk", own: parts, baseline: parts, good: part, want: part},
		{name: "a job whose own size is a part", own: part, baseline: part, good: part, want: part},
		{name: "a command with placeholders that omits its baseline", baseline: part, good: part, want: part},
	} {
		spool, r := NewSpool(t.TempDir(), ""), &karasuv1.BeginRunRequest{Job: "md", Baseline: c.own}
		stored := &karasuv1.BeginRunResponse{Configuration: c.good, LastGood: c.good, Baseline: c.baseline, BaselineFromSearch: c.isFromSearch}
		if err := errors.Join(spool.store(spool.lastGoodFile(r), stored), spool.Migrate()); err != nil {
			t.Fatal(err)
		}
		if got := spool.lastGood(r).GetConfiguration(); !proto.Equal(got, c.want) || !spool.isStamped() {
			t.Errorf("%s gets %v, want %v; stamped: %t", c.name, got, c.want, spool.isStamped())
		}
	}
}

func TestTheMigrationKeepsAPin(t *testing.T) {
	spool, own, pin := NewSpool(t.TempDir(), ""), sizeOf(1, "main-2cpu"), sizeOf(1, "main-4cpu")
	if err := errors.Join(spool.setPin("md", own, pin), spool.Migrate()); err != nil {
		t.Fatal(err)
	}
	if got := spool.lastGood(&karasuv1.BeginRunRequest{Job: "md", Baseline: own}).GetConfiguration(); !proto.Equal(got, pin) {
		t.Errorf("the job gets %v", got)
	}
}

// spoolWithLogbook has two settled trials and a running one of the job md, as a command kept them for a daemon of 0.8.0.
func spoolWithLogbook(t *testing.T) Spool {
	t.Helper()
	spool := NewSpool(t.TempDir(), "")
	dir := spool.journalDir("md")
	logbook := &karasuv1.Logbook{Trials: []*karasuv1.LoggedTrial{
		{Id: "1-a", Phase: karasuv1.TrialPhase_TRIAL_PHASE_SETTLED, Details: []byte(`{"Phase":"settled","Cost":1,"Ending":{"WallSeconds":60}}`)},
		{Id: "2-b", Phase: karasuv1.TrialPhase_TRIAL_PHASE_SETTLED, Details: []byte(`{"Phase":"settled","Cost":2,"Ending":{"WallSeconds":120}}`)},
		{Id: "3-c", Phase: karasuv1.TrialPhase_TRIAL_PHASE_CLAIMED},
	}}
	measured := map[string][]string{"Command": {"sh", "md.sh"}}
	if err := errors.Join(spool.store(filepath.Join(dir, logbookFile), logbook), writeJSON(filepath.Join(dir, notesFile), measured)); err != nil {
		t.Fatal(err)
	}
	return spool
}

// checkMigrated is for a [spoolWithLogbook].
func checkMigrated(t *testing.T, spool Spool) {
	t.Helper()
	dir := spool.journalDir("md")
	trials, err := (&Journal{dir: dir}).Trials()
	if err != nil || len(trials) != 2 {
		t.Fatalf("the journal has %d trials: %v", len(trials), err)
	}
	for i, id := range []string{"1-a", "2-b"} {
		if got, err := trials[i].olderResult(); err != nil || got.GetId() != id || got.GetCost() != float64(i+1) || got.GetWallSeconds() != float64(60*(i+1)) {
			t.Errorf("trial %s is %v: %v", id, got, err)
		}
	}
	var words []string
	if err := readJSON(filepath.Join(dir, commandFile), &words); err != nil || !slices.Equal(words, []string{"sh", "md.sh"}) {
		t.Errorf("the measured command is %q: %v", words, err)
	}
	if _, err := os.Stat(filepath.Join(dir, logbookFile)); err == nil || !spool.isStamped() {
		t.Errorf("the logbook is gone: %t; stamped: %t", err != nil, spool.isStamped())
	}
}

func TestConcurrentCommandsMigrateASpool(t *testing.T) {
	spool := spoolWithLogbook(t)
	var commands sync.WaitGroup
	for range 8 {
		commands.Go(func() {
			if err := spool.Migrate(); err != nil {
				t.Error(err)
			}
		})
	}
	commands.Wait()
	checkMigrated(t, spool)
}

// A folder in the place of a file ends the migration just before it would write that file.
func TestAnInterruptedMigrationResumes(t *testing.T) {
	for _, file := range []string{commandFile, "1-a/" + notesFile, "2-b/" + notesFile, "../../" + formatFile} {
		spool := spoolWithLogbook(t)
		obstacle := filepath.Join(spool.journalDir("md"), file)
		if err := os.MkdirAll(obstacle, 0o700); err != nil {
			t.Fatal(err)
		}
		if spool.Migrate() == nil {
			t.Errorf("the migration has not written %s", file)
		}
		if err := errors.Join(os.Remove(obstacle), spool.Migrate()); err != nil {
			t.Fatal(err)
		}
		checkMigrated(t, spool)
	}
}

func TestTheMigrationLeavesARunningSearchForLater(t *testing.T) {
	spool := spoolWithLogbook(t)
	journal, err := spool.OpenJournal("md")
	if err != nil {
		t.Fatal(err)
	}
	err = spool.Migrate()
	if trials, _ := journal.Trials(); err != nil || len(trials) > 0 || spool.isStamped() {
		t.Errorf("beside a search, %d trials were added; stamped: %t; error: %v", len(trials), spool.isStamped(), err)
	}
	if err := errors.Join(journal.Close(), spool.Migrate()); err != nil {
		t.Fatal(err)
	}
	checkMigrated(t, spool)
}

func TestADamagedLogbookHoldsUpOnlyItsOwnSearch(t *testing.T) {
	spool := spoolWithLogbook(t)
	damaged := filepath.Join(spool.dir, searchesDir, "0", logbookFile)
	if err := errors.Join(os.Mkdir(filepath.Dir(damaged), 0o700), os.WriteFile(damaged, []byte("{"), 0o600)); err != nil {
		t.Fatal(err)
	}
	if err := spool.Migrate(); err == nil || !strings.Contains(err.Error(), damaged) || spool.isStamped() {
		t.Errorf("got %v; stamped: %t", err, spool.isStamped())
	}
	if trials, err := (&Journal{dir: spool.journalDir("md")}).Trials(); len(trials) != 2 {
		t.Errorf("the other search has %d trials: %v", len(trials), err)
	}
}

func TestTheMigrationCreatesNoSpoolAndKeepsALaterStamp(t *testing.T) {
	spool := NewSpool(t.TempDir(), "https://site.example")
	if err := spool.Migrate(); err != nil || spool.isStamped() {
		t.Errorf("got %v; stamped: %t", err, spool.isStamped())
	}
	stamp, format := filepath.Join(spool.dir, formatFile), 0
	err := errors.Join(os.MkdirAll(spool.dir, 0o700), writeJSON(stamp, spoolFormat+1), spool.Migrate(), readJSON(stamp, &format))
	if err != nil || format != spoolFormat+1 {
		t.Errorf("the format is %d: %v", format, err)
	}
}
