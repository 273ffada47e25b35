package short

import (
	"cmp"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/dustin/go-humanize"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/wrapper"
)

const (
	// MinSeconds is the shortest trial that can have enough readings.
	MinSeconds = 5
	// limitMargin is added to a trial's time for its limit in Slurm, so that the watcher ends it first.
	limitMargin = 60
	// outputPrefix begins the names of a trial's standard output and error.
	outputPrefix = "karasu-trial."
	// unitSeconds is the least time that the unit of work takes in a study's first trial.
	unitSeconds = 1000
)

// Plan is how a job's short trials are made and read. The journal stores it as JSON.
type Plan struct {
	// Seconds is the time after which a trial is ended.
	Seconds float64
	Pattern Pattern
	// Work is the number of steps in a real run, or 0 if that is unknown. Runtimes are then for Unit steps,
	// which is a power of ten that the first trial settles.
	Work, Unit float64
	// Accepted is the digest of the exits that the user has accepted.
	Accepted string
}

// ReadsLike reports whether two plans give the same trial the same runtime.
func (p Plan) ReadsLike(other Plan) bool { return p.Pattern == other.Pattern && p.Work == other.Work }

// Steps names the work that runtimes are for, as in "1,000 steps".
func (p Plan) Steps() string {
	steps := cmp.Or(p.Work, p.Unit, 1)
	if steps == 1 {
		return "1 step"
	}
	return humanize.Commaf(steps) + " steps"
}

// Study makes the short trials of one job. It is not safe for concurrent use.
type Study struct {
	Plan
	Setting
	// folder is the job's real one, and workDir the path within it at which the script starts.
	folder, workDir string
	// isAdmitted is true once the folder has been checked, and its exits accepted.
	isAdmitted bool
}

// Setting is what a [Study] needs of its command.
type Setting struct {
	Job    string
	Script Script
	// Journal stores the plan.
	Journal *wrapper.Journal
	// Omitted are the folders that are never copied, such as Karasu's own.
	Omitted []string
	// Progress returns nil, or a function that shows how far a copy has come.
	Progress func() func(done, total int)
}

// NewStudy returns the study of a script that is submitted from the present folder.
func NewStudy(plan Plan, setting Setting) (*Study, error) {
	if err := setting.Script.check(); err != nil {
		return nil, err
	}
	s := &Study{Plan: plan, Setting: setting}
	var err error
	if s.folder, err = realPath("."); err != nil {
		return nil, err
	}
	workDir, err := realPath(cmp.Or(setting.Script.WorkDir, "."))
	if err != nil {
		return nil, fmt.Errorf("the job's --chdir: %w", err)
	}
	if s.workDir, err = filepath.Rel(s.folder, workDir); err != nil || !filepath.IsLocal(s.workDir) {
		return nil, fmt.Errorf("only the present folder is copied, but the job's --chdir is %s; run the command there", workDir)
	}
	s.Omitted = nil
	for _, path := range setting.Omitted {
		if resolved, err := realPath(path); err == nil && resolved != s.folder {
			s.Omitted = append(s.Omitted, resolved)
		}
	}
	return s, nil
}

func realPath(path string) (string, error) {
	absolute, err := filepath.Abs(path)
	if err != nil {
		return "", err
	}
	return filepath.EvalSymlinks(absolute)
}

// OutputDir is the folder beside the job's that has the snapshot, and the output of each trial.
func (s *Study) OutputDir() string { return s.folder + ".karasu" }

func (s *Study) snapshotDir() string { return filepath.Join(s.OutputDir(), "snapshot-"+digest(s.Job)) }

func digest(text string) string { return fmt.Sprintf("%.6x", sha256.Sum256([]byte(text))) }

// Survey is what the user must know before the first trial.
type Survey struct {
	Folder string
	// Bytes is the size of one copy, and Copies the most that exist at once.
	Bytes  float64
	Copies int
	// Exits are the lines, arguments and links that may lead out of a copy. Special are the entries that it lacks.
	Exits, Special []string
}

// Survey checks that the job's folder can be copied for some parallel trials.
func (s *Study) Survey(parallel int, getenv func(string) string) (Survey, error) {
	t, err := readTree(s.folder, s.Omitted)
	if err != nil {
		return Survey{}, s.cannotCopy(err)
	}
	found := Survey{s.folder, float64(t.bytes), parallel + 1, slices.Concat(s.Script.exits(getenv), t.exits), t.special}
	parent := filepath.Dir(s.folder)
	needed := found.Bytes * float64(found.Copies)
	if free, isKnown := freeBytes(parent); isKnown && free < needed {
		return found, s.cannotCopy(fmt.Errorf("%d copies need %s, but %s has only %s free; free some space, or lower --parallel",
			found.Copies, report.BinarySize(needed), parent, report.BinarySize(free)))
	}
	probe, err := os.MkdirTemp(parent, ".karasu-")
	if err != nil {
		return found, s.cannotCopy(fmt.Errorf("copies are made beside it, but %s is not writable; put the script and its inputs in a subfolder", parent))
	}
	return found, os.Remove(probe)
}

func (s *Study) cannotCopy(cause error) error {
	return fmt.Errorf("the folder %s cannot be copied for short trials: %w", s.folder, cause)
}

// NeedsConsent reports whether a survey has exits that the user has not accepted before.
func (s *Study) NeedsConsent(found Survey) bool {
	return len(found.Exits) > 0 && s.Accepted != found.digest()
}

func (found Survey) digest() string { return digest(found.Folder + strings.Join(found.Exits, "\n")) }

// Admit allows trials in the folder of a survey, which the user has seen.
func (s *Study) Admit(found Survey) { s.isAdmitted, s.Accepted = true, found.digest() }

// NewTrial names the folders of a trial on some size. It creates nothing.
func (s *Study) NewTrial(size int) *Trial {
	name := fmt.Sprintf("size-%d-%s", size, strings.ToLower(rand.Text()[:8]))
	// The copy is beside the job's folder, so that ../ means the same in both.
	return &Trial{Copy: s.OutputDir() + "-" + name, Output: filepath.Join(s.OutputDir(), name), Seconds: s.Seconds}
}

// Prepare creates a trial's copy, and returns how to submit it.
func (s *Study) Prepare(t *Trial) (*wrapper.StandIn, error) {
	if !s.isAdmitted {
		return nil, errors.New("the search needs another trial after all; repeat the command")
	}
	if err := s.takeSnapshot(); err != nil {
		return nil, s.cannotCopy(err)
	}
	if err := s.copy(s.snapshotDir(), t.Copy); err != nil {
		return nil, s.cannotCopy(err)
	}
	script, err := install(t.Copy, s.Script, t.Seconds)
	// Slurm expands % in the names of output files, so they are relative to the folder in which the job starts.
	toCopy, _ := filepath.Rel(s.workDir, ".")
	return &wrapper.StandIn{
		Script: script, SubmitDir: t.Copy, WorkDir: filepath.Join(t.Copy, s.workDir), LimitSeconds: t.Seconds + limitMargin,
		Output: filepath.Join(toCopy, outputPrefix+"out"), Error: filepath.Join(toCopy, outputPrefix+"err"),
		DoneFile: filepath.Join(t.Copy, notesDir, cutFile),
	}, err
}

// takeSnapshot gives all trials the same files, although production may go on in the job's folder.
func (s *Study) takeSnapshot() error {
	if exists(s.snapshotDir()) {
		return nil
	}
	partial := s.snapshotDir() + ".partial"
	if err := errors.Join(os.MkdirAll(s.OutputDir(), 0o700), removeCopy(partial)); err != nil {
		return err
	}
	if err := s.copy(s.folder, partial); err != nil {
		return err
	}
	return os.Rename(partial, s.snapshotDir())
}

// copy leaves nothing behind if it fails.
func (s *Study) copy(from, to string) error {
	t, err := readTree(from, s.Omitted)
	if err != nil {
		return err
	}
	if err := t.copyTo(to, s.Progress()); err != nil {
		return errors.Join(err, removeCopy(to))
	}
	return nil
}

// RemoveSnapshot makes any further trial start from the job's folder as it is then.
func (s *Study) RemoveSnapshot() error {
	err := errors.Join(removeCopy(s.snapshotDir()), removeCopy(s.snapshotDir()+".partial"))
	_ = os.Remove(s.OutputDir()) // it stays if it has output
	return err
}

// Measure sets the speed of a finished trial. Its error says why there is none, and what to do.
// If several logs show progress, it reads the one that earlier trials were read from.
func (s *Study) Measure(t *Trial, earlier []SizedSpeed) error {
	t.Speed = nil
	preferred := ""
	if len(earlier) > 0 {
		preferred = earlier[0].Stage.Log
	}
	speed, err := t.measure(s.Pattern, preferred)
	if err != nil {
		return err
	}
	if s.Work == 0 && s.Unit == 0 {
		s.Unit = math.Pow10(int(math.Ceil(math.Log10(unitSeconds / speed.SecondsPerStep()))))
		if err := s.Save(); err != nil {
			return err
		}
	}
	if model.ValidateSeconds("runtime", s.RuntimeSeconds(speed)) != nil {
		return fmt.Errorf("%s would take %.3g seconds; --work must count what the progress counts", s.Steps(), s.RuntimeSeconds(speed))
	}
	t.Speed = &speed
	return nil
}

// RuntimeSeconds returns the time that the plan's steps take at a speed.
func (s *Study) RuntimeSeconds(speed Speed) float64 {
	return cmp.Or(s.Work, s.Unit) * speed.SecondsPerStep()
}

// Save stores the plan, for the commands that resume the study.
func (s *Study) Save() error { return s.Journal.SavePlan(s.Plan) }
