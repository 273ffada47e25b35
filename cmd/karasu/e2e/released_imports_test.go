package e2e

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
)

func TestReleasedImportsCanBeRepeated(t *testing.T) {
	sinceRelease(t, "0.1.0", testRepeatedImports, "0.1.0", "0.5.0", "0.15.0")
}

// scheduledTables returns tables whose last column holds outcomes, or only looks as if it did. Release 0.5.0
// read both kinds as outcomes. Each table comes with and without the start times that identify its rows.
func scheduledTables() (tables []string) {
	for _, column := range []string{"outcome", "previous_attempt", "validation"} {
		dated := "infrastructure,framework,algorithm,job,machine_type,nodes,runtime_s," + column + ",start\n"
		undated := strings.Replace(dated, ",start", "", 1)
		for i, state := range []string{"failed", "ok", "ok", "ok"} {
			nodes := 2 << i
			cells := fmt.Sprintf("m5.xlarge,%d,%d,%s", nodes, 90+5000/nodes, state)
			dated += fmt.Sprintf("aws-ec2,spark,sort,dated-%s,%s,2026-12-01T1%d:00:00Z\n", column, cells, i)
			undated += fmt.Sprintf("aws-ec2,spark,sort,undated-%s,%s\n", column, cells)
		}
		tables = append(tables, dated, undated)
	}
	return tables
}

func testRepeatedImports(t *testing.T, r release, o *organisation) {
	importAll := func() {
		for _, table := range scheduledTables() {
			o.importTable(table)
		}
	}
	want := used(r, func() any {
		o.configure("released", "[share]\npolicy = \"off\"\n")
		o.start()
		importAll()
		return o.answer("runs list")
	}, o)
	o.start()
	importAll()
	covers(t, "runs", want, o.answer("runs list"), true)
}

func TestReleasedHistories(t *testing.T) { sinceRelease(t, "0.5.0", testGrowingHistories, "0.15.0") }

// history is a nightly job's table, in which each run has a runtime of its own.
type history struct {
	job    string
	rows   []string
	failed map[float64]bool
}

func newHistory(job string, random *rand.Rand) history {
	h, hour := history{job: job, failed: map[float64]bool{}}, []int{0, 1, 19}[random.IntN(3)]
	for day := range 30 { // both zones begin their summer time
		state, isFull := []string{"SUCCEEDED", "FAILED"}[random.IntN(5)/4], random.IntN(4)/3
		seconds := 900 + 3000*isFull + day
		h.failed[float64(seconds)] = state == "FAILED"
		h.rows = append(h.rows, fmt.Sprintf("2026-03-%02d %02d:00:00,%d,%d,%s,%t,%d\n", day+1, hour, 4<<random.IntN(2), seconds, state, isFull == 1, 1000*seconds))
	}
	return h
}

// importDays imports the first days of a history.
func (o *organisation) importDays(h history, days int, flags string) {
	o.t.Helper()
	line := "import csv - --infrastructure aws-ec2 --framework spark --algorithm sql --machine-type m5.xlarge --job " + h.job + flags
	if _, errs, code := o.runInput("start,nodes,runtime_s,JobRunState,full,rows\n"+strings.Join(h.rows[:days], ""), strings.Fields(line)...); code != 0 {
		o.t.Fatalf("%s: %s", line, errs)
	}
}

// However the maps and the time zone change after an upgrade, no row is rejected, doubled, or newly stored as a false success.
func testGrowingHistories(t *testing.T, r release, o *organisation) {
	random := rand.New(rand.NewPCG(1, 2))
	oneOf := func(flags ...string) string { return flags[random.IntN(len(flags))] }
	zone := func() string { return " --timezone " + oneOf("UTC", "Europe/Berlin", "America/New_York") }
	falseSuccesses := func(h history, days int) (n int) {
		runs := o.answer("runs list --job " + h.job).(object)["runs"].([]any)
		if len(runs) != days {
			t.Fatalf("%s has %d runs of %d days", h.job, len(runs), days)
		}
		for _, run := range runs {
			if run.(object)["outcome"] == "OUTCOME_OK" && h.failed[run.(object)["runtime_seconds"].(float64)] {
				n++
			}
		}
		return n
	}
	var histories []history
	var firstFlags []string
	for i := range 12 {
		histories = append(histories, newHistory(fmt.Sprint("job", i), random))
		firstFlags = append(firstFlags, zone()+" --ignore rows"+oneOf(" --ignore full", " --map full=arg.full"))
	}
	usedBy(r, func() {
		o.configure("released", "[share]\npolicy = \"off\"\n")
		o.start()
		for i, h := range histories {
			o.importDays(h, 12, firstFlags[i])
		}
	}, o)
	o.start()
	for _, h := range histories {
		inherited := falseSuccesses(h, 12)
		for _, days := range []int{12, 18, 24, 30} {
			o.importDays(h, days, zone()+oneOf("", " --map full=arg.full", " --map full=dataset")+oneOf("", " --map rows=input_bytes")+oneOf("", " --replace"))
			if n := falseSuccesses(h, days); n > inherited {
				t.Errorf("%s has %d failures as successes, and had %d", h.job, n, inherited)
			}
		}
	}
}
