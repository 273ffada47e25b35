package usage

import (
	"bytes"
	"cmp"
	"encoding/csv"
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

var histories = flag.String("histories", "", "CSV file for the benchmarks: source,job,cores,requested_mib,peak_mib,limit_s,runtime_s")

// user returns the script of a job's next run, after the latest one has completed.
type user func(present script, runs []*karasuv1.ResourceUsage) script

var users = map[string]user{
	"each-advice": func(s script, runs []*karasuv1.ResourceUsage) script { return s.taking(Advise(runs)) },
	"printed-advice": func(s script, runs []*karasuv1.ResourceUsage) script {
		if advice := Advise(runs); advice.GetNotable() {
			return s.taking(advice)
		}
		return s
	},
	"first-advice": func(s script, runs []*karasuv1.ResourceUsage) script {
		if len(runs) == 1 {
			return s.taking(Advise(runs))
		}
		return s
	},
	"last-peak": func(s script, runs []*karasuv1.ResourceUsage) script {
		return script{min(max(runs[len(runs)-1].GetPeakMib(), 1)*12/10, runs[0].GetScriptMib()), s.seconds}
	},
}

// BenchmarkHistories replays recurring jobs whose users edit their scripts. A lost attempt costs the run's whole length, and
// is repeated with the advice that follows it. The saving is a mean over the file's sources.
func BenchmarkHistories(b *testing.B) {
	rows := readHistories(b)
	for name, next := range users {
		b.Run(name, func(b *testing.B) { replay(b, rows, next, 0) })
		b.Run(name+"-with-tiny-peaks", func(b *testing.B) { replay(b, rows, next, MinPeakMiB) })
	}
}

// BenchmarkTasks gives the second half of each workflow's tasks the request that its first half advises.
func BenchmarkTasks(b *testing.B) {
	type task struct{ requested, peak, limit, seconds float64 }
	byJob := map[string][]task{}
	for _, row := range readHistories(b) {
		var t task
		if _, err := fmt.Sscan(strings.Join(row[3:], " "), &t.requested, &t.peak, &t.limit, &t.seconds); err != nil {
			b.Fatal(err)
		}
		if row[0] == "workflows" {
			byJob[row[1]] = append(byJob[row[1]], t)
		}
	}
	var asked, got, killed, later float64
	for _, tasks := range byJob {
		own, half := script{uint32(tasks[0].requested), uint32(tasks[0].limit)}, len(tasks)/2
		var first []*karasuv1.ResourceUsage
		for _, t := range tasks[:half] {
			first = append(first, own.run(min(uint32(t.peak), own.mib), min(uint32(t.seconds), cmp.Or(own.seconds, unlimited))))
		}
		next := own.taking(AdviseTasks(first))
		for _, t := range tasks[half:] {
			asked, got, later = asked+t.requested*t.seconds, got+float64(next.mib)*t.seconds, later+1
			if min(t.peak, t.requested) > float64(next.mib) || next.seconds < own.seconds && t.seconds > float64(next.seconds) {
				killed++
			}
		}
	}
	b.ReportMetric(100*(1-got/asked), "%saved")
	b.ReportMetric(100*killed/later, "%killed")
	b.ReportMetric(later, "tasks")
}

func readHistories(b *testing.B) [][]string {
	b.Helper()
	if *histories == "" {
		b.Skip("needs -histories")
	}
	text, err := os.ReadFile(*histories)
	if err != nil {
		b.Fatal(err)
	}
	rows, err := csv.NewReader(bytes.NewReader(text)).ReadAll()
	if err != nil {
		b.Fatal(err)
	}
	return rows[1:]
}

// replay raises each peak to lowestMiB, as a command does if CPU time shows that Slurm has seen the program.
func replay(b *testing.B, rows [][]string, next user, lowestMiB uint32) {
	type job struct {
		present script
		runs    []*karasuv1.ResourceUsage
	}
	jobs := map[string]*job{}
	asked, got := map[string]float64{}, map[string]float64{}
	lost, edits := map[karasuv1.UsageEnding]float64{}, 0.0
	for _, row := range rows {
		var requested, peak, limit, seconds float64
		if _, err := fmt.Sscan(strings.Join(row[3:], " "), &requested, &peak, &limit, &seconds); err != nil {
			b.Fatal(err)
		}
		source, name, own := row[0], row[0]+"/"+row[1], script{uint32(requested), uint32(limit)}
		j := cmp.Or(jobs[name], &job{present: own})
		jobs[name] = j
		// Every recorded run has completed, so it needed no more than its user asked for.
		neededMiB, neededSeconds := min(max(uint32(peak), lowestMiB), own.mib), min(uint32(seconds), cmp.Or(own.seconds, unlimited))
		asked[source] += requested * seconds
		endings := map[karasuv1.UsageEnding]bool{}
		for !endings[completed] {
			before, run := j.present, j.present.run(neededMiB, neededSeconds)
			got[source] += float64(before.mib) * seconds
			j.runs, endings[run.GetEnding()] = append(j.runs, run), true
			if endings[completed] {
				j.present = next(before, j.runs)
			} else if j.present = before.taking(Advise(j.runs)); j.present == before {
				b.Fatalf("the advice repeats the request of %v", run)
			}
			if j.present != before {
				edits++
			}
		}
		for ending := range endings {
			lost[ending]++
		}
	}
	runs := float64(len(rows))
	saved := 0.0
	for source := range asked {
		saved += (1 - got[source]/asked[source]) / float64(len(asked))
	}
	b.ReportMetric(100*saved, "%saved")
	b.ReportMetric(100*lost[outOfMemory]/runs, "%killed")
	b.ReportMetric(100*lost[timedOut]/runs, "%timed-out")
	b.ReportMetric(100*edits/runs, "edits/100-runs")
	b.ReportMetric(runs, "runs")
}
