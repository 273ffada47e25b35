package private

import (
	"testing"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

func namedWithInput(e model.Execution, h Hints) *model.Run {
	return namedAs(func(r *model.Run) { r.Workload.InputBytes = e.InputBytes })(e, h)
}

func putInput(t *testing.T, db *DB, bytes float64, events int64) Put {
	t.Helper()
	e := testExecution(1)
	e.InputBytes, e.Quality.Events = bytes, events
	put, err := db.PutExecution(t.Context(), e, Hints{}, namedWithInput)
	must(t, err)
	return put
}

// asEarlierImporter makes the stored execution one that the previous importer read.
func asEarlierImporter(t *testing.T, db *DB) {
	t.Helper()
	must(t, eachOrigin(t.Context(), []string{testExecution(1).Origin}, func(id []byte, p *packer) error {
		return db.update(func(txn *indexTxn) error {
			head, err := getHead(txn.Txn, p, id)
			must(t, err)
			head.Importer--
			return setHead(txn.Txn, p, id, head)
		})
	}))
}

func emptyDB(t *testing.T) *DB {
	t.Helper()
	db, err := Open(t.TempDir(), Options{})
	must(t, err)
	t.Cleanup(func() { must(t, db.Close()) })
	return db
}

func TestAnotherResultIsReported(t *testing.T) {
	for name, c := range map[string]struct {
		earlierImporter    bool
		events             int64
		reported, replaced bool
	}{
		"a newer importer":         {true, 10, true, true},
		"a more complete log":      {false, 11, true, true},
		"an equally complete log":  {false, 10, true, false},
		"a partial copy":           {false, 9, false, false},
		"a partial copy, upgraded": {true, 9, false, false},
	} {
		t.Run(name, func(t *testing.T) {
			db := emptyDB(t)
			first := putInput(t, db, 3e3, 10)
			if c.earlierImporter {
				asEarlierImporter(t, db)
			}
			put := putInput(t, db, 2e6, c.events)
			if (put.Correction != nil) != c.reported || put.Correction.GetReplaced() != c.replaced {
				t.Fatalf("correction: %v", put.Correction)
			}
			if c.reported && (put.Correction.GetStored().GetInputBytes() != 3e3 || put.Correction.GetImported().GetInputBytes() != 2e6) {
				t.Errorf("correction: %v", put.Correction)
			}
			stored, err := db.GetRun(t.Context(), first.Run.ID())
			must(t, err)
			if (stored.Workload.InputBytes == 2e6) != c.replaced {
				t.Errorf("the run has an input of %g", stored.Workload.InputBytes)
			}
		})
	}
}

func TestACorrectionReachesTheSearch(t *testing.T) {
	db := emptyDB(t)
	run := *putInput(t, db, 3e3, 10).Run
	must(t, db.PutSearch(t.Context(), &karasuv1.Search{
		Settings: &karasuv1.SearchSettings{Workload: wire.FromWorkload(run.Workload)},
		Runs:     []*karasuv1.Run{wire.FromRun(run)}, ImportedRuns: []string{run.ID()},
	}, nil))
	putInput(t, db, 2e6, 11)
	search, err := db.GetSearch(t.Context(), "orders")
	must(t, err)
	if runs := search.GetRuns(); len(runs) != 1 || runs[0].GetWorkload().GetInputBytes() != 2e6 {
		t.Errorf("the search has %v", runs)
	}
}

// A watcher or a scheduled import may read old logs again long after the upgrade's first start.
func TestANewerImporterPublishesNoMore(t *testing.T) {
	for name, c := range map[string]struct {
		before          float64
		earlierImporter bool
		events          int64
		held            []string
	}{
		"the input becomes known": {0, true, 10, []string{"orders"}},
		"the input is corrected":  {3e3, true, 10, nil},
		"the log has grown":       {0, false, 11, nil},
	} {
		t.Run(name, func(t *testing.T) {
			db := emptyDB(t)
			putInput(t, db, c.before, 10)
			if c.earlierImporter {
				asEarlierImporter(t, db)
			}
			if put := putInput(t, db, 2e6, c.events); put.Held != (c.held != nil) {
				t.Errorf("held: %t", put.Held)
			}
			expectPending(t, db, "after the import", c.held...)
		})
	}
}
