package e2e

import (
	"fmt"
	"strings"
	"testing"
)

func TestReleasedDaemonExchangesRecords(t *testing.T) { withLatestRelease(t, testExchange) }

func testExchange(t *testing.T, _ release, old *organisation) {
	const policy = "[share]\nabsolute_runtimes = true\nruntime_models = true\n"
	old.configure("released", policy)
	old.start()
	old.importSweep("before", "m5.xlarge", 4000) // arrives by reconciliation
	current := newOrganisation(t, "current", old.bootstrap()+policy)
	current.start()
	exchanged := func(what string, ok func(own int) bool) {
		t.Helper()
		current.eventually(what, func() bool {
			a, b := old.status(), current.status()
			return ok(a.OwnRecords) && ok(b.OwnRecords) && a.ReceivedRecords == b.OwnRecords && b.ReceivedRecords == a.OwnRecords
		})
	}
	current.importSweep("before", "exec-4c-16g", 3000)
	exchanged("the first records are exchanged", func(own int) bool { return own >= 2 })
	both := []*organisation{old, current}
	for _, o := range both {
		for i := range 5 {
			o.importSweep(fmt.Sprint("job", i), "r5.xlarge", 2000+700*float64(i))
		}
	}
	// A summary and a support model for each of six jobs, and one runtime model.
	exchanged("later records are exchanged", func(own int) bool { return own == 13 })
	for _, o := range both {
		o.must("share", "retract", "--job", "job0")
	}
	exchanged("retractions are exchanged", func(own int) bool { return own <= 11 })
	table := batch("burst", 3) // a large batch is sent by reconciliation instead of gossip
	for i := range 19 {
		_, rows, _ := strings.Cut(batch(fmt.Sprint("burst", i), 3), "\n")
		table += rows
	}
	for _, o := range both {
		if _, errs, code := o.runInput(table, "import", "csv", "-"); code != 0 {
			t.Fatalf("import: %s", errs)
		}
	}
	exchanged("a large batch is exchanged", func(own int) bool { return own >= 50 })
	for _, o := range both {
		o.penalisesNobody()
	}
}

// penalisesNobody checks that an organisation has one peer, and nothing against it.
func (o *organisation) penalisesNobody() {
	o.t.Helper()
	var list struct {
		Peers []struct {
			Connected  bool
			Score      float64
			Refusals   []any
			Greylisted float64 `json:"greylisted_seconds"`
		}
	}
	o.query(&list, "peers")
	if p := list.Peers; len(p) != 1 || !p[0].Connected || p[0].Score < 0 || p[0].Greylisted > 0 || len(p[0].Refusals) > 0 {
		o.t.Errorf("%s penalises its peer: %+v", o.home, p)
	}
}
