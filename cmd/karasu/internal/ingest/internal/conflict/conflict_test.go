package conflict

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/karasu-project/karasu/model"
)

var (
	berlin  = time.FixedZone("CET", 3600)
	morning = time.Date(2026, 3, 4, 10, 0, 0, 0, time.UTC)
)

func run(start time.Time, seconds float64, edits ...func(*model.Run)) model.Run {
	r := model.Run{
		Workload:      model.Workload{Infrastructure: "aws", Framework: "mpi", Algorithm: "md", Job: "study"},
		Configuration: model.Configuration{MachineType: "m5.xlarge", ScaleOut: 4}, Start: start, RuntimeSeconds: seconds, Outcome: model.OK,
	}
	for _, edit := range edits {
		edit(&r)
	}
	return r
}

func each(runs []model.Run) Runs {
	return func(yield func(model.Run, error) bool) {
		for _, r := range runs {
			if !yield(r, nil) {
				return
			}
		}
	}
}

func find(t *testing.T, rows, stored []model.Run) []Conflict {
	t.Helper()
	found, err := Find(each(rows), each(stored), nil, nil, berlin)
	if err != nil {
		t.Fatal(err)
	}
	return found.Conflicts
}

func runtimes(runs []model.Run) (out []float64) {
	for _, r := range runs {
		out = append(out, r.RuntimeSeconds)
	}
	return out
}

func TestFind(t *testing.T) {
	at := func(start time.Time, seconds ...float64) (runs []model.Run) {
		for _, s := range seconds {
			runs = append(runs, run(start, s))
		}
		return runs
	}
	edited := func(edit func(*model.Run)) []model.Run { return []model.Run{run(morning, 210, edit)} }
	application := func(r *model.Run) { r.Origin = "spark/a" }
	date, localDate := time.Date(2026, 3, 4, 0, 0, 0, 0, time.UTC), time.Date(2026, 3, 4, 0, 0, 0, 0, berlin).UTC()
	for name, c := range map[string]struct {
		stored, rows []model.Run
		want         string
	}{
		"runtime":               {at(morning, 210), at(morning, 2100), "[210] [2100] true"},
		"outcome":               {at(morning, 210), edited(func(r *model.Run) { r.Outcome = model.Failed }), "[210] [210] true"},
		"input":                 {at(morning, 210), edited(func(r *model.Run) { r.Workload.InputBytes = 1e9 }), "[210] [210] true"},
		"stored beside before":  {at(morning, 210, 2100), at(morning, 2100), "[210] [2100] true"},
		"one of parallel runs":  {at(morning, 200, 21), at(morning, 200, 210), "[21] [210] true"},
		"fewer rows than runs":  {at(morning, 200, 205), at(morning, 210), "[200 205] [210] false"},
		"no start":              {at(time.Time{}, 210), at(time.Time{}, 2100), "[210] [2100] false"},
		"date":                  {at(date, 210), at(date, 2100), "[210] [2100] false"},
		"date in a zone":        {at(localDate, 210), at(localDate, 2100), "[210] [2100] false"},
		"application":           {edited(application), []model.Run{run(date, 2100, application)}, "[210] [2100] true"},
		"same application":      {edited(application), edited(application), ""},
		"parallel run added":    {at(morning, 200), at(morning, 200, 210), ""},
		"part of dated repeats": {at(date, 200, 210), at(date, 210), ""},
		"later run":             {at(morning, 210), at(morning.Add(time.Second), 2100), ""},
		"other size":            {at(morning, 200), edited(func(r *model.Run) { r.Configuration.ScaleOut = 8 }), ""},
		"other dataset":         {at(morning, 200), edited(func(r *model.Run) { r.Workload.Dataset = "large" }), ""},
		"other argument":        {at(morning, 200), edited(func(r *model.Run) { r.Workload.Arguments = model.Arguments{{Name: "k", Text: "x"}} }), ""},
		"spelling of the type": {
			at(morning, 200, 210), append(at(morning, 200), edited(func(r *model.Run) { r.Configuration.MachineType = "M5.XLARGE" })...), "",
		},
	} {
		got := ""
		for _, found := range find(t, c.rows, c.stored) {
			got += fmt.Sprint(runtimes(found.Stored), runtimes(found.Rows), found.Replaceable())
		}
		if got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

// Whichever rows of a table are edited, exactly their old versions are named. One without a time of day
// can be replaced only if it is the single edit of its size, in a table whose other rows are stored.
func TestExactlyTheEditedRowsAreNamed(t *testing.T) {
	starts := []time.Time{{}, morning.Truncate(24 * time.Hour), morning, morning.Add(time.Hour)}
	for seed := range uint64(200) {
		random := rand.New(rand.NewPCG(seed, 0))
		var stored, rows []model.Run
		var want, got []float64
		for i := range 1 + random.IntN(20) {
			r := run(starts[random.IntN(len(starts))], float64(1+i))
			r.Configuration.ScaleOut = 1 + random.IntN(2)
			stored = append(stored, r)
			if random.IntN(3) == 0 {
				want = append(want, r.RuntimeSeconds)
				r.RuntimeSeconds += 1000
			}
			rows = append(rows, r)
		}
		for _, c := range find(t, rows, stored) {
			got = append(got, runtimes(c.Stored)...)
			isOnlyEdit := len(c.Stored) == 1 && len(want) < len(rows) && !c.Stored[0].Start.IsZero()
			if timed := c.Stored[0].Start.Hour() > 0; c.Replaceable() != (timed || isOnlyEdit) {
				t.Errorf("seed %d: runs that started at %s: replaceable %t", seed, c.Stored[0].Start, c.Replaceable())
			}
		}
		slices.Sort(got)
		if !slices.Equal(got, want) {
			t.Errorf("seed %d: named %v, want %v", seed, got, want)
		}
	}
}

func TestACorrectedLabelIsAConflict(t *testing.T) {
	mistyped := run(morning, 100, func(r *model.Run) { r.Workload.Algorithm = "nd" })
	found := find(t, []model.Run{run(morning, 100)}, []model.Run{mistyped})
	if len(found) != 1 || !found[0].Replaceable() || found[0].Stored[0].Workload.Algorithm != "nd" {
		t.Errorf("conflicts %v, want the mistyped run as replaceable", found)
	}
}

// Each stored run is in one part, beside a row that is in no other.
func TestSplit(t *testing.T) {
	const limit = 3
	var all []model.Run
	for i := range 10 {
		all = append(all, run(morning, float64(i)))
	}
	for rows := 1; rows <= len(all); rows++ {
		for stored := 1; stored <= rows; stored++ {
			var gotStored, gotRows []model.Run
			for _, part := range (Conflict{Evidence: SameStart, Stored: all[:stored], Rows: all[:rows]}).Split(limit) {
				if !part.Replaceable() || len(part.Rows) > limit {
					t.Errorf("%d runs and %d rows: a part has %d and %d", stored, rows, len(part.Stored), len(part.Rows))
				}
				gotStored, gotRows = append(gotStored, part.Stored...), append(gotRows, part.Rows...)
			}
			if !slices.Equal(runtimes(gotStored), runtimes(all[:stored])) || !slices.Equal(runtimes(gotRows), runtimes(all[:len(gotRows)])) {
				t.Errorf("%d runs and %d rows: the parts have %v and %v", stored, rows, runtimes(gotStored), runtimes(gotRows))
			}
		}
	}
}
