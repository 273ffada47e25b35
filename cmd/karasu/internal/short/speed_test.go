package short

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model"
)

// program is a simulated job that prints a line for each step, and is sampled once a second.
type program struct {
	startUp float64
	// secondsOf returns the time of a step, and line what is printed after it.
	secondsOf func(step int) float64
	line      func(step int) string
	// buffer is the number of bytes that are written at once, or 0. old is the log that the job continues.
	buffer int
	old    string
}

func steady(seconds float64) func(int) float64 { return func(int) float64 { return seconds } }

func plainLine(step int) string { return fmt.Sprintf("step %d\n", step) }

// speed returns what a trial of some seconds measures.
func (p program) speed(t *testing.T, pattern Pattern, seconds float64) (Speed, error) {
	t.Helper()
	text := []byte(p.old + "starting\n")
	samples := []sample{{0.1, int64(len(text))}}
	now, flushed := p.startUp, len(text)
	for step := 1; ; step++ {
		if now += p.secondsOf(step); now > seconds {
			break
		}
		if text = append(text, p.line(step)...); len(text)-flushed < p.buffer {
			continue
		}
		flushed = len(text) - (len(text)-flushed)%max(p.buffer, 1)
		if last := samples[len(samples)-1]; len(samples) > 1 && math.Floor(last.Seconds) == math.Floor(now) {
			samples = samples[:len(samples)-1]
		}
		samples = append(samples, sample{now, int64(flushed)})
	}
	m, err := pattern.compile()
	if err != nil {
		t.Fatal(err)
	}
	marks, err := m.marks(text[:flushed])
	readings := readingsOf(marks, samples)
	if err != nil || len(readings) == 0 {
		return Speed{}, fmt.Errorf("no progress: %w", err)
	}
	return estimate(readings, seconds, 1)
}

var stepPattern = Pattern{Line: `step (\d+)`}

func TestTheSpeedIgnoresStartUpBuffersAndOldLogs(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for i := range 60 {
		want, tunedAfter := 0.05*math.Pow(10, random.Float64()), random.IntN(100)
		p := program{startUp: 200 * random.Float64(), line: plainLine, buffer: 512 * random.IntN(2)}
		p.secondsOf = func(step int) float64 {
			if step < tunedAfter {
				return 2 * want
			}
			return want
		}
		if continues := random.IntN(2) == 0; continues {
			p.old = "step 90000\n"
			p.line = func(step int) string { return plainLine(90000 + step) }
		}
		for _, pattern := range []Pattern{stepPattern, {Line: "^step"}} {
			speed, err := p.speed(t, pattern, 900)
			if err != nil || math.Abs(speed.SecondsPerStep()/want-1) > 0.01 || drift(SizedSpeed{speed, 1}, nil) != "" {
				t.Fatalf("case %d with %q: got %+v and %v, want %g seconds per step", i, pattern.Line, speed, err, want)
			}
		}
	}
}

func TestProgressThatGivesNoSpeed(t *testing.T) {
	stalls := func(step int) float64 { return 1 + 1000*float64(step/400) }
	for want, p := range map[string]program{
		"only 2 of the 5 readings": {secondsOf: steady(170), line: plainLine},
		"counter went back to 0":   {secondsOf: steady(1), line: func(step int) string { return plainLine(step % 200) }},
		"progress stopped 8m21s":   {secondsOf: stalls, line: plainLine},
	} {
		if _, err := p.speed(t, stepPattern, 900); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestAStageWithinTheWarmUpIsSkipped(t *testing.T) {
	p := program{secondsOf: steady(1), line: func(step int) string {
		if step > 60 {
			step -= 60
		}
		return plainLine(step)
	}}
	if speed, err := p.speed(t, stepPattern, 900); err != nil || speed.SecondsPerStep() != 1 {
		t.Errorf("got %+v and %v, want one second per step", speed, err)
	}
}

func TestDriftIsFoundOnlyWhereStepsDiffer(t *testing.T) {
	for exponent, want := range map[float64]string{0: "", -0.15: "is 5.11, but 4.00 on the same steps", 0.6: "changed by +22%"} {
		var speeds []SizedSpeed
		got := ""
		for _, size := range []int{1, 2, 4} {
			p := program{line: plainLine, secondsOf: func(step int) float64 { return math.Pow(float64(step), exponent) / float64(size) }}
			speed, err := p.speed(t, stepPattern, 900)
			if err != nil {
				t.Fatal(err)
			}
			_, got = Compare(SizedSpeed{speed, size}, speeds, 0)
			speeds = append(speeds, SizedSpeed{speed, size})
		}
		if (got == "") != (want == "") || !strings.Contains(got, want) {
			t.Errorf("with the exponent %g: got %q, want %q", exponent, got, want)
		}
	}
}

func TestOnlyATimeLimitOrTheEndOfItsWorkMayEndATrial(t *testing.T) {
	ran := func(size int, seconds float64, wasCut bool) SizedSpeed {
		speed := Speed{WasCut: wasCut}
		for i := range 11 {
			at := seconds * float64(i) / 10
			speed.Readings = append(speed.Readings, Reading{at, at * float64(size)})
		}
		return SizedSpeed{speed, size}
	}
	for name, c := range map[string]struct {
		a, b SizedSpeed
		want model.DoubtReason
	}{
		"a time limit":    {ran(1, 500, false), ran(4, 510, false), ""},
		"all of its work": {ran(1, 900, true), ran(4, 300, false), ""},
		"a crash":         {ran(1, 900, true), ran(4, 250, false), model.DoubtEarlyEnd},
	} {
		forward, _ := Compare(c.a, []SizedSpeed{c.b}, 1200)
		backward, _ := Compare(c.b, []SizedSpeed{c.a}, 1200)
		if forward != c.want || backward != c.want {
			t.Errorf("%s: got %q and %q, want %q", name, forward, backward, c.want)
		}
	}
}

func TestBuiltinPatterns(t *testing.T) {
	for _, c := range []struct{ label, text, want string }{
		{"gromacs", "           Step           Time\n           1000        2.00000\n\n   Energies (kJ/mol)\n           Step           Time\n           2000        4.00000\n", "1000 2000"},
		{"GROMACS-2024.1", "step 200: timed with pme grid 32\n\rstep 300, will finish Mon\rimb F  1% step 400, remaining wall clock time: 3 s\rstep 5", "300 400"},
		{"gromacs", "\rstep 3500 performance: 91.0 ns/day    \rstep 3600 performance: 90.1 ns/day\r", "3500 3600"},
		{"lammps", "  1 by 1 by 2 MPI processor grid\n   Step  Temp  E_pair\n  0   2  -6.3\n  50   1.05  -4.9e+00 \nLoop time of 1 on 2 procs\n  100  1.0", "0 50"},
		{"lammps", "------------ Step              0 ----- CPU =  0 (sec) -------------\nTotEng = -3\n------------ Step  50 ----- CPU = 1\n", "0 50"},
		{"lammps", "ITEM: ATOMS id type x y z\n1 1 0.5 0.5 0.5\n2 1 0.7 0.5 0.5\n", ""},
		{"openfoam-v2312", "Time = 0.005\nExecutionTime = 0.01 s  ClockTime = 0 s\nTime = 0.01\nExecutionTime = 0.02 s  ClockTime = 0 s\n", "1 2"},
	} {
		pattern, _ := BuiltinPattern(c.label)
		m, err := pattern.compile()
		if err != nil {
			t.Fatalf("%s: %v", c.label, err)
		}
		marks, err := m.marks([]byte(c.text))
		var got []string
		for _, found := range marks {
			got = append(got, fmt.Sprint(found.work))
		}
		if err != nil || strings.Join(got, " ") != c.want {
			t.Errorf("%s: got %q and %v, want %s", c.label, got, err, c.want)
		}
	}
	if _, isKnown := BuiltinPattern("vasp"); isKnown {
		t.Error("vasp has a pattern")
	}
}

func FuzzProgress(f *testing.F) {
	f.Add([]byte("1 7 log\x002 14 log\x003 21 log\x004 28 log\x005 35 log\x006 42 log\x007 49 log\x008 56 log\x009 63 log\x00"),
		[]byte("step 1\nstep 2\nstep 3\nstep 4\nstep 5\nstep 6\nstep 7\nstep 8\nstep 9\n"), `step (\d+)`)
	f.Fuzz(func(t *testing.T, notes, text []byte, line string) {
		m, err := Pattern{Line: line}.compile()
		if err != nil {
			return
		}
		marks, _ := m.marks(text)
		for _, samples := range parseSamples(notes) {
			readings := readingsOf(marks, samples)
			if len(readings) == 0 {
				continue
			}
			if speed, err := estimate(readings, 0, 1); err == nil && !(speed.SecondsPerStep() > 0) {
				t.Errorf("the speed is %+v", speed)
			}
		}
	})
}
