package analyze

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/optimizer/sizing/sparklog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/ingest/naming"
	"github.com/karasu-project/karasu/store/private"
)

// application is what is kept of one log.
type application struct {
	file, name, origin string
	// id is empty unless this is a numbered attempt.
	id           string
	attempt      int
	completeness []int64
	// reason says why it belongs to no job. If run is set too, the run counts only if a
	// later attempt shows that this one failed.
	reason string
	run    *history.Run
	// sighting is nil unless the run is named automatically. series is equal for runs that will
	// most likely be in one job.
	sighting *naming.Sighting
	series   string
	// notes are what was assumed to make the run.
	notes []string
	usage usage
}

// completeness ranks copies of one log, as [private.DB.PutExecution] does.
func completeness(e *model.Execution) []int64 {
	var whole int64
	if e.Finished() {
		whole += 2
	}
	if !e.Quality.Cut {
		whole++
	}
	return []int64{whole, e.Quality.Events, -int64(e.Quality.BadLines), -int64(len(e.Quality.Notes))}
}

// logSet collects applications in any order with the same result.
type logSet struct {
	byOrigin    map[string]*application
	copies      []*application
	lastAttempt map[string]int
	// recent holds the runs that still have their logs, by series.
	recent  map[string][]*history.Run
	skipped []*karasuv1.SkippedApplication
}

func newLogSet() *logSet {
	return &logSet{byOrigin: map[string]*application{}, lastAttempt: map[string]int{}, recent: map[string][]*history.Run{}}
}

func (s *logSet) add(app *application) {
	if old := s.byOrigin[app.origin]; old != nil {
		if cmp.Or(slices.Compare(app.completeness, old.completeness), cmp.Compare(old.file, app.file)) <= 0 {
			s.discard(app)
			return
		}
		s.discard(old)
	}
	s.byOrigin[app.origin] = app
	if app.id != "" {
		s.lastAttempt[app.id] = max(s.lastAttempt[app.id], app.attempt)
	}
	if app.reason != "" {
		return
	}
	if s.recent[app.series] = append(s.recent[app.series], app.run); len(s.recent[app.series]) > maxKeptLogs {
		s.recent[app.series] = keepSample(s.recent[app.series])
	}
}

func (s *logSet) discard(app *application) {
	if r := app.run; r != nil {
		s.recent[app.series] = slices.DeleteFunc(s.recent[app.series], func(other *history.Run) bool { return other == r })
	}
	app.run = nil
	s.copies = append(s.copies, app)
}

// maxKeptLogs is the number of a job's logs from which those outside its sample are freed.
const maxKeptLogs = 400

// keepSample frees the logs of all but the sampled runs and returns those.
func keepSample(runs []*history.Run) []*history.Run {
	sample := history.Sample(history.Chronological(runs))
	for _, r := range runs {
		if r.Log != nil && !slices.Contains(sample, r) {
			r.Log = nil
		}
	}
	return sample
}

func (s *logSet) finish() (inMemory, []*karasuv1.SkippedApplication) {
	var sightings []*naming.Sighting
	for _, app := range s.byOrigin {
		if app.sighting != nil {
			sightings = append(sightings, app.sighting)
		}
	}
	naming.Assign(sightings)
	jobs := inMemory{}
	for _, app := range s.byOrigin {
		if seen := app.sighting; seen != nil {
			app.run.Workload.Job, app.run.Workload.Algorithm = seen.Job, cmp.Or(seen.Algorithm, app.run.Workload.Algorithm)
		}
		// A resource manager starts another attempt only after a failure.
		if app.run != nil && app.attempt < s.lastAttempt[app.id] {
			app.run.Outcome, app.reason = model.Failed, ""
		}
		if app.reason != "" {
			s.skipped = append(s.skipped, skip(app.file, app.name, app.reason))
		} else {
			jobs[app.run.Workload.Job] = append(jobs[app.run.Workload.Job], app.run)
		}
	}
	for _, runs := range jobs {
		keepSample(runs)
	}
	for _, app := range s.copies {
		s.skipped = append(s.skipped, skip(app.file, app.name, "same application as "+s.byOrigin[app.origin].file))
	}
	slices.SortFunc(s.skipped, func(a, b *karasuv1.SkippedApplication) int {
		return cmp.Or(cmp.Compare(a.GetFile(), b.GetFile()), cmp.Compare(a.GetReason(), b.GetReason()))
	})
	return jobs, s.skipped
}

// eachNote visits the notes of all runs, the most frequent first.
func (s *logSet) eachNote(visit func(text string, applications int)) {
	counts := map[string]int{}
	for _, app := range s.byOrigin {
		for _, note := range app.notes {
			if app.reason == "" {
				counts[note]++
			}
		}
	}
	for _, note := range slices.SortedFunc(maps.Keys(counts), func(a, b string) int { return cmp.Or(counts[b]-counts[a], cmp.Compare(a, b)) }) {
		visit(note, counts[note])
	}
}

// skip replaces invalid UTF-8, which file names may have and messages must not.
func skip(file, name, reason string) *karasuv1.SkippedApplication {
	return &karasuv1.SkippedApplication{File: strings.ToValidUTF8(file, "\uFFFD"), Application: name, Reason: strings.ToValidUTF8(reason, "\uFFFD")}
}

// inMemory is the source over logs: runs by job.
type inMemory map[string][]*history.Run

func (m inMemory) jobs(ctx context.Context) ([]private.Job, error) {
	jobs := make([]private.Job, 0, len(m))
	for _, name := range slices.Sorted(maps.Keys(m)) {
		last := slices.MaxFunc(m[name], func(a, b *history.Run) int { return a.Start.Compare(b.Start) })
		jobs = append(jobs, private.Job{Name: name, Runs: len(m[name]), Last: last.Start})
	}
	return jobs, ctx.Err()
}

func (m inMemory) runs(ctx context.Context, job string) ([]model.Run, error) {
	return history.Plain(history.Chronological(m[job])), ctx.Err()
}

func (m inMemory) History(ctx context.Context, runs []model.Run) (history.History, error) {
	logs, out := map[string]*sparklog.Log{}, history.Wrap(runs)
	for _, r := range m[runs[0].Workload.Job] {
		logs[r.Origin] = r.Log
	}
	for _, r := range out {
		r.Log = logs[r.Origin]
	}
	return jobs.Assemble(out, nil, false), ctx.Err()
}

func (inMemory) Summary(string) *karasuv1.StoredTuning { return nil }

func (inMemory) ledger(context.Context, string) ([]*karasuv1.TunedRun, error) { return nil, nil }
