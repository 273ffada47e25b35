package private_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/store/ingest/runtable"
	"github.com/karasu-project/karasu/store/private"
)

// night is one dated run of the job md on whole nodes.
type night struct{ day, nodes, seconds int }

func (n night) start() time.Time { return time.Date(2026, 3, 1+n.day, 10, 0, 0, 0, time.UTC) }

func asTable(nights ...night) string {
	var text strings.Builder
	for _, n := range nights {
		fmt.Fprintf(&text, "md,plain,%d,%d,%s\n", n.nodes, n.seconds, n.start().Format(time.RFC3339))
	}
	return "job,Partition,nodes,runtime_s,start\n" + text.String()
}

func asDump(nights ...night) string {
	var text strings.Builder
	for _, n := range nights {
		fmt.Fprintf(&text, "%d|md|plain|COMPLETED|%s|%d|%d|%d\n", 100+n.day, n.start().Format("2006-01-02T15:04:05"), n.seconds, n.nodes, 64*n.nodes)
	}
	return "JobID|JobName|Partition|State|Start|ElapsedRaw|NNodes|NCPUS\n" + text.String()
}

// counted lists the runs of md that count.
func (l *lab) counted() (nights []night) {
	for _, r := range l.runs("md") {
		if !r.Doubts.Has(model.DoubtReplaced) {
			nights = append(nights, night{int(r.Start.Sub(night{}.start()).Hours() / 24), r.Configuration.ScaleOut, int(r.RuntimeSeconds)})
		}
	}
	return nights
}

// Whichever sizes and runtimes are corrected, and in whatever order and groups, the corrected rows count and no others.
func TestTheSameCorrectionsGiveTheSameRunsInATableAndInADump(t *testing.T) {
	t.Parallel()
	l := newLab(t)
	for seed := *firstDumpSeed; seed < *firstDumpSeed+4**generatedDumps; seed++ {
		random := rand.New(rand.NewPCG(uint64(seed), 155))
		var right, wrong []night
		for day := range 1 + random.IntN(12) {
			n := night{day, 1 + random.IntN(4), 1000 + random.IntN(40)}
			right = append(right, n)
			switch random.IntN(4) {
			case 0:
				n.nodes += 1 + random.IntN(3)
			case 1:
				n.seconds += 1 + random.IntN(500)
			}
			wrong = append(wrong, n)
		}
		for _, c := range []struct {
			name    string
			write   func(...night) string
			correct func(string, runtable.Options) private.Imported
		}{{"table", asTable, l.load}, {"replaced table", asTable, l.correct}, {"replaced dump", asDump, l.correct}} {
			l.clear()
			for _, part := range divide(random, wrong, c.write) {
				l.load(part, labelled())
			}
			for _, part := range append(divide(random, right, c.write), c.write(right...)) {
				c.correct(part, labelled())
			}
			if got := l.counted(); !slices.Equal(got, right) || c.name != "table" && len(l.runs("md")) != len(right) {
				t.Fatalf("seed %d, %s: %v was corrected to %v, but %v count among %d runs", seed, c.name, wrong, right, got, len(l.runs("md")))
			}
		}
	}
}

func TestARowOfADumpIsTheRunThatWasRecordedForItsSlurmJob(t *testing.T) {
	t.Parallel()
	l, first, second := newLab(t), night{0, 2, 1000}, night{1, 2, 1010}
	recorded := func(job string, n night, wait time.Duration) model.Run {
		return model.Run{
			Workload: model.Workload{Infrastructure: "lab", Framework: "mpi", Algorithm: "gromacs", Job: job}, Origin: fmt.Sprint("karasu-run/", job, n.day),
			Configuration: model.Configuration{MachineType: "plain", ScaleOut: n.nodes}, RuntimeSeconds: float64(n.seconds), Outcome: model.OK,
			Start: n.start().Add(-wait), SlurmJobID: fmt.Sprint(100 + n.day), Doubts: model.DoubtsFor(model.DoubtOnlyMeasured),
		}
	}
	unrelated := recorded("other", second, 3*time.Hour)
	unrelated.RuntimeSeconds = 77
	l.add(recorded("held", first, 3*time.Hour), unrelated)
	if l.load(asDump(first, second), labelled()); !slices.Equal(l.counted(), []night{second}) || len(l.runs("held")[0].Doubts) != 1 {
		t.Errorf("the dump has added %v beside %v", l.counted(), l.runs("held"))
	}

	// A site's user learns nothing about the runs of another.
	request := l.requests(asDump(first), labelled(), private.MaxBatch)[1]
	request.JobPrefix = "md"
	if done := l.send([]private.Import{request}, false); done.Added != 1 {
		t.Errorf("the run of a job with another prefix has kept out the row: %+v", done)
	}
}
