package private_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/store/private"
)

func elasticJob(id, state string) private.ElasticJob {
	return private.ElasticJob{ID: id, State: json.RawMessage(`"` + state + `"`)}
}

func elasticJobs(t *testing.T, db *private.DB, finished bool) []string {
	t.Helper()
	jobs, err := db.ElasticJobs(t.Context(), finished)
	if err != nil {
		t.Fatal(err)
	}
	var out []string
	for _, j := range jobs {
		out = append(out, fmt.Sprintf("%s %.20s", j.ID, j.State))
	}
	return out
}

// TestElasticJobs: jobs replace themselves, finish once, and are there after reopening, but for
// those that are forgotten.
func TestElasticJobs(t *testing.T) {
	dir := t.TempDir()
	db, err := private.Open(dir, private.Options{})
	if err != nil {
		t.Fatal(err)
	}
	check := func(what string, err error) {
		t.Helper()
		if err != nil {
			t.Fatalf("%s: %v", what, err)
		}
	}
	long := strings.Repeat("x", 1<<20) // compresses
	check("put", db.PutElasticJobs(t.Context(), elasticJob("b", "1"), elasticJob("a", "1"), elasticJob("c", long)))
	check("put", db.PutElasticJobs(t.Context(), elasticJob("a", "2")))
	for i, id := range []string{"z", "b", "c"} {
		var forget []private.ElasticEnd
		if i == 2 {
			forget = []private.ElasticEnd{{ID: "z", At: time.UnixMilli(0)}}
		}
		check("finish", db.FinishElasticJob(t.Context(), time.UnixMilli(int64(1000*i)), elasticJob(id, "end"), forget...))
	}
	check("close", db.Close())
	db = open(t, dir)
	if diff := cmp.Diff([]string{`a "2"`}, elasticJobs(t, db, false)); diff != "" {
		t.Error(diff)
	}
	if diff := cmp.Diff([]string{`b "end"`, `c "end"`}, elasticJobs(t, db, true)); diff != "" {
		t.Error(diff)
	}
	check("close", db.Close())
	report, err := private.Fsck(t.Context(), dir)
	if err != nil || !report.OK() {
		t.Errorf("%+v, %v", report, err)
	}
}

func TestElasticJobsBounds(t *testing.T) {
	db := open(t, t.TempDir())
	noise := make([]byte, 600<<10)
	r := rand.New(rand.NewPCG(1, 1))
	for i := range noise {
		noise[i] = byte('!' + r.IntN(90))
	}
	hard, err := json.Marshal(string(noise))
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		job  private.ElasticJob
		want error
	}{
		"no id":          {elasticJob("", "1"), model.ErrInvalid},
		"long id":        {elasticJob(strings.Repeat("x", model.MaxName+1), "1"), model.ErrInvalid},
		"incompressible": {private.ElasticJob{ID: "a", State: hard}, private.ErrTooLarge},
		"huge":           {elasticJob("a", strings.Repeat("x", 17<<20)), private.ErrTooLarge},
	} {
		if err := db.PutElasticJobs(t.Context(), c.job); !errors.Is(err, c.want) {
			t.Errorf("%s: %v, want %v", name, err, c.want)
		}
	}
	many := make([]private.ElasticJob, 3000) // more than one transaction holds
	for i := range many {
		many[i].ID = fmt.Sprint(i)
		many[i].State = json.RawMessage(fmt.Sprintf("%q", noise[i:i+900]))
	}
	if err := db.PutElasticJobs(t.Context(), many...); err != nil {
		t.Fatal(err)
	}
	if n := len(elasticJobs(t, db, false)); n != len(many) {
		t.Errorf("%d jobs, want %d", n, len(many))
	}
}

// TestElasticDecisions: they add up, the oldest are forgotten, and none outlives its job.
func TestElasticDecisions(t *testing.T) {
	dir := t.TempDir()
	db, err := private.Open(dir, private.Options{})
	if err != nil {
		t.Fatal(err)
	}
	put := func(id string, first int, numbers ...int) {
		t.Helper()
		j := elasticJob(id, "state")
		j.First = uint32(first)
		for _, n := range numbers {
			j.Decisions = append(j.Decisions, private.ElasticDecision{Number: uint32(n), JSON: json.RawMessage(fmt.Sprint(n))})
		}
		if err := db.PutElasticJobs(t.Context(), j); err != nil {
			t.Fatal(err)
		}
	}
	decisions := func() string {
		t.Helper()
		jobs, err := db.ElasticJobs(t.Context(), false)
		if err != nil {
			t.Fatal(err)
		}
		var out strings.Builder
		for _, j := range jobs {
			fmt.Fprintf(&out, "%s:", j.ID)
			for _, d := range j.Decisions {
				fmt.Fprintf(&out, " %d=%s", d.Number, d.JSON)
			}
			out.WriteString("\n")
		}
		return out.String()
	}
	put("a", 1, 1)
	put("ab", 1, 1, 2, 300)
	put("a", 1)
	put("a", 1, 2, 3)
	if diff := cmp.Diff("a: 1=1 2=2 3=3\nab: 1=1 2=2 300=300\n", decisions()); diff != "" {
		t.Error(diff)
	}
	put("a", 3, 4, 5)
	if err := db.FinishElasticJob(t.Context(), time.UnixMilli(1), elasticJob("ab", "end")); err != nil {
		t.Fatal(err)
	}
	put("ab", 1)
	if diff := cmp.Diff("a: 3=3 4=4 5=5\nab:\n", decisions()); diff != "" {
		t.Error(diff)
	}
	if err := db.Close(); err != nil {
		t.Fatal(err)
	}
	if report, err := private.Fsck(t.Context(), dir); err != nil || !report.OK() {
		t.Errorf("%+v, %v", report, err)
	}
}
