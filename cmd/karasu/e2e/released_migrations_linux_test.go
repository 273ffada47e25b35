package e2e

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestReleasedRunCommands(t *testing.T) { sinceRelease(t, "0.5.0", testRunCommands) }

// testRunCommands checks that each job is treated as its own release treated it.
func testRunCommands(t *testing.T, r release, o *organisation) {
	const (
		fixed    = "run --job foam --target 2h %s -- sbatch --wait --nodes 4 --ntasks 8 --wrap true"
		submits  = "run --job plain --baseline 2xm5.xlarge -- sbatch --parsable --nodes {nodes} --wrap true"
		withText = "run --job text --baseline 2xm5.xlarge --no-detached -- echo out-{trial} {nodes}"
	)
	_, submitted := o.useSlurmStandIns()
	o.start()
	history := "infrastructure,framework,algorithm,job,machine_type,nodes,runtime_s,start\n"
	for day := range 10 {
		history += fmt.Sprintf("aws-ec2,mpi,foam,foam,m5.xlarge,4,%d,%d\n", 600+day, time.Now().AddDate(0, 0, day-10).Unix())
	}
	o.importTable(history)
	isResized := func(flags string) bool {
		submitted()
		o.line(fmt.Sprintf(fixed, flags))
		o.line(fmt.Sprintf(fixed, ""))
		return slices.ContainsFunc(submitted(), func(options string) bool { return !strings.Contains(options, "--nodes 4 --ntasks 8") })
	}
	behaviour := func() string {
		_, notes, _ := o.run(strings.Fields(submits)...)
		return fmt.Sprintf("resizes %t, waits %t, fills %t", isResized(""), strings.Contains(notes, "after 10m"), !strings.Contains(o.line(withText), "{trial}"))
	}
	want := fmt.Sprintf("resizes %t, waits %[1]t, fills %[1]t", r.version != "0.5.0")
	before := behaviour()
	o.upgrade()
	if after := behaviour(); before != want || after != want {
		t.Errorf("the release %s, and the upgrade %s; want %s", before, after, want)
	}
	if !isResized("--manage") {
		t.Error("the job is not resized although its user asked")
	}
	for _, option := range []string{"--hold", "--begin=tomorrow"} {
		if out := o.line("run --job new --baseline 2xm5.xlarge -- sbatch --parsable --nodes {nodes} --wrap true " + option); out != "7\n" {
			t.Errorf("with %s, got %q instead of the job's ID", option, out)
		}
	}
}

// The home has already inherited the holds of all releases when one of them raises new ones.
func TestReleasedHoldsOutlastADowngradeAndAnUpgrade(t *testing.T) {
	withRelease(t, "0.12.0", func(_ *testing.T, _ release, o *organisation) {
		released := o.program
		o.start()
		o.upgrade()
		o.stop()
		o.program = released
		o.start()
		before := o.importDoubtfulJobs("mpi")
		o.upgrade()
		o.expectPublishedJobs(before)
	})
}
