package conflict

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/store/ingest"
	"github.com/karasu-project/karasu/store/ingest/runtable"
)

// randomTable has a column of states, and rows with or without start times and application IDs.
func randomTable(random *rand.Rand, column string) string {
	states := []string{"ok", "ok", "failed", "timeout", "cancelled"}
	text := "nodes,runtime_s,start,execution_origin," + column + "\n2,1,,,ok\n"
	for i := range 1 + random.IntN(8) {
		start := []string{"", "2026-03-04", "2026-03-04T10:00:00Z"}[random.IntN(3)]
		origin := []string{"", fmt.Sprint("spark/app-", i)}[random.IntN(2)]
		text += fmt.Sprintf("%d,%d,%s,%s,%s\n", 1+random.IntN(2), 100+i, start, origin, states[random.IntN(len(states))])
	}
	return text
}

func readTable(t *testing.T, text string, o runtable.Options) (rows []model.Run, doubts []runtable.Doubt) {
	t.Helper()
	o.Defaults = map[string]string{"infrastructure": "aws", "framework": "mpi", "algorithm": "md", "job": "study", "machine_type": "m5.xlarge"}
	o.OnDoubt = func(d runtable.Doubt) { doubts = append(doubts, d) }
	report, err := ingest.Collect(t.Context(), runtable.New(strings.NewReader(text), o))
	if err != nil || report.Bad > 0 {
		t.Fatalf("%v, %v in\n%s", err, report, text)
	}
	return report.Runs, doubts
}

// Whether an earlier import used a column of states or not, the same command neither stores another
// run nor may replace one.
func TestRepeatingAnImportChangesNoRun(t *testing.T) {
	for seed := range uint64(200) {
		random := rand.New(rand.NewPCG(seed, 0))
		column := []string{"verdict", "trial_status"}[random.IntN(2)]
		text := randomTable(random, column)
		earlier := []runtable.Options{{Ignore: []string{column}}, {Map: map[string]string{column: "outcome"}}}[random.IntN(2)]
		stored, _ := readTable(t, text, earlier)
		rows, doubts := readTable(t, text, runtable.Options{})
		found, err := Find(each(rows), each(stored), doubts, nil, time.UTC)
		if err != nil {
			t.Fatal(err)
		}
		known := slices.Clone(stored)
		for _, c := range found.Conflicts {
			if c.Evidence != SameRow || c.Replaceable() {
				t.Errorf("seed %d: evidence %d, replaceable %t for\n%s", seed, c.Evidence, c.Replaceable(), text)
			}
			known = append(known, c.Rows...)
		}
		for _, d := range found.Undecided {
			known = append(known, d.Run)
		}
		for _, row := range rows {
			if !slices.ContainsFunc(known, func(r model.Run) bool { return r.ID() == row.ID() }) {
				t.Errorf("seed %d: the row of %g s would be stored from\n%s", seed, row.RuntimeSeconds, text)
			}
		}
	}
}
