package jobs_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/store/private"
)

// history stores jobs that run once a day.
type history struct {
	*testing.T
	db *private.DB
}

func newHistory(t *testing.T) history {
	db, err := private.Open(t.TempDir(), private.Options{})
	h := history{t, db}
	h.ok(err)
	t.Cleanup(func() { h.ok(db.Close()) })
	return h
}

func (h history) ok(err error) {
	h.Helper()
	if err != nil {
		h.Fatal(err)
	}
}

func day(n int) time.Time { return time.Date(2026, 3, 1+n, 0, 0, 0, 0, time.UTC) }

func workload(job, dataset string) model.Workload {
	return model.Workload{Infrastructure: "aws-ec2", Framework: "spark", Algorithm: "sort", Job: job, Dataset: dataset}
}

func (h history) run(w model.Workload, n int, inputBytes float64) {
	w.InputBytes = inputBytes
	_, _, err := h.db.AddRuns(h.Context(), []model.Run{{
		Workload: w, Configuration: model.Configuration{MachineType: "m5.xlarge", ScaleOut: 4},
		RuntimeSeconds: float64(600 + n), Outcome: model.OK, Start: day(n).Add(time.Hour),
	}})
	h.ok(err)
}

func (h history) begin(w model.Workload, n int) {
	h.ok(jobs.LoaderOf(h.db).BeginVersion(h.Context(), jobs.NewVersion{Workload: w, Start: day(n), Reason: w.Dataset}))
}

func (h history) open(job string) jobs.Job {
	j, err := jobs.LoaderOf(h.db).OpenWhole(h.Context(), job)
	h.ok(err)
	return j
}

func (h history) use(w model.Workload, number, n int) error {
	return jobs.LoaderOf(h.db).UseVersion(h.Context(), h.open(w.Job), w, number, day(n))
}

func TestTheListedVersionsAgreeWithTheRunsThatCount(t *testing.T) {
	h := newHistory(t)
	for seed := range uint64(60) {
		random, job := rand.New(rand.NewPCG(seed, 0)), fmt.Sprint("job-", seed)
		for n := range 12 {
			w := workload(job, []string{"east", "west", "east", "west", fmt.Sprint("day-", n)}[random.IntN(5)])
			changed := workload(job, []string{w.Dataset, w.Dataset, ""}[random.IntN(3)])
			switch random.IntN(8) {
			case 0, 1:
				h.begin(changed, n)
			case 2:
				h.ok(h.use(changed, 1, n))
			}
			hasInputSize := []bool{true, false, random.IntN(4) > 0}[seed%3]
			h.run(w, n, map[bool]float64{true: 1e9}[hasInputSize])
		}

		j, listedRuns := h.open(job), 0
		for _, listed := range j.List(100) {
			listedRuns += len(listed.Part.Runs)
			counting := slices.DeleteFunc(slices.Clone(listed.Part.Runs), func(r model.Run) bool { return j.HasEarlierVersion([]model.Run{r}) })
			for _, v := range listed.Versions {
				if v.GetCurrent() && int(v.GetRuns()) != len(counting) {
					t.Errorf("%s, dataset %q: %d runs count, but the current version is %v", job, listed.Workload.Dataset, len(counting), v)
				}
				isOfOtherDataset := func(r model.Run) bool { return v.GetReason() != "" && r.Workload.Dataset != v.GetReason() }
				if slices.ContainsFunc(listed.Part.Runs, isOfOtherDataset) {
					t.Errorf("%s: the version %v is listed for another dataset's runs", job, v)
				}
			}
		}
		if listedRuns != len(j.Runs) {
			t.Errorf("%s: %d of %d runs are listed", job, listedRuns, len(j.Runs))
		}
	}
}

func TestARollbackTakesTheListedNumber(t *testing.T) {
	h, both, east, west := newHistory(t), workload("orders", ""), workload("orders", "east"), workload("orders", "west")
	for n := range 12 {
		h.run([]model.Workload{east, west}[n%2], n, 1e9)
	}
	h.begin(east, 4)
	h.begin(west, 7)
	h.begin(east, 10)
	expect := func(wantEast, wantWest int) {
		t.Helper()
		if j := h.open("orders"); len(j.RunsOf(east)) != wantEast || len(j.RunsOf(west)) != wantWest {
			t.Errorf("%d and %d runs count, want %d and %d", len(j.RunsOf(east)), len(j.RunsOf(west)), wantEast, wantWest)
		}
	}
	if err := h.use(both, 2, 20); !errors.Is(err, model.ErrInvalid) {
		t.Errorf("each dataset has another version 2, but the error is %v", err)
	}
	expect(1, 3)
	h.ok(h.use(east, 2, 21))
	h.ok(h.use(west, 1, 22))
	expect(3, 3)
	h.ok(h.use(both, 1, 23))
	expect(2, 3)
}
