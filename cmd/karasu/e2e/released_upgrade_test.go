package e2e

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"
)

func TestReleasedMachineTypesAndTrials(t *testing.T) {
	sinceRelease(t, "0.5.0", testAddedTypeAndTrial, "0.5.0", "0.15.0")
}

// useAddedTypeAndTrial gives a home training jobs on a type that 0.5.0 did not know, and a trial that it did not mark.
func (o *organisation) useAddedTypeAndTrial() {
	o.configure("released", "[share]\nthroughput = true\n")
	o.start()
	var lines strings.Builder
	for job := range 3 {
		line := func(minute int, fields string) {
			at := time.Now().AddDate(0, 0, -1-job).Add(time.Duration(minute) * time.Minute)
			fmt.Fprintf(&lines, `{"job":"t%d","time":%q,%s}`+"\n", job, at.Format(time.RFC3339), fields)
		}
		line(0, `"kind":"start","mode":"allreduce","batch":64,"machine_type":"p5en.48xlarge","topic":{"infrastructure":"aws-ec2","framework":"pytorch","algorithm":"resnet"}`)
		for i := range 45 {
			line(i+1, fmt.Sprintf(`"step":%d,"steps_per_second":%d,"workers":%d`, 900*(i+1), 15-i/15, 2<<(i/15)))
		}
		line(50, `"kind":"finish"`)
	}
	if _, errs, code := o.runInput(lines.String(), "elastic", "report", "-"); code != 0 {
		o.t.Fatal(errs)
	}
	o.line("search start --job s --infrastructure aws-ec2 --framework mpi --algorithm a")
	o.line("search report --job s --config 4xm5.xlarge --runtime 900")
}

func testAddedTypeAndTrial(t *testing.T, r release, o *organisation) {
	gpus := func() string {
		return regexp.MustCompile(`"worker_gpus": \d+`).FindString(o.line("share preview --json"))
	}
	released := o.program
	before := used(r, func() string {
		o.useAddedTypeAndTrial()
		return gpus()
	}, o)
	o.start()
	if after := gpus(); after != before || before == "" {
		t.Errorf("the upgrade publishes %s instead of %s", after, before)
	}

	if r.needsMigration() {
		rolledBack := newHome(t, "rolled-back")
		rolledBack.program = released
		rolledBack.must("restore", o.automaticBackup(r))
		rolledBack.must("fsck")
	}
}

func TestReleasedDuplicates(t *testing.T) { withKeptRelease(t, "0.6.0", testDuplicatedRow) }

// testDuplicatedRow has a row that the release stored twice, with different outcomes.
func testDuplicatedRow(t *testing.T, r release, o *organisation) {
	importRow := func(column, value string, flags ...string) string {
		table := "infrastructure,framework,algorithm,machine_type,nodes,runtime_s" + column + "\n" +
			"aws-ec2,mpi,md,m5.xlarge,2,900" + value + "\naws-ec2,mpi,md,m5.xlarge,4,500" + strings.Replace(value, "failed", "ok", 1) + "\n"
		return o.must(append([]string{"import", "csv", writeFile(t, t.TempDir(), "runs.csv", table), "--job", "md", "--json"}, flags...)...)
	}
	usedBy(r, func() {
		o.start()
		importRow("", "")
		importRow(",outcome", ",failed")
	}, o)
	o.start()
	if out := importRow(",verdict", ",failed"); !strings.Contains(out, "kept_as_repeat") {
		t.Errorf("the duplicate is not named: %s", out)
	}
	importRow(",verdict", ",failed", "--ignore", "verdict", "--replace")
	if runs := o.line("runs list --job md"); strings.Count(runs, "xm5.xlarge") != 2 || strings.Contains(runs, "failed") {
		t.Errorf("the duplicate remains:\n%s", runs)
	}
}
