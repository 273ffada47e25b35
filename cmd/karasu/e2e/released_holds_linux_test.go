package e2e

import (
	"fmt"
	"math"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestReleasedHoldsOutlastAnUpgrade(t *testing.T) {
	sinceRelease(t, "0.11.0", testHoldsOutlastAnUpgrade, andLater("0.11.0", "0.12.0", "0.15.0")...)
}

// testHoldsOutlastAnUpgrade checks that an upgrade publishes no further job, and neither does a later start.
func testHoldsOutlastAnUpgrade(_ *testing.T, r release, o *organisation) {
	before := used(r, func() []string {
		o.start()
		return o.importDoubtfulJobs("mpi")
	}, o)
	o.start()
	o.expectPublishedJobs(before)
	o.stop()
	o.start()
	o.expectPublishedJobs(before)
}

// Release 0.14.0 made vllm well known, and so judges its curves by other rules.
func TestReleasedHoldsOutlastANewStyleOfTheirFramework(t *testing.T) {
	withKeptRelease(t, "0.13.0", func(t *testing.T, r release, o *organisation) {
		before := used(r, func() []string {
			o.start()
			user := person{organisation: o}
			for i, framework := range []string{"vllm", "llama.cpp", "openmm", "spark"} {
				labels := fmt.Sprintf(" --job j%d --infrastructure aws-ec2 --framework %s --algorithm sort", 1000+i, framework)
				user.line("search start --machine-types m5.xlarge --nodes 1,2,4 --target 3h" + labels)
				for _, nodes := range []int{1, 2, 4} {
					user.line(fmt.Sprintf("search report --job j%d --config %dxm5.xlarge --runtime %d", 1000+i, nodes, 100+9600/nodes))
				}
				later := time.Now().Add(time.Minute).Unix()
				table := writeFile(t, t.TempDir(), "later.csv", fmt.Sprintf("nodes,runtime_s,start\n8,9,%d\n16,8,%[1]d\n", later))
				user.line("import csv --machine-type m5.xlarge " + table + labels)
			}
			return o.importDoubtfulJobs("vllm")
		}, o)
		o.start()
		o.expectPublishedJobs(before)
	})
}

// importDoubtfulJobs imports jobs of which each release holds some, and returns those that it publishes.
func (o *organisation) importDoubtfulJobs(framework string) (published []string) {
	changing, weekly := 400, 35
	if *keepsHomes { // these fit into an archive, and include jobs that only 0.11.0 or only 0.12.0 holds
		changing, weekly = 40, 14
	}
	jobs := changing + weekly
	table := writeFile(o.t, o.t.TempDir(), "runs.csv", historiesWithArguments(changing)+historiesWithWeeklyLoads(changing, weekly))
	o.must("import", "csv", table, "--infrastructure", "aws-ec2", "--framework", framework, "--algorithm", "solver", "--machine-type", "m5.xlarge")
	o.must("share", "publish")
	if published = o.previewedJobs(); len(published) >= jobs {
		o.t.Fatalf("%d jobs are published; want some of %d", len(published), jobs)
	}
	return published
}

func (o *organisation) previewedJobs() []string {
	return slices.Compact(regexp.MustCompile(`(?m)^Job j\d+`).FindAllString(o.must("share", "preview"), -1))
}

// expectPublishedJobs checks that some jobs are published, and none that was not before.
func (o *organisation) expectPublishedJobs(before []string) {
	o.t.Helper()
	o.must("share", "publish")
	after := o.previewedJobs()
	o.t.Logf("%d jobs were published, and now %d", len(before), len(after))
	if len(after) == 0 {
		o.t.Error("no job is published")
	}
	for _, job := range after {
		if !slices.Contains(before, job) {
			o.t.Errorf("%s was held, and is now published", job)
		}
	}
}

// historiesWithArguments returns a table of jobs with flat, linear or superlinear curves and cliffs, whose arguments change.
func historiesWithArguments(jobs int) string {
	random := rand.New(rand.NewPCG(1, 1))
	oneOf := func(values ...float64) float64 { return values[random.IntN(len(values))] }
	var table strings.Builder
	table.WriteString("job,nodes,arg.k,runtime_s,start\n")
	for job := range jobs {
		exponent, cliffNodes, cliffFactor := oneOf(0.1, 1, 1.2), oneOf(2, 4), oneOf(1, 3, 10)
		start := 1_790_000_000
		for _, workDoublings := range random.Perm(4)[:2+random.IntN(2)] {
			for _, nodeDoublings := range random.Perm(5)[:2+random.IntN(4)] {
				work, nodes := math.Ldexp(2, workDoublings), math.Ldexp(1, nodeDoublings)
				seconds := 300 * work / math.Pow(nodes, exponent) * (1 + 0.01*random.NormFloat64())
				if nodes < cliffNodes {
					seconds *= cliffFactor
				}
				start += 24 * 3600
				fmt.Fprintf(&table, "j%d,%g,%g,%.1f,%d\n", job, nodes, work, seconds, start)
			}
		}
	}
	return table.String()
}

// historiesWithWeeklyLoads returns further rows of that table. The jobs scale well, but release 0.12.0 compared their sizes
// by the heavy nights beside a move, and doubted the result.
func historiesWithWeeklyLoads(first, jobs int) string {
	var table strings.Builder
	for job := range jobs {
		for night := range 42 {
			nodes := 2 << (night / 14)
			seconds := 100 + 8000/nodes + night%3
			if night%7 == job%7 {
				seconds *= 2 + job/7
			}
			fmt.Fprintf(&table, "j%d,%d,,%d,%d\n", first+job, nodes, seconds, 1_790_000_000+night*24*3600)
		}
	}
	return table.String()
}
