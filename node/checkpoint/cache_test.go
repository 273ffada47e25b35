package checkpoint_test

import (
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/ingest/spark/sparktest"
)

// Stages of the clicks job.
const clicksShuffle, clicksCache, clicksCount = 5, 8, 11

// clicks is a real run of a job that caches its sessions, counts and writes them, and fails while ranking them.
// The sessions take 1.79 MB as Parquet.
func clicks(t *testing.T) model.Execution {
	t.Helper()
	log, err := os.ReadFile("testdata/clicks.log.gz")
	if err != nil {
		t.Fatal(err)
	}
	e, err := sparktest.Read(t, "clicks.log.gz", log)
	if err != nil {
		t.Fatal(err)
	}
	return *e
}

func saved(m *karasuv1.AdviseCheckpointResponse) float64 {
	return m.GetWorth().GetLostWithoutSeconds() - m.GetWorth().GetLostSeconds()
}

// edited returns a copy of a run under another ID, with a change to each stage.
func edited(e model.Execution, id string, change func(*model.Stage)) model.Execution {
	e.ApplicationID, e.Origin = id, "spark/"+id
	e.Graph = &model.StageGraph{Stages: slices.Clone(e.Graph.Stages)}
	for i := range e.Graph.Stages {
		change(&e.Graph.Stages[i])
	}
	return e
}

func TestACachedFrameIsACut(t *testing.T) {
	e := clicks(t)
	m := advise(t, over(t, e), app(e.ApplicationID), restart())
	if !slices.Equal(persisted(m), []uint32{clicksCache}) || math.Abs(m.GetWorth().GetDurableBytes()/1.79e6-1) > .1 {
		t.Fatalf("persists %v with %v", persisted(m), m.GetWorth())
	}
	if code := m.GetCode().GetSteps()[0].GetSnippet(); strings.Contains(code, "coalesce") {
		t.Errorf("%s does not keep the partitions of the job's own cache", code)
	}
	if how := m.GetCode().GetSteps()[0].GetHow(); !strings.Contains(how, "columns user, session, start, clicks, cents, country.") {
		t.Error(how)
	}
}

func TestAShuffleReplacesACacheThatCannotBePersisted(t *testing.T) {
	e := clicks(t)
	for name, change := range map[string]func(*model.Stage){
		"too-large":  func(s *model.Stage) { s.InputBytes *= 1e4 },
		"old-import": func(s *model.Stage) { s.CacheFillers = nil },
		"library": func(s *model.Stage) {
			if s.ID == clicksCache {
				s.Details = "org.apache.spark.ml.Pipeline.fit(Pipeline.scala:1)"
			}
		},
	} {
		m := advise(t, over(t, edited(e, name, change)), app(name), restart())
		if !slices.Equal(persisted(m), []uint32{clicksShuffle}) || !strings.Contains(m.GetCode().String(), "is shuffled by user") {
			t.Errorf("%s: persists %v: %v", name, persisted(m), m.GetCode().GetSteps())
		}
	}
}

func TestKnowingCachesNeverWorsensAdviceOrPersistsACount(t *testing.T) {
	original := clicks(t)
	for seed := range uint64(10) {
		r := rand.New(rand.NewPCG(seed, 1))
		known := edited(original, "known", func(s *model.Stage) {
			s.InputBytes *= math.Exp(2 * r.NormFloat64())
			s.ShuffleWriteBytes *= math.Exp(2 * r.NormFloat64())
		})
		a := over(t, known, edited(known, "unknown", func(s *model.Stage) { s.CacheFillers = nil }))
		goal := restart()
		goal.Cuts = 1 + r.Uint32N(3)
		with, without := advise(t, a, app("known"), goal), advise(t, a, app("unknown"), goal)
		if saved(with) < .9*saved(without) || slices.Contains(append(persisted(with), persisted(without)...), clicksCount) {
			t.Errorf("seed %d: %v saves %.0f s, and %v %.0f s", seed, persisted(with), saved(with), persisted(without), saved(without))
		}
	}
}
