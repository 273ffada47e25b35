package advisor_test

import (
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/advisor"
	"github.com/karasu-project/karasu/optimizer/search"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

var recordDir = flag.String("record", "", "write the answers for 400 generated jobs into this folder, to compare two commits")

// transcript collects answers as indented JSON, without timings.
type transcript struct{ bytes.Buffer }

func (r *transcript) add(command string, answer proto.Message, err error) {
	_, _ = fmt.Fprintf(r, "\n== %s\n", command)
	if err != nil {
		_, _ = fmt.Fprintln(r, "error:", err)
		return
	}
	if s, ok := answer.(*karasuv1.SearchState); ok {
		s.GetNext().Milliseconds = 0
	}
	if s, ok := answer.(*karasuv1.Suggestion); ok {
		s.Milliseconds = 0
	}
	if err := json.Indent(&r.Buffer, succeeded(protojson.Marshal(answer)), "", " "); err != nil {
		panic(err)
	}
}

// variations change a question in the ways that take other paths through the advisor.
var variations = []func(*karasuv1.SearchSettings){
	func(s *karasuv1.SearchSettings) { s.Solo = true },
	func(s *karasuv1.SearchSettings) { s.Objective = "cost,runtime" },
	func(s *karasuv1.SearchSettings) { s.Objective = "energy" },
	func(s *karasuv1.SearchSettings) { s.BudgetUsd = 0.6 },
	func(s *karasuv1.SearchSettings) { s.TargetSeconds, s.Confidence = 900, 0.95 },
	func(s *karasuv1.SearchSettings) { s.TargetSeconds = 20 },
	func(s *karasuv1.SearchSettings) { s.MachineTypes = []string{"c5.xlarge", "r5.xlarge"} },
	func(s *karasuv1.SearchSettings) { s.Workload.InputBytes = 900e9 },
	func(s *karasuv1.SearchSettings) { s.Objective = "runtime" },
}

// transcribe asks predict, recommend and search about a world's job, and runs two trials.
func (w world) transcribe(t *testing.T, f fixture, method string) string {
	t.Helper()
	var r transcript
	ctx, job, random := t.Context(), w.workload.Job, rand.New(rand.NewPCG(w.seed, 1))
	question := w.ask()
	question.Method = method
	varied := proto.CloneOf(question)
	variations[random.IntN(len(variations))](varied)

	target := &karasuv1.PredictionTarget{Job: job}
	prediction, err := f.Predict(ctx, &karasuv1.PredictRequest{Target: target, Nodes: 10})
	r.add("predict", prediction, err)
	sweep, err := f.Sweep(ctx, &karasuv1.SweepRequest{Target: target, Nodes: []uint32{4, 20}, DeadlineSeconds: question.GetTargetSeconds()})
	r.add("predict sweep", sweep, err)
	answer, err := f.Recommend(ctx, question, nil)
	r.add("recommend", answer, err)
	answer, err = f.Recommend(ctx, varied, nil)
	r.add("recommend, varied", answer, err)
	answer, err = f.Recommend(ctx, question, &karasuv1.Configuration{MachineType: "m5.xlarge", ScaleOut: 10})
	r.add("recommend --baseline", answer, err)

	if random.IntN(3) == 0 {
		question = varied
	}
	state, err := f.Start(ctx, question)
	r.add("search start", state, err)
	for range 2 {
		next := state.GetNext().GetPrediction()
		if next == nil {
			return r.String()
		}
		run := model.Run{Outcome: model.OK, RuntimeSeconds: 1.1 * next.GetRuntimeSeconds()}
		if w.history != loggedRuns {
			run = w.program.run(random, w.workload, succeeded(wire.ToConfiguration(next.GetConfiguration())))
		}
		state, err = f.Report(ctx, &karasuv1.ReportRunRequest{Job: job, Configuration: next.GetConfiguration(), RuntimeSeconds: run.RuntimeSeconds, Outcome: wire.FromRun(run).GetOutcome()})
		r.add("search report", state, err)
	}
	for range 2 {
		claimed, err := f.Next(ctx, job, true)
		r.add("search next --claim", claimed, err)
	}
	return r.String()
}

type renamedMethod struct{ *search.Evidence }

func (renamedMethod) Name() string { return "renamed" }

func TestAMethodsNameChangesNoAnswer(t *testing.T) {
	eachWorld(t, 20, allHistories, func(t *testing.T, w world) {
		want := w.transcribe(t, w.open(t), advisor.DefaultMethod)
		f := w.open(t, func(o *advisor.Options) { o.Methods = []search.Method{renamedMethod{search.NewEvidence()}} })
		got := strings.ReplaceAll(w.transcribe(t, f, "renamed"), `"method": "renamed"`, `"method": "evidence"`)
		if got != want {
			t.Errorf("-default +renamed:\n%s", cmp.Diff(want, got))
		}
	})
}

// With -record, this also writes the answers, so that diff -r shows what a change did to them.
func TestAnswersAreReproducible(t *testing.T) {
	n := len(allHistories)
	if *recordDir != "" {
		n = 400
	}
	eachWorld(t, n, allHistories, func(t *testing.T, w world) {
		method := search.Names()[0]
		if w.seed%4 == 3 {
			method = search.Names()[int(w.seed/4)%len(search.Names())]
		}
		answers := w.transcribe(t, w.open(t), method)
		if *recordDir != "" {
			if err := os.WriteFile(filepath.Join(*recordDir, w.String()+".txt"), []byte(answers), 0o600); err != nil {
				t.Fatal(err)
			}
		} else if again := w.transcribe(t, w.open(t), method); again != answers {
			t.Errorf("a second node answers differently:\n%s", cmp.Diff(answers, again))
		}
	})
}
