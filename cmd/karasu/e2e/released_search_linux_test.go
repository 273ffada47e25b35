package e2e

import (
	"fmt"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model/modeltest"
)

func TestReleasedShortStudy(t *testing.T) { sinceRelease(t, "0.8.0", testUnfinishedShortStudy) }

// testUnfinishedShortStudy upgrades a study whose unit, plan and trials are in its spool, and whose runs have timings.
func testUnfinishedShortStudy(t *testing.T, _ release, o *organisation) {
	w := newWorkplace(t, o, shortScript)
	w.line(studyOfMD + shortFlags + "--max-runs 1" + submitMD)
	runs := w.answer("runs list")
	w.upgrade()
	covers(t, "runs", runs, w.answer("runs list"), true)
	w.line("share publish") // this fails unless the home recognises its history
	// Releases before 0.10.0 resized the job after its only trial. It now keeps its own size, in the same unit.
	w.types(optionsOfMD, "", 0, "--nodes=1 --ntasks=2 --ntasks-per-node=2 --partition=main\n", "unfinished")
	w.types(resumeMD+"--max-runs 2"+submitMD, "", 0, "resuming after 1 trial", "a size counts tasks", "in 2 trials")
	w.restore()
	w.types(resumeMD+submitMD, "", 0, "Result: 4xmain-1cpu", "extrapolated")
	w.submitted()
	w.types(resumeMD+"--work 18000000"+submitMD, "", 0, "is read again", "Result: 4xmain-1cpu")
	if jobs := strings.Join(w.submitted(), ""); jobs != "" {
		t.Errorf("reading the trials again has submitted %s", jobs)
	}
	w.hasNoCheckpoint()
}

func TestReleasedBackupOfAShortStudy(t *testing.T) {
	withRelease(t, "0.8.0", func(t *testing.T, _ release, o *organisation) {
		w := newWorkplace(t, o, shortScript)
		w.line(studyOfMD + shortFlags + "--max-runs 1" + submitMD)
		w.restore() // its backup lacks the plan
		w.upgrade()
		w.types(resumeMD+submitMD, "", 1, "no trial was started")
		w.hasNoCheckpoint()
	})
}

func TestReleasedLogsKeepTheirSizes(t *testing.T) { sinceRelease(t, "0.1.0", testStoredLogs) }

// testStoredLogs checks that the corrections of stored logs allow for the fields that a release did not write.
func testStoredLogs(t *testing.T, _ release, o *organisation) {
	o.configure("released", "[[workload]]\nname = '.*'\njob = 'logs'\nalgorithm = 'sql'\n")
	o.start()
	for _, name := range []string{"v3.2.1-dynamic-allocation.zstd", "v1.6.1-dynamic-allocation", "v3.0-yarn", "platform-databricks-aws", "platform-emr"} {
		o.must("import", "spark", modeltest.Data(t, "spark-events/"+name), "--infrastructure", "aws-ec2", "--machine-type", "m5.xlarge")
	}
	sizes := func() object {
		byOrigin := object{}
		for _, run := range o.answer("runs list").(object)["runs"].([]any) {
			byOrigin[run.(object)["origin"].(string)] = run.(object)["configuration"]
		}
		return byOrigin
	}
	want := sizes()
	o.upgrade()
	covers(t, "sizes", want, sizes(), true)
}

// upgradeSite keeps the address of the site's API.
func (w *workplace) upgradeSite() {
	w.daemon.stop()
	w.daemon.configure("uni", fmt.Sprintf("[api]\ntcp = %q\n", w.daemon.listener("serving the API")))
	w.daemon.program = binary
	w.daemon.start()
}

func TestReleasedSearchIsInTheFirstBackup(t *testing.T) {
	sinceRelease(t, "0.7.0", func(t *testing.T, r release, o *organisation) {
		w := newWorkplace(t, o, coreScript)
		usedBy(r, func() { w.line(studyOfMD + "--max-runs 2" + submitMD) }, o)
		w.start()
		w.restore()
		w.types(optionsOfMD, "", 0, "--cpus-per-task=")
		w.types(resumeMD+submitMD, "", 0, "resuming after 2 trials", "Result: 4xmain-1cpu")
	}, andLater("0.7.0", "0.15.0")...)
}
