package elastic_test

import (
	"errors"
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	service "github.com/karasu-project/karasu/node/training/elastic"
	"github.com/karasu-project/karasu/optimizer/elastic"
	"github.com/karasu-project/karasu/store/private"
)

// pastLines are the lines of a job that ran on one and four workers, ten minutes each.
func pastLines(id string, began time.Time, end bool) string {
	var b strings.Builder
	stamp := func(minute int) string { return began.Add(time.Duration(minute) * time.Minute).Format(time.RFC3339) }
	fmt.Fprintf(&b, `{"job":%q,"kind":"start","time":%q,"mode":"async","batch":16,"topic":{"infrastructure":"aws","framework":"tensorflow","algorithm":"cnn"}}`+"\n", id, stamp(0))
	for m := 1; m <= 20; m++ {
		n := 1.
		if m > 10 {
			n = 4
		}
		fmt.Fprintf(&b, `{"job":%q,"time":%q,"step":%d,"steps_per_second":%g,"workers":%g,"servers":1}`+"\n", id, stamp(m), 600*m, 10*n/math.Hypot(1, n/6), n)
	}
	if end {
		fmt.Fprintf(&b, `{"job":%q,"kind":"finish","time":%q}`+"\n", id, stamp(21))
	}
	return b.String()
}

func read(t *testing.T, lines string) service.News {
	t.Helper()
	n, err := service.ReadNews(strings.NewReader(lines), "file", "", begin)
	if err != nil {
		t.Fatal(err)
	}
	return n
}

// TestPast: jobs of the past teach as those that ran here, in one file, once.
func TestPast(t *testing.T) {
	dir := t.TempDir()
	db := openDB(t, dir)
	c := &clock{begin}
	s := newService(t, service.Options{Store: db, Now: c.Now})
	day := 24 * time.Hour
	lines := pastLines("new", begin.Add(-day), true) + pastLines("old", begin.Add(-3*day), true) + pastLines("on", begin.Add(-time.Hour), false)
	taken, err := s.Take(t.Context(), read(t, lines))
	if want := (service.Taken{Taken: 65}); err != nil || taken != want {
		t.Fatalf("%+v, %v, want %+v", taken, err, want)
	}
	taken, err = s.Take(t.Context(), read(t, lines))
	if want := (service.Taken{Repeated: 65}); err != nil || taken != want {
		t.Errorf("again: %+v, %v, want %+v", taken, err, want)
	}
	if jobs := s.Jobs(); len(jobs) != 1 || jobs[0].Job.ID != "on" || jobs[0].Reports != 20 || jobs[0].Plan.Workers.Replicas != 4 {
		t.Errorf("%d run", len(jobs))
	}
	check := func(s *service.Service) {
		t.Helper()
		f := s.Finished()
		if len(f) != 2 || f[0].State.Job.ID != "old" || f[1].State.Job.ID != "new" {
			t.Fatalf("%d finished", len(f))
		}
		sum := f[0].Summary
		if sum.Knee < 3 || sum.Knee > 12 || sum.Reports != 20 || sum.Workers != 4 || sum.WorkerCores != 8 || !f[0].State.Started.Equal(begin.Add(-3*day)) {
			t.Errorf("%+v", sum)
		}
	}
	check(s)
	// The job that runs still goes on, and ends by a line.
	c.minutes(1)
	more := `{"job":"on","step":13000,"steps_per_second":30,"workers":4,"servers":1}`
	if taken, err := s.Take(t.Context(), read(t, more)); err != nil || taken.Taken != 1 {
		t.Errorf("%+v, %v", taken, err)
	}
	if err := db.Close(); err != nil {
		t.Fatal(err)
	}
	db = openDB(t, dir)
	defer func() { _ = db.Close() }()
	s = newService(t, service.Options{Store: db, Now: c.Now})
	check(s)
	if taken, err := s.Take(t.Context(), service.News{Ends: []service.Ended{{Job: "on", Time: c.now}}}); err != nil || taken.Taken != 1 || s.Len() != 0 {
		t.Errorf("%+v, %v, %d run", taken, err, s.Len())
	}
	d, err := s.Preview(t.Context(), training(""))
	if err != nil || !strings.Contains(d.Reason, "based on 3 own jobs of cnn") {
		t.Errorf("%s, %v", d.Reason, err)
	}
}

// TestPastJobsOfOneSizeEach teach together how far their training model scales, also after a
// restart.
func TestPastJobsOfOneSizeEach(t *testing.T) {
	db := openDB(t, t.TempDir())
	defer func() { _ = db.Close() }()
	c := &clock{begin}
	s := newService(t, service.Options{Store: db, Now: c.Now})
	var lines strings.Builder
	for i, x := range []struct {
		workers int
		speed   float64
	}{{2, 5.2}, {8, 7.7}, {4, 6.7}} {
		began := begin.Add(-time.Duration(i+1) * 24 * time.Hour)
		fmt.Fprintf(&lines, `{"job":"past-%d","kind":"start","time":%q,"mode":"async","batch":16,"machine_type":"t2.2xlarge","topic":{"infrastructure":"aws","framework":"tensorflow","algorithm":"cnn"}}`+"\n", i, began.Format(time.RFC3339))
		for m := 1; m <= 120; m++ {
			fmt.Fprintf(&lines, `{"job":"past-%d","time":%q,"step":%d,"steps_per_second":%g,"workers":%d,"servers":1}`+"\n", i, began.Add(time.Duration(m)*time.Minute).Format(time.RFC3339), 400*m, x.speed, x.workers)
		}
		fmt.Fprintf(&lines, `{"job":"past-%d","kind":"finish"}`+"\n", i)
	}
	if _, err := s.Take(t.Context(), read(t, lines.String())); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		d, err := s.Preview(t.Context(), training(""))
		if err != nil || d.Plan.Workers.Replicas < 4 || d.Plan.Workers.Replicas > 5 {
			t.Errorf("%d workers, want 4 or 5: %s, %v", d.Plan.Workers.Replicas, d.Reason, err)
		}
		s = newService(t, service.Options{Store: db, Now: c.Now})
	}
}

// TestPastRefused: where a line of a job cannot be, nothing of the file is kept.
func TestPastRefused(t *testing.T) {
	s, _, store := fresh(t)
	start(t, s, training("runs"))
	good, ago := pastLines("good", begin.Add(-time.Hour), true), begin.Add(-2*time.Hour)
	early := strings.Replace(pastLines("x", ago, true), ago.Add(21*time.Minute).Format(time.RFC3339), ago.Add(3*time.Minute).Format(time.RFC3339), 1)
	for name, c := range map[string]struct {
		lines string
		want  error
		words string
	}{
		"runs already":   {pastLines("runs", ago, true), elastic.ErrJobExists, "already exists"},
		"twice":          {pastLines("x", ago, true) + pastLines("x", ago.Add(time.Minute), true), elastic.ErrInvalid, "starts twice"},
		"ends too early": {early, elastic.ErrInvalid, "before its start or last report"},
		"of the future":  {pastLines("x", begin.Add(time.Hour), true), elastic.ErrInvalid, "is ahead of"},
		"finishes twice": {`{"job":"runs","kind":"finish"}` + "\n" + `{"job":"runs","kind":"finish"}`, elastic.ErrInvalid, "finishes twice"},
		"ends before it": {`{"job":"runs","kind":"finish","time":"1000-01-01T00:00:00Z"}`, elastic.ErrInvalid, "before its start or last report"},
		"ends too early, running": {fmt.Sprintf(`{"job":"runs","time":%q,"step":1,"steps_per_second":1,"workers":1}`+"\n"+`{"job":"runs","kind":"finish","time":%q}`,
			begin.Add(5*time.Minute).Format(time.RFC3339), begin.Add(-6*time.Minute).Format(time.RFC3339)), elastic.ErrInvalid, "before its start or last report"},
		"nobody finishes": {`{"job":"x","kind":"finish"}`, elastic.ErrUnknownJob, "no such job"},
	} {
		_, err := s.Take(t.Context(), read(t, good+c.lines))
		if !errors.Is(err, c.want) || !strings.Contains(err.Error(), c.words) {
			t.Errorf("%s: %v", name, err)
		}
		if len(s.Finished()) != 0 || s.Len() != 1 {
			t.Fatalf("%s: %d finished, %d run", name, len(s.Finished()), s.Len())
		}
	}
	for line, want := range map[string]string{
		`{"job":"x","kind":"start","mode":"async"}`:                               "a past start needs a time",
		`{"job":"x","kind":"start","time":"2026-02-01T00:00:00Z","mode":"async"}`: "infrastructure is missing",
		`{"job":"x","kind":"finish","time":"yesterday"}`:                          "time must be such as",
		`{"job":"x","kind":"start","time":"2026-02-01T00:00:00Z","workers":4}`:    `unknown field "workers"`,
		`{"kind":"finish"}`:          "finish needs a job",
		`{"job":"x","kind":"begin"}`: "kind must be",
	} {
		if _, err := service.ReadNews(strings.NewReader(line), "file", "", begin); !errors.Is(err, elastic.ErrInvalid) || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %s", line, err, want)
		}
	}
	store.fail = private.ErrDiskFull
	if _, err := s.Take(t.Context(), read(t, good)); !errors.Is(err, private.ErrDiskFull) || len(s.Finished()) != 0 {
		t.Errorf("%v, %d finished", err, len(s.Finished()))
	}
}

func TestAnImportedJobThatStillRunsKnowsEarlierOnes(t *testing.T) {
	s := newService(t, service.Options{Store: nowhere{}, Now: (&clock{begin}).Now})
	for _, lines := range []string{pastLines("old", begin.Add(-24*time.Hour), true), pastLines("on", begin.Add(-time.Hour), false)} {
		if _, _, err := s.Tell(t.Context(), read(t, lines)); err != nil {
			t.Fatal(err)
		}
	}
	if state, err := s.Job("on"); err != nil || len(state.Past) != 2 {
		t.Errorf("past speeds: %+v, %v", state.Past, err)
	}
}
