package short

import (
	"cmp"
	"fmt"
	"sort"

	"github.com/karasu-project/karasu/model/lazyregexp"
	"github.com/karasu-project/karasu/node/report"
)

const (
	// warmUpShare of the time from the first reading to the end is not measured. Programs tune themselves then.
	warmUpShare = 1.0 / 3
	// minReadings must follow the warm-up.
	minReadings = 5
	// pauseShare of that time may pass without progress at the end, as for a checkpoint.
	pauseShare = 0.1
)

// Reading is the work that a job had done at some time, in seconds.
type Reading struct{ Seconds, Work float64 }

// series has readings in the order of time.
type series []Reading

// readingsOf returns one for each sample at which a file had new progress. A buffer is written out while its last
// line is produced, so only the last mark of each piece counts.
func readingsOf(marks []mark, samples []sample) (s series) {
	for _, at := range samples {
		written := sort.Search(len(marks), func(i int) bool { return marks[i].end > at.Bytes })
		if written == 0 {
			continue
		}
		work := marks[written-1].work
		if len(s) == 0 || work != s[len(s)-1].Work {
			s = append(s, Reading{at.Seconds, work})
		}
	}
	return s[min(len(s), 1):] // the first may be an old line of a log that the job continues
}

func (s series) last() Reading { return s[len(s)-1] }

func (s series) seconds() float64 { return s.last().Seconds - s[0].Seconds }

// secondsPerStep is the slope from the first reading to the last.
func (s series) secondsPerStep() float64 {
	return s.seconds() / (s.last().Work - s[0].Work)
}

// secondsAt interpolates the time at which some work was done. The work must rise along the series, and lie within it.
func (s series) secondsAt(work float64) float64 {
	i := max(sort.Search(len(s), func(i int) bool { return s[i].Work >= work }), 1)
	return s[i].Seconds - (s[i].Work-work)*s[i-1:i+1].secondsPerStep()
}

// sinceLastFall returns the readings after the counter last went back.
func (s series) sinceLastFall() series {
	for i := len(s) - 1; i > 0; i-- {
		if s[i].Work < s[i-1].Work {
			return s[i:]
		}
	}
	return s
}

func (s series) longestGap() (longest float64) {
	for i := 1; i < len(s); i++ {
		longest = max(longest, s[i].Seconds-s[i-1].Seconds)
	}
	return longest
}

// Speed is the progress of a trial. It can be stored as JSON.
type Speed struct {
	// Readings rise in time and work. Those from the index WarmUp on are measured.
	Readings []Reading
	WarmUp   int
	// File has the readings, and Stage tells them from those of the job's other programs or loops.
	File  string
	Stage Stage
	// WasCut is false if the script ended by itself.
	WasCut bool
	// Found is empty if the readings come from a pattern.
	Found Found `json:",omitzero"`
	// StepWork is the work of one step of the job's own counter, or 0 if work is counted in those steps.
	StepWork float64 `json:",omitempty"`
}

// Found is a counter that was chosen from a trial's output. Its fields are as in [counter.Counter].
type Found struct {
	Name, Line string
	Total      float64
}

// weigh converts readings of steps to work that is the same on every size.
func (s *Speed) weigh(stepWork float64) {
	s.StepWork = stepWork
	for i := range s.Readings {
		s.Readings[i].Work *= stepWork
	}
}

func (s Speed) stepWork() float64 { return cmp.Or(s.StepWork, 1) }

// Stage is a part of a job's progress.
type Stage struct {
	// Log is the name of its file without numbers, which may be a job's ID or size.
	Log string
	// Resets is how often the counter had gone back in that file.
	Resets int
}

var digits = lazyregexp.New(`\d+`)

func stageOf(path string, marks []mark) Stage {
	s := Stage{Log: digits.ReplaceAllString(path, "N")}
	for i := 1; i < len(marks); i++ {
		if marks[i].work < marks[i-1].work {
			s.Resets++
		}
	}
	return s
}

func (s Stage) String() string {
	if s.Resets == 0 {
		return s.Log
	}
	return fmt.Sprintf("%s after %s of its counter", s.Log, report.Counted(s.Resets, "reset"))
}

// estimate returns the speed of at least one reading, or else says why there is none and what to do. cutAt is
// the time at which the trial was ended, or 0 if its script ended first. interval is the time between samples.
func estimate(all series, cutAt, interval float64) (Speed, error) {
	end := max(cutAt, all.last().Seconds)
	warmUntil := all[0].Seconds + warmUpShare*(end-all[0].Seconds)
	rising := all.sinceLastFall()
	if len(rising) < len(all) && rising[0].Seconds > warmUntil {
		return Speed{}, fmt.Errorf("its counter went back to %g, as with several stages or counters; "+
			"study the longest stage alone, or give --progress a pattern for a counter that only rises", rising[0].Work)
	}
	silence := end - all.last().Seconds
	longestPause := max(2*(all.longestGap()+interval)+1, pauseShare*(end-all[0].Seconds))
	if showsUsualGap := len(all) > 2; showsUsualGap && silence > longestPause {
		return Speed{}, fmt.Errorf("its progress stopped %s before the end; look for an error in its output, "+
			"or give --progress a pattern that its later stages print too", report.Seconds(silence))
	}
	speed := Speed{Readings: rising, WasCut: cutAt > 0, WarmUp: sort.Search(len(rising), func(i int) bool { return rising[i].Seconds >= warmUntil })}
	if n := len(speed.measured()); n < minReadings || speed.SecondsPerStep() <= 0 {
		problem := fmt.Sprintf("it had only %d of the %d readings that are needed after its start-up", n, minReadings)
		if cutAt == 0 {
			return Speed{}, fmt.Errorf("%s; the script ended before --trial-time, so study it without that flag, or make it report its progress more often", problem)
		}
		return Speed{}, tooSlowError(problem + "; make the program report its progress more often, raise --trial-time, or list larger sizes with --nodes")
	}
	return speed, nil
}

func (s Speed) measured() series { return s.Readings[s.WarmUp:] }

// SecondsPerStep returns the time for one unit of work, after the warm-up.
func (s Speed) SecondsPerStep() float64 { return s.measured().secondsPerStep() }

// String says what was measured.
func (s Speed) String() string {
	text := fmt.Sprintf("%.3g seconds per step, from %d readings in %s", s.SecondsPerStep()*s.stepWork(), len(s.measured()), s.File)
	if s.Found.Name != "" {
		text += fmt.Sprintf("; the counter is %q in the line %q", s.Found.Name, s.Found.Line)
	}
	if !s.WasCut {
		text += "; the script ended by itself"
	}
	return text
}
