package importer

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"github.com/karasu-project/karasu/model/modeltest"
	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/store/ingest/naming"
	"github.com/karasu-project/karasu/store/private"
)

func TestStartRenamesOnlyAfterAChange(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	db, err := private.Open(t.TempDir(), private.Options{})
	must(err)
	t.Cleanup(func() { must(db.Close()) })
	var cfg config.Config
	file := filepath.Join(t.TempDir(), "catalog.csv")
	start := func() *Importer {
		machines, err := catalog.Reloading(func(watch func(string)) (*catalog.Catalog, error) {
			watch(file)
			return catalog.Builtin(), nil
		}, must)
		must(err)
		im, err := New(config.Home{}, cfg, machines, db, slog.New(slog.DiscardHandler))
		must(err)
		return im
	}
	renamesOnce := func(after string) {
		t.Helper()
		for _, want := range []int{2, 0} {
			if got, err := start().rename(t.Context(), false); err != nil || got.Executions != want {
				t.Errorf("after %s: read %d executions, want %d; error %v", after, got.Executions, want, err)
			}
		}
	}
	_, err = start().ImportExecutions(t.Context(), modeltest.Executions(2, "orders", 1), naming.Hints{})
	must(err)
	renamesOnce("an upgrade")
	cfg.Naming.Automatic = true
	renamesOnce("enabling automatic names")
	cfg.Workloads = []naming.Rule{{Name: "orders", Job: "orders", Algorithm: "sql"}}
	renamesOnce("adding a rule")
	must(os.WriteFile(file, []byte("edited"), 0o600))
	renamesOnce("editing the catalog")
	cancelled, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := start().rename(cancelled, true); err == nil {
		t.Fatal("the pass was not interrupted")
	}
	renamesOnce("an interrupted pass")
}
