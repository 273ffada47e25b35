package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

// useRelease replaces the program of a home whose daemon is stopped.
func (o *organisation) useRelease(version string) {
	o.program = programOf(version)
}

// startWithOversizedJob starts the daemon with the history of a Slurm job that tuning would shrink.
func (o *organisation) startWithOversizedJob() {
	o.start()
	history := "infrastructure,framework,algorithm,job,machine_type,nodes,runtime_s,start\n"
	for day := range 10 {
		history += fmt.Sprintf("aws-ec2,mpi,foam,foam,m5.xlarge,4,%d,%d\n", 600+day, time.Now().AddDate(0, 0, day-10).Unix())
	}
	o.importTable(history)
}

// submitsOversizedJob returns a function that runs that job twice with the home's program, and reports whether either
// run was resized.
func (o *organisation) submitsOversizedJob() (isResized func() bool) {
	_, submitted := o.useSlurmStandIns()
	return func() bool {
		o.t.Helper()
		submitted()
		for range 2 {
			o.line("run --job foam --target 2h -- sbatch --wait --nodes 4 --ntasks 8 --wrap true")
		}
		jobs := submitted()
		if len(jobs) != 2 {
			o.t.Fatalf("two runs have submitted %q", jobs)
		}
		return slices.ContainsFunc(jobs, func(options string) bool {
			return !strings.Contains(options, "--nodes 4 --ntasks 8") || strings.Count(options, "--nodes") > 1
		})
	}
}

func TestReleasedObservedJobWaitsForResume(t *testing.T) {
	withKeptRelease(t, "0.5.0", testObservedJob)
}

// Release 0.15.0 has stored that the job is only observed, both in the daemon and in the spool.
func TestReleasedJobWithStoredConventionsWaitsForResume(t *testing.T) {
	withKeptRelease(t, "0.15.0", testObservedJob)
}

func testObservedJob(t *testing.T, r release, o *organisation) {
	const (
		submits  = "run --job plain --baseline 2xm5.xlarge -- sbatch --parsable --nodes {nodes} --wrap true"
		withText = "run --job text --baseline 2xm5.xlarge --no-detached -- echo out-{trial} {nodes}"
	)
	isResized, storesConventions := o.submitsOversizedJob(), r.version == "0.15.0"
	staysObserved := func(under string) {
		t.Helper()
		if isResized() {
			t.Errorf("the job is resized under %s", under)
		}
	}
	usedBy(r, func() {
		o.startWithOversizedJob()
		if storesConventions { // it takes a job that has run as a script for one of 0.5.0
			o.line("run --job foam --target 2h -- true")
		}
		staysObserved("its own release")
		o.line(submits)
		o.line(withText)
	}, o)
	if storesConventions {
		staysObserved("today's command, before the daemon has started")
	}
	o.start()
	staysObserved("today's command")
	if err := os.RemoveAll(filepath.Join(o.home, "spool")); err != nil {
		t.Fatal(err)
	}
	staysObserved("that command on another host")
	o.stop()
	staysObserved("an outage")
	o.start()
	if status := o.line("tune status --job foam"); !strings.Contains(strings.Join(strings.Fields(status), " "), "karasu tune resume --job foam") {
		t.Errorf("the status does not say how to have the job tuned:\n%s", status)
	}
	o.line("tune resume --job foam")
	if !isResized() {
		t.Error("the job is not resized although its user asked")
	}

	if _, notes, _ := o.run(strings.Fields(submits)...); !strings.Contains(notes, "after 10m") || strings.Contains(notes, "observed") {
		t.Errorf("a job with a placeholder is not awaited and tuned:\n%s", notes)
	}
	if out := o.line(withText); strings.Contains(out, "{trial}") {
		t.Errorf("the placeholder is left in %q", out)
	}
}

func TestReleasedTunedSlurmJobStaysTuned(t *testing.T) {
	sinceRelease(t, "0.6.0", func(t *testing.T, r release, o *organisation) {
		isResized := o.submitsOversizedJob()
		before := used(r, func() bool {
			o.startWithOversizedJob()
			return isResized()
		}, o)
		if o.start(); !before || !isResized() {
			t.Errorf("the job is not resized both before and after the upgrade; before: %t", before)
		}
		for _, option := range []string{"--hold", "--begin=tomorrow"} {
			if out := o.line("run --job new --baseline 2xm5.xlarge -- sbatch --parsable --nodes {nodes} --wrap true " + option); out != "7\n" {
				t.Errorf("with %s, got %q instead of the job's ID", option, out)
			}
		}
	}, "0.6.0", "0.15.0")
}

// Up to release 0.15.0, such a job was taken for one that an earlier release had only observed.
func TestAJobThatMovesFromAScriptToSlurmIsNotOnlyObserved(t *testing.T) {
	t.Parallel()
	o := newHome(t, "new")
	o.line("init --org new --local --listen /ip4/127.0.0.1/tcp/0")
	o.useSlurmStandIns()
	o.start()
	o.line("run --job moved --no-detached -- sleep 1.2")
	o.stop()
	o.start()
	script := writeFile(t, t.TempDir(), "job.sh", "#!/bin/sh\n#SBATCH --nodes=4\nsrun ./sim\n")
	for _, job := range []string{"new", "moved"} {
		out, notes, _ := o.run("run", "--job", job, "--dry-run", "--", "sbatch", script)
		if !strings.Contains(out, "sbatch") || strings.Contains(notes, "observed") || !strings.Contains(notes, " on 4x") {
			t.Errorf("the job %s gets:\n%s%s", job, out, notes)
		}
	}
}

// The home has already inherited the holds of all releases when one of them raises new ones.
func TestReleasedHoldsOfADowngradeOutlastTheUpgrade(t *testing.T) {
	withKeptRelease(t, "0.12.0", func(_ *testing.T, r release, o *organisation) {
		before := used(r, func() []string {
			o.useRelease("0.15.0")
			o.start()
			o.stop()
			o.useRelease("0.12.0")
			o.start()
			return o.importDoubtfulJobs("mpi")
		}, o)
		o.start()
		o.expectPublishedJobs(before)
	})
}

func TestReleasedRestoreRefusesABackupOfAMigratedHome(t *testing.T) {
	withLastMigratedRelease(t, func(t *testing.T, _ release, o *organisation) {
		old, file := newHome(t, "old"), filepath.Join(t.TempDir(), "backup.tar.gz")
		old.program = o.program
		o.start()
		o.upgrade()
		o.must("backup", file)
		if _, errs, code := old.run("restore", file); code == 0 || !strings.Contains(errs, "restore it with the version that wrote it") {
			t.Errorf("the release exits with %d: %s", code, errs)
		}
		old.must("restore", filepath.Join(o.home, "before-migration.tar.gz"))
	})
}

// A change of the format that [lastMigrated] does not state yet fails here.
func TestReleasedDaemonOpensAHomeThatNeededNoMigration(t *testing.T) {
	withUnmigratedReleases(t, func(t *testing.T, _ release, o *organisation) {
		released := o.program
		o.start()
		o.importSweep("earlier", "m5.xlarge", 3000)
		o.upgrade()
		o.importSweep("later", "m5.xlarge", 4000)
		want := o.answer("runs list")
		o.backUp()
		o.stop()
		if _, err := os.Stat(filepath.Join(o.home, "before-migration.tar.gz")); err == nil {
			t.Fatal("the home was migrated, so raise lastMigrated")
		}

		restored := newHome(t, "restored")
		o.program, restored.program = released, released
		restored.must("restore", o.backupFile())
		for name, home := range map[string]*organisation{"opened again": o, "restored": restored} {
			home.start()
			covers(t, name, want, home.answer("runs list"), true)
			home.stop()
		}
	})
}
