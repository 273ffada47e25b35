package importer

import (
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/modeltest"
	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/store/ingest/naming"
	"github.com/karasu-project/karasu/store/private"
)

// namingHome is an importer with automatic names and an empty store.
type namingHome struct {
	*testing.T
	im *Importer
	// id identifies the import of the next requests.
	id string
}

func newNamingHome(t *testing.T) namingHome {
	t.Helper()
	h := namingHome{T: t}
	db, err := private.Open(t.TempDir(), private.Options{})
	h.must(err)
	t.Cleanup(func() { h.must(db.Close()) })
	var cfg config.Config
	cfg.Naming.Automatic = true
	h.im, err = New(config.Home{}, cfg, catalog.Builtin(), db, slog.New(slog.DiscardHandler))
	h.must(err)
	return h
}

func (h namingHome) must(err error) {
	h.Helper()
	if err != nil {
		h.Fatal(err)
	}
}

func (h namingHome) request(continued bool, logs ...model.Execution) {
	h.Helper()
	_, err := h.im.ImportBatch(h.Context(), logs, naming.Hints{MachineType: "exec-4c-16g"}, Batch{ImportID: h.id, Continued: continued})
	h.must(err)
}

func (h namingHome) jobsByQueue(logs []model.Execution) map[string]string {
	h.Helper()
	jobs := map[string]string{}
	for _, e := range logs {
		run, err := h.im.private.GetRun(h.Context(), model.OriginID(e.Origin))
		h.must(err)
		jobs[e.Queue] = run.Workload.Job
	}
	return jobs
}

// logsOfOneName returns a log for each of three environments. The last has the most task time.
func logsOfOneName() []model.Execution {
	queues := []string{"dev", "staging", "prod"}
	logs := modeltest.Executions(len(queues), "stock", 1)
	for i, queue := range queues {
		logs[i].Name, logs[i].Queue, logs[i].Tasks.Seconds = "stock", queue, []float64{10, 100, 1000}[i]
	}
	return logs
}

func TestOneImportGivesTheSameNamesWhateverHappensBetweenItsRequests(t *testing.T) {
	other := modeltest.Executions(1, "other", 2)[0]
	other.Name, other.Origin = "other", "spark/other"
	interruptions := map[string]func(namingHome){
		"nothing": func(namingHome) {},
		"a naming pass": func(h namingHome) {
			_, err := h.im.rename(h.Context(), true)
			h.must(err)
		},
		"another import": func(h namingHome) {
			h.id = "other"
			h.request(false, other)
		},
		"an import without an identity": func(h namingHome) {
			h.id = ""
			h.request(false, other)
		},
		"a deletion": func(h namingHome) {
			h.request(true, other)
			_, _, err := h.im.private.DeleteRuns(h.Context(), []string{model.OriginID(other.Origin)})
			h.must(err)
		},
	}
	want := map[string]string{"dev": "stock@dev", "staging": "stock@staging", "prod": "stock"}
	for name, interrupt := range interruptions {
		for seed := range uint64(4) {
			t.Run(fmt.Sprintf("%s/order %d", name, seed), func(t *testing.T) {
				h, logs := newNamingHome(t), logsOfOneName()
				h.id = "large"
				for i, next := range rand.New(rand.NewPCG(seed, 0)).Perm(len(logs)) {
					h.request(i > 0, logs[next])
					interrupt(h)
				}
				if got := h.jobsByQueue(logs); !maps.Equal(got, want) {
					t.Errorf("got %v, want %v", got, want)
				}
			})
		}
	}
}

func TestALaterImportKeepsTheNamesOfAnEarlierOne(t *testing.T) {
	h, logs := newNamingHome(t), logsOfOneName()
	h.request(false, logs[0])
	h.request(false, logs[1])
	h.request(true, logs[2])
	want := map[string]string{"dev": "stock", "staging": "stock@staging", "prod": "stock@prod"}
	if got := h.jobsByQueue(logs); !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestChangingJobsDuringAnImportKeepsTheirNames(t *testing.T) {
	h, logs := newNamingHome(t), logsOfOneName()[:2]
	h.request(false, logs[0])
	h.must(h.im.ChangeJobs(func() error { return nil }))
	h.request(true, logs[1])
	want := map[string]string{"dev": "stock", "staging": "stock@staging"}
	if got := h.jobsByQueue(logs); !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
