package node_test

import (
	"testing"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/modeltest"
	"github.com/karasu-project/karasu/node"
	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/runs/importer"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/ingest/flink"
	"github.com/karasu-project/karasu/store/ingest/naming"
)

func importOne(t *testing.T, app *node.App, e model.Execution) *karasuv1.ImportedExecution {
	t.Helper()
	done, err := app.Importer().ImportExecutions(t.Context(), []model.Execution{e}, naming.Hints{MachineType: "exec-4c-16g"})
	if err != nil {
		t.Fatal(err)
	}
	return done[0]
}

func TestJobKeepsItsClassAcrossRestarts(t *testing.T) {
	dir := t.TempDir()
	home := config.Home{ConfigDir: dir, DataDir: dir, RuntimeDir: dir}
	if err := home.Init("acme", config.InitOptions{Local: true, Listen: []string{"/ip4/127.0.0.1/tcp/0"}}); err != nil {
		t.Fatal(err)
	}
	config, err := config.Load(home)
	if err != nil {
		t.Fatal(err)
	}
	classes := []string{model.ClassSQLJoin, model.ClassBatch}
	for i, e := range modeltest.Executions(len(classes), "orders", 1) {
		app, stop := startIn(t, home, config, node.Options{})
		e.Name, e.Class = "orders", classes[i]
		if got := importOne(t, app, e); !got.GetAutoNamed() || got.GetTopic() != model.TopicPrefix+"on-premises/spark/sql-join" {
			t.Errorf("run %d: %v", i, got)
		}
		stop()
	}
}

func TestFlinkRunsWithOneJobID(t *testing.T) {
	app := startNode(t, "acme", nil, node.Options{})
	e := modeltest.Executions(1, "orders", 1)[0]
	e.Framework, e.Origin = "flink", "flink/abc" // as earlier releases stored it
	importOne(t, app, e)
	for _, want := range []karasuv1.ImportResult{karasuv1.ImportResult_IMPORT_RESULT_UNCHANGED, karasuv1.ImportResult_IMPORT_RESULT_IMPORTED} {
		e.Origin = flink.Origin("abc", e.Start)
		if got := importOne(t, app, e).GetResult(); got != want {
			t.Errorf("%s: got %v, want %v", e.Origin, got, want)
		}
		e.Start, e.End = e.Start.Add(time.Hour), e.End.Add(time.Hour)
	}
}

func TestNamesDoNotDependOnTheOrderOfOneImport(t *testing.T) {
	for continued, want := range map[bool][2]string{true: {"stock@dev", "stock"}, false: {"stock", "stock@prod"}} {
		app := startNode(t, "acme", func(_ *config.Home, c *config.Config) { c.Naming.Automatic = true }, node.Options{})
		var got [2]string
		for i, e := range modeltest.Executions(2, "stock", 1) {
			e.Name, e.Queue, e.Tasks.Seconds = "stock", []string{"dev", "prod"}[i], []float64{10, 1000}[i]
			done, err := app.Importer().ImportBatch(t.Context(), []model.Execution{e}, naming.Hints{MachineType: "exec-4c-16g"}, importer.Batch{Continued: continued && i > 0})
			if err != nil {
				t.Fatal(err)
			}
			got[i] = done.GetExecutions()[0].GetJob()
			for _, m := range done.GetMoved() {
				got[0] = m.GetJob()
			}
		}
		if got != want {
			t.Errorf("continued %v: got %v, want %v", continued, got, want)
		}
	}
}
