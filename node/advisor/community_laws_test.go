package advisor_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/core/crypto"
	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/advisor"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

// The tests in this file are laws about peers' records, checked on generated communities.

// withoutSeconds returns the world with peers that publish only relative runtimes.
func (w world) withoutSeconds() world {
	w.peers, w.others = slices.Clone(w.peers), nil
	for i := range w.peers {
		w.peers[i].absolute = false
	}
	return w
}

// A target that can be checked is exempt, because meeting it comes first.
func TestMoreInputNeverGetsLess(t *testing.T) {
	eachWorld(t, *worlds/2, []history{noRuns}, func(t *testing.T, w world) {
		if w.question.GetTargetSeconds() > 0 {
			w = w.withoutSeconds()
		}
		f, s, random := w.open(t), w.ask(), w.random()
		var vcpus, memory []float64
		for s.Workload.InputBytes = 1e9; s.Workload.InputBytes < 2e13; s.Workload.InputBytes *= 1.2 + 2*random.Float64() {
			_, v, m := f.firstAnswer(t, s)
			vcpus, memory = append(vcpus, v), append(memory, m)
		}
		if !slices.IsSorted(vcpus) || !slices.IsSorted(memory) {
			t.Errorf("growing inputs get %v vCPUs and %v GiB", vcpus, memory)
		}
		if memory[len(memory)-1] < 4*memory[0] {
			t.Errorf("the input has almost no effect: %v GiB", memory)
		}
	})
}

// grown returns a community in which each of some organisations has run one job of the world's program.
func (w world) grown(organisations int) *community {
	c := &community{random: w.random(), absolute: w.seed%2 == 0}
	for i := range organisations {
		c.publish(fmt.Sprint("org", i), w.program.sweep(c.random, w.workload, 6))
	}
	return c
}

// The jobs of one organisation can be as wrong as they like. Forty of them count no more than one.
func TestAnOrganisationHasOneVote(t *testing.T) {
	eachWorld(t, *worlds/2, []history{noRuns}, func(t *testing.T, w world) {
		c := w.grown(6)
		wrong, machineType := randomProgram(c.random), []string{"g5.xlarge", "c4.large", "m5.xlarge"}[c.random.IntN(3)]
		var runs []model.Run
		for _, nodes := range []int{2, 4, 8, 16} {
			r := wrong.run(c.random, w.workload, model.Configuration{MachineType: machineType, ScaleOut: nodes})
			r.RuntimeSeconds /= 60
			runs = append(runs, r)
		}
		var answers []*karasuv1.Prediction
		for job := range 40 {
			for i := range runs {
				runs[i].Workload.Job = fmt.Sprint("copy", job)
			}
			if c.publish("careless", runs); job == 0 || job == 39 {
				answers = append(answers, firstOf(c.open(t).recommend(t, w.ask())))
			}
		}
		cost := func(p *karasuv1.Prediction) float64 { return math.Log(p.GetCostUsd()) }
		if math.Abs(cost(answers[0])-cost(answers[1])) > 0.1 {
			t.Errorf("one wrong job gives %v, and forty give %v", answers[0], answers[1])
		}
	})
}

// Jobs of other programs that scale well never hide that a job's own runs do not.
func TestOtherProgramsNeverOutweighContraryRuns(t *testing.T) {
	eachWorld(t, *worlds/3, []history{noRuns}, func(t *testing.T, w world) {
		c := &community{random: w.random()}
		for i := range 12 {
			theirs := w.workload
			theirs.Algorithm = fmt.Sprint("program", i)
			c.publish(fmt.Sprint("org", i), randomProgram(c.random).sweep(c.random, theirs, 12))
		}
		slowdown := func(f fixture) float64 {
			s := w.ask()
			s.TargetSeconds, s.MachineTypes, s.ScaleOuts = 0, nil, nil
			s.Configurations = []*karasuv1.Configuration{{MachineType: "m5.xlarge", ScaleOut: 4}, {MachineType: "m5.xlarge", ScaleOut: 24}, {MachineType: "m5.xlarge", ScaleOut: 32}}
			succeeded(f.Start(t.Context(), s))
			succeeded(f.Report(t.Context(), report("job", "m5.xlarge", 24, 1000, ok)))
			return succeeded(f.Report(t.Context(), report("job", "m5.xlarge", 32, 1000, ok))).GetNext().GetPrediction().GetRuntimeSeconds() / 1000
		}
		if joined, alone := slowdown(c.open(t)), slowdown(newFixture(t)); joined > 1.05*alone {
			t.Errorf("after two equally fast runs, 4 nodes are expected to be %.2f times as slow, and %.2f times alone", joined, alone)
		}
	})
}

// sealed returns a community's records with valid signatures, created at a time and valid for a day.
func (c *community) sealed(created time.Time) (out []*commons.Record) {
	for i, r := range c.records {
		key, _, err := crypto.GenerateEd25519Key(rand.NewChaCha8([32]byte{byte(i)}))
		out = append(out, succeeded(succeeded(commons.NewSigner(succeeded(key, err), nil)).Seal(&karasuv1.Record{
			Topic: r.Topic.String(), Kind: r.Kind, Key: r.Key, Revision: 1, Organisation: r.Organisation, Body: r.Body,
			Created: created.Unix(), NotAfter: created.Add(24 * time.Hour).Unix(),
		})))
	}
	return out
}

// sharedStore is a real commons with a clock that a test can move.
type sharedStore struct {
	*commons.DB
	days atomic.Int64
}

func (s *sharedStore) now() time.Time { return afterHistory.AddDate(0, 0, int(s.days.Load())) }

func openSharedStore(t *testing.T) *sharedStore {
	t.Helper()
	s := &sharedStore{}
	s.DB = succeeded(commons.OpenDB(t.TempDir(), commons.Options{Now: s.now}))
	t.Cleanup(func() { _ = s.Close() })
	return s
}

func (s *sharedStore) advisor(t *testing.T) fixture {
	t.Helper()
	f := newFixture(t, func(o *advisor.Options) { o.Commons, o.FitInBackground = s.DB, true })
	t.Cleanup(f.Close)
	return f
}

func TestAnAnswerDependsOnlyOnTheStoredRecords(t *testing.T) {
	eachWorld(t, 3, []history{noRuns}, func(t *testing.T, w world) {
		records, gradual, atOnce := w.grown(40).sealed(afterHistory), openSharedStore(t), openSharedStore(t)
		f := gradual.advisor(t)
		alone, stored := f.recommend(t, w.ask()), 0
		for batch := range slices.Chunk(shuffled(w.random(), records), 15) {
			succeeded(gradual.PutAll(t.Context(), batch, false))
			if stored += len(batch); int(f.recommend(t, w.ask()).GetSources().GetJobs()) != stored {
				t.Errorf("an answer after %d records has the sources %v", stored, f.recommend(t, w.ask()).GetSources())
			}
		}
		succeeded(atOnce.PutAll(t.Context(), records, false))
		want := f.recommend(t, w.ask())
		for name, other := range map[string]fixture{"in another order": atOnce.advisor(t), "after a restart": gradual.advisor(t)} {
			if got := other.recommend(t, w.ask()); !equalAnswers(got, want) {
				t.Errorf("%s: %v, want %v", name, got, want)
			}
		}
		gradual.days.Add(2)
		if expired := f.recommend(t, w.ask()); !equalAnswers(expired, alone) {
			t.Errorf("after all records have expired: %v, want %v", expired, alone)
		}
	})
}

func equalAnswers(a, b *karasuv1.RecommendResponse) bool {
	a, b = proto.CloneOf(a), proto.CloneOf(b)
	a.Next.Milliseconds, b.Next.Milliseconds = 0, 0
	return proto.Equal(a, b)
}
