package short

import (
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/karasu-project/karasu/model"
)

// finishedTrial has the output of a job that printed a line every so many seconds, for 100 seconds.
func finishedTrial(t *testing.T, size int, seconds float64, line func(step int) string) *Trial {
	t.Helper()
	trial := &Trial{Output: t.TempDir(), Seconds: 100, Size: size}
	var log, sizes []byte
	for step := 1; float64(step)*seconds < trial.Seconds; step++ {
		log = append(log, line(step)...)
		sizes = fmt.Appendf(sizes, "%f %d ./log\x00", float64(step)*seconds, len(log))
	}
	must(t, os.Mkdir(filepath.Join(trial.Output, notesDir), 0o700))
	for name, text := range map[string][]byte{"log": log, notesDir + "/" + sizesFile: sizes, notesDir + "/" + cutFile: nil} {
		must(t, os.WriteFile(filepath.Join(trial.Output, name), text, 0o600))
	}
	must(t, os.Chtimes(filepath.Join(trial.Output, notesDir, cutFile), time.Time{}, time.Unix(100, 0)))
	return trial
}

// runtimesOf measures trials in their order, and returns the doubt about the last.
func runtimesOf(t *testing.T, s *Study, trials ...*Trial) (seconds []float64, doubt model.DoubtReason) {
	t.Helper()
	var speeds []SizedSpeed
	for _, trial := range trials {
		must(t, s.measure(trial, speeds))
		doubt, _ = s.Compare(SizedSpeed{*trial.Speed, trial.Size}, speeds)
		speeds = append(speeds, SizedSpeed{*trial.Speed, trial.Size})
		seconds = append(seconds, s.RuntimeSeconds(*trial.Speed))
	}
	return seconds, doubt
}

func epochsOf(total int) func(int) string {
	return func(step int) string { return fmt.Sprintf("Epoch %d: batch %d/%d\n", step/total, step%total, total) }
}

// However a job counts, its runtime on each size is that of the same work.
func TestRuntimesAreForTheSameWork(t *testing.T) {
	random := rand.New(rand.NewPCG(5, 6))
	for i := range 40 {
		own, total, serial := 1<<random.IntN(3), 40<<random.IntN(8), 0.3*random.Float64()
		perDevice, showsTotal := i%2 == 0, i%4 < 2
		s := &Study{Plan: Plan{OwnSize: own, Work: float64(random.IntN(2) * 3 * total), StepGrows: perDevice && (!showsTotal || i%8 == 0)}}
		s.Script.GPUs = random.IntN(2) * own
		var trials []*Trial
		var want []float64
		for _, doublings := range random.Perm(3) {
			size, stepWork, line := 1<<doublings, 1.0, plainLine
			if perDevice {
				stepWork = float64(size) / float64(own)
			}
			if showsTotal {
				line = epochsOf(int(float64(total) / stepWork))
			}
			ownStep := serial + 1/float64(size)
			trials, want = append(trials, finishedTrial(t, size, ownStep*stepWork, line)), append(want, ownStep)
		}
		got, doubt := runtimesOf(t, s, trials...)
		if doubt == model.DoubtOtherTotal && !s.ReadsLike(s.Plan) { // as when the user repeats the command
			s.Reread()
			got, doubt = runtimesOf(t, s, trials...)
		}
		steps := max(s.Work, s.Unit)
		if s.CountsPasses() {
			steps *= float64(total)
		}
		for k := range got {
			if math.Abs(got[k]/(steps*want[k])-1) > 0.001 || doubt != "" || s.HasGrowingSteps() != perDevice {
				t.Fatalf("case %d, %+v: got %g and %q, want %g steps of %g", i, s.Plan, got, doubt, steps, want)
			}
		}
	}
}

func TestAGivenPatternStillCountsSteps(t *testing.T) {
	s := &Study{Plan: Plan{Pattern: Pattern{Line: `(\d+)/(\d+)`}, Work: 500, OwnSize: 2}}
	got, _ := runtimesOf(t, s, finishedTrial(t, 1, 2, epochsOf(800)), finishedTrial(t, 2, 2, epochsOf(400)))
	if got[0] != 1000 || got[1] != 1000 {
		t.Errorf("got %g", got)
	}
}

func TestMiscountedWorkIsDoubted(t *testing.T) {
	everyRank := func(step int) string { return strings.Repeat(plainLine(step), 8) }
	for want, c := range map[model.DoubtReason]struct {
		plan           Plan
		onOne, onEight func(int) string
	}{
		model.DoubtCountedRanks:   {Plan{Pattern: Pattern{Line: "step"}}, plainLine, everyRank},
		model.DoubtStepsDoNotGrow: {Plan{StepGrows: true}, plainLine, plainLine},
		model.DoubtOtherStages:    {Plan{}, epochsOf(800), epochsOf(300)},
		"":                        {Plan{}, plainLine, everyRank},
	} {
		if _, got := runtimesOf(t, &Study{Plan: c.plan}, finishedTrial(t, 1, 1.36, c.onOne), finishedTrial(t, 8, 1, c.onEight)); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

// Equal times per step fit both a job that scales perfectly and one that ignores its size.
func TestTheFlagAloneDoesNotProveASpeedUp(t *testing.T) {
	s := &Study{Plan: Plan{StepGrows: true, SeemsFixed: true}}
	if _, got := runtimesOf(t, s, finishedTrial(t, 1, 1, plainLine), finishedTrial(t, 2, 1, plainLine)); got != model.DoubtFixedWorkers || s.UsesAllGPUs() {
		t.Errorf("got %q, and %t for the use of all GPUs", got, s.UsesAllGPUs())
	}
}

func TestAllSizesMustShowTheSameCounter(t *testing.T) {
	s := new(Study)
	must(t, s.measure(finishedTrial(t, 1, 1, plainLine), nil))
	if err := s.measure(finishedTrial(t, 2, 1, epochsOf(500)), nil); err == nil || !strings.Contains(err.Error(), `other sizes, "step n"`) {
		t.Errorf("got %v", err)
	}
	if err := s.measure(finishedTrial(t, 2, 19, plainLine), nil); !errors.Is(err, ErrTooFewReadings) {
		t.Errorf("got %v for a slow size", err)
	}
}

func TestPatternsReadAnyLineEnd(t *testing.T) {
	gromacs, _ := BuiltinPattern("gromacs")
	for pattern, format := range map[Pattern]string{gromacs: "  Step  Time\n  %d  0.5\n", {Line: `^step (\d+)$`}: "step %d\n", {Line: `(?i)DONE\n`}: "%d done\n"} {
		for _, end := range []string{"\n", "\r\n", "  \n", " \t\r\n"} {
			trial := finishedTrial(t, 1, 2, func(step int) string { return strings.ReplaceAll(fmt.Sprintf(format, step), "\n", end) })
			if speed, err := trial.measure(Plan{Pattern: pattern}, ""); err != nil || speed.SecondsPerStep() != 2 {
				t.Errorf("%q with %q: got %v", pattern.Line, end, err)
			}
		}
	}
}
