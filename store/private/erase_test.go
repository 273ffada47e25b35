package private_test

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
	"github.com/karasu-project/karasu/store/wire"
)

func TestDeletedDataLeavesTheFilesAtTheNextStart(t *testing.T) {
	// Nothing in it repeats, so that a compressed table shows it too.
	const name = "zq7xkvw9rj"
	ctx, ran := t.Context(), run(name, 1)
	addRun := func(db *private.DB) error { add(t, db, 1, 0, ran); return nil }
	addTraining := func(db *private.DB) error { return db.PutElasticJobs(ctx, elasticJob(name, "1")) }
	for what, c := range map[string]struct{ store, delete func(*private.DB) error }{
		"job": {addRun, func(db *private.DB) error { return db.DeleteJob(ctx, name) }},
		"run": {addRun, func(db *private.DB) error { _, _, err := db.DeleteRuns(ctx, []string{ran.ID()}); return err }},
		"search": {
			func(db *private.DB) error {
				return db.PutSearch(ctx, &karasuv1.Search{Settings: &karasuv1.SearchSettings{Workload: wire.FromWorkload(ran.Workload)}}, nil)
			},
			func(db *private.DB) error { return db.DeleteSearch(ctx, name) },
		},
		"training job": {addTraining, func(db *private.DB) error { return db.DeleteElasticJob(ctx, name, time.Time{}) }},
	} {
		dir := t.TempDir()
		// isInFiles starts the database, takes a step, and stops it.
		isInFiles := func(step func(*private.DB) error) (found bool) {
			db := open(t, dir)
			if err := errors.Join(step(db), db.Close()); err != nil {
				t.Fatalf("%s: %v", what, err)
			}
			files, _ := filepath.Glob(filepath.Join(dir, "*"))
			for _, file := range files {
				content, _ := os.ReadFile(file)
				found = found || bytes.Contains(content, []byte(name))
			}
			return found
		}
		if !isInFiles(c.store) {
			t.Fatalf("the files do not show a stored %s", what)
		}
		isInFiles(c.delete)
		if isInFiles(func(*private.DB) error { return nil }) {
			t.Errorf("a deleted %s is still in the files", what)
		}
	}
}
