package pairing

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/store/ingest/allocation"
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

type found struct {
	row, run model.Run
	how      Resolution
}

func find(table Table, rows, stored []model.Run) (all []found) {
	var jobs []Job
	positions := map[string]int{}
	for _, row := range rows {
		if _, isKnown := positions[row.Workload.Job]; !isKnown {
			positions[row.Workload.Job], jobs = len(jobs), append(jobs, Job{})
		}
		j := &jobs[positions[row.Workload.Job]]
		j.Rows = append(j.Rows, row)
	}
	for _, r := range stored {
		if at, hasRows := positions[r.Workload.Job]; hasRows {
			jobs[at].Stored = append(jobs[at].Stored, r)
		}
	}
	for i, j := range jobs {
		jobs[i].Own = allocation.Match(j.Rows, j.Stored, catalog.Builtin())
	}
	table.DateZone = berlin
	for _, p := range Find(table, jobs, catalog.Builtin()) {
		all = append(all, found{jobs[p.Job].Rows[p.Row], jobs[p.Job].Stored[p.Run], p.Resolution})
	}
	return all
}

// imported returns the runs that count after an import.
func imported(rows, stored []model.Run, replaces bool) []model.Run {
	isGone := map[string]bool{}
	for _, f := range find(Table{Replaces: replaces}, rows, stored) {
		if f.how.OmitsRow() {
			isGone[f.row.ID()] = true
		} else if f.how == Replaced || f.how.Retires() {
			isGone[f.run.ID()] = true
		}
	}
	return slices.DeleteFunc(slices.Concat(stored, rows), func(r model.Run) bool {
		id := r.ID()
		wasSeen := isGone[id]
		isGone[id] = true
		return wasSeen
	})
}

func TestFind(t *testing.T) {
	at := func(start time.Time, seconds ...float64) (runs []model.Run) {
		for _, s := range seconds {
			runs = append(runs, run(start, s, func(r *model.Run) { r.TableChecksum = 1 }))
		}
		return runs
	}
	edited := func(start time.Time, edit func(*model.Run)) []model.Run { return []model.Run{run(start, 210, edit)} }
	larger, elsewhere := func(r *model.Run) { r.Configuration.ScaleOut = 8 }, func(r *model.Run) { r.Configuration.MachineType = "c5.xlarge" }
	date, localDate, never := time.Date(2026, 3, 4, 0, 0, 0, 0, time.UTC), time.Date(2026, 3, 4, 0, 0, 0, 0, berlin).UTC(), time.Time{}
	others := slices.Concat(at(morning.Add(time.Hour), 1), at(morning.Add(2*time.Hour), 2))
	for name, c := range map[string]struct {
		stored, rows []model.Run
		table        Table
		want         string
	}{
		"runtime":                    {at(morning, 210), at(morning, 2100), Table{}, "210 2100 kept_both"},
		"replaced runtime":           {at(morning, 210), at(morning, 2100), Table{Replaces: true}, "210 2100 replaced"},
		"further run":                {at(morning, 210), at(morning, 2100), Table{KeepsBoth: true}, ""},
		"outcome":                    {at(morning, 210), edited(morning, func(r *model.Run) { r.Outcome = model.Failed }), Table{}, "210 210 kept_mapping"},
		"label":                      {at(morning, 210), edited(morning, func(r *model.Run) { r.Workload.Algorithm = "nd" }), Table{Replaces: true}, "210 210 replaced"},
		"stored beside before":       {at(morning, 210, 2100), at(morning, 2100), Table{Replaces: true}, "210 2100 replaced"},
		"some of parallel runs":      {at(morning, 210, 2100), at(morning, 2100), Table{}, ""},
		"one of parallel runs":       {at(morning, 200, 21), at(morning, 200, 210), Table{}, "21 210 kept_both"},
		"fewer rows than runs":       {at(morning, 200, 205), at(morning, 210), Table{}, "200 210 kept_as_repeat205 210 kept_as_repeat"},
		"parallel run added":         {at(morning, 200), at(morning, 200, 210), Table{}, ""},
		"later run":                  {at(morning, 210), at(morning.Add(time.Second), 2100), Table{}, ""},
		"size":                       {at(morning, 210), edited(morning, larger), Table{}, "210 210 kept_resized"},
		"begun together":             {at(morning, 200), edited(morning, larger), Table{}, ""},
		"one time limit":             {edited(morning, func(r *model.Run) { r.Outcome = model.Timeout }), edited(morning, func(r *model.Run) { r.Outcome = model.Timeout; larger(r) }), Table{}, ""},
		"other cluster":              {at(morning, 210), edited(morning, elsewhere), Table{}, "210 210 kept_other_size"},
		"type in a stored table":     {append(at(morning, 210), others...), append(edited(morning, elsewhere), others...), Table{}, "210 210 kept_resized"},
		"other dataset":              {edited(morning, func(r *model.Run) { r.Workload.Dataset = "large" }), at(morning, 200), Table{}, ""},
		"date":                       {at(date, 210), at(date, 2100), Table{NameChecksum: 1}, "210 2100 kept_as_repeat"},
		"date in a zone":             {at(localDate, 210), at(localDate, 2100), Table{Replaces: true}, "210 2100 kept_as_repeat"},
		"date in a stored table":     {append(at(date, 210), others...), append(at(date, 2100), others...), Table{}, "210 2100 kept_both"},
		"sweep of one day":           {at(date, 210), edited(date, larger), Table{}, ""},
		"undated runtime":            {at(never, 210), at(never, 2100), Table{NameChecksum: 1}, "210 2100 edited"},
		"undated size":               {at(never, 210), edited(never, larger), Table{NameChecksum: 1}, "210 210 edited"},
		"undated, on other machines": {at(never, 210), edited(never, func(r *model.Run) { larger(r); elsewhere(r) }), Table{NameChecksum: 1}, ""},
		"replaced undated runtime":   {at(never, 210), at(never, 2100), Table{NameChecksum: 1, Replaces: true}, "210 2100 kept_both"},
		"undated, of another table":  {at(never, 210), at(never, 2100), Table{NameChecksum: 2}, "210 2100 kept_as_repeat"},
		"undated, renamed table":     {at(never, 1, 2, 210), at(never, 1, 2, 2100), Table{NameChecksum: 2}, "210 2100 edited"},
		"undated and merely absent":  {at(never, 200, 210), append(at(never, 200), run(never, 90, larger)), Table{NameChecksum: 1}, ""},
		"undated, in another batch":  {at(never, 210), at(never, 2100), Table{NameChecksum: 1, IsPartial: true}, ""},
		"undated, from before names": {[]model.Run{run(never, 210)}, at(never, 2100), Table{}, "210 2100 kept_as_repeat"},
	} {
		got := ""
		for _, f := range find(c.table, c.rows, c.stored) {
			got += fmt.Sprint(f.run.RuntimeSeconds, f.row.RuntimeSeconds, " ", f.how)
		}
		if got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
