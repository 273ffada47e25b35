package e2e

import (
	"strings"
	"testing"
)

// A released client applies any size that it is given, so it must not be given the allocation of an earlier run.
func TestReleasedClientSubmitsASingleProcessAsItIsWritten(t *testing.T) {
	sinceRelease(t, "0.7.0", func(t *testing.T, _ release, o *organisation) {
		released := o.program
		o.program = binary
		w := newWorkplace(t, o, "")
		for _, run := range []struct{ client, cpus string }{{binary, "2"}, {binary, "2"}, {released, "4"}, {released, "3"}, {binary, "5"}} {
			w.runsSingleProcess(run.client, run.cpus)
		}
	})
}

// Without the daemon, a client takes its size from the spool, which a newer client may have written.
func TestReleasedClientFindsNoAllocationInTheSpool(t *testing.T) {
	sinceRelease(t, "0.7.0", func(t *testing.T, _ release, o *organisation) {
		released := o.program
		o.program = binary
		w := newWorkplace(t, o, "")
		w.runsSingleProcess(binary, "2")
		w.runsSingleProcess(binary, "2")
		w.stop()
		w.runsSingleProcess(released, "4")
		w.runsSingleProcess(binary, "3")
	})
}

// Release 0.13.0 stored the allocation of a single process as its baseline, which other clients then requested.
func TestReleasedAllocationIsNoLongerABaseline(t *testing.T) {
	withRelease(t, "0.13.0", func(t *testing.T, _ release, o *organisation) {
		released := o.program
		w := newWorkplace(t, o, "")
		w.runsSingleProcess(released, "2")
		w.runsSingleProcess(binary, "3")
		w.runsSingleProcess(binary, "4")
		w.stop()
		w.runsSingleProcess(binary, "5")
		w.start() // today's daemon
		w.eventually("the baseline is the script's node", func() bool {
			return strings.Contains(strings.Join(strings.Fields(w.line("tune status --json")), ""), `"baseline":{"machine_type":"main",`)
		})
		if options := w.line(optionsOfMD); options != "" {
			t.Errorf("the job gets %s", options)
		}
		w.runsSingleProcess(released, "1")
		if sizes := w.storedSizes(); sizes[0] != "1xmain-2cpu" || sizes[len(sizes)-1] != "1xmain-1cpu" {
			t.Errorf("the runs have the sizes %q", sizes)
		}
	})
}

// In a personal home, whichever release is used next starts its own daemon.
func TestReleasedDaemonFindsNoAllocationToRequest(t *testing.T) {
	sinceRelease(t, "0.12.0", func(t *testing.T, _ release, o *organisation) {
		released := o.program
		o.program = binary
		w := newWorkplace(t, o, "")
		for range 3 {
			w.runsSingleProcess(binary, "2")
		}
		w.stop()
		w.program = released
		w.start()
		for _, cpus := range []string{"8", "8", "8", "4"} {
			w.runsSingleProcess(released, cpus)
		}
	})
}

// runsSingleProcess checks that a client submits a script with the CPUs that it asks for, and returns the client's output.
func (w *workplace) runsSingleProcess(client, cpus string) string {
	w.t.Helper()
	writeFile(w.t, w.folder, "md.sh", "#!/bin/bash\n#SBATCH --nodes=1 --cpus-per-task="+cpus+anHour)
	w.program = client
	out := w.types(productionOfMD, "", 0)
	w.program = binary
	if job, want := w.submitted()[0], "nodes=1 tasks=1 threads="+cpus; !strings.HasPrefix(job, want) {
		w.t.Errorf("%s submitted the job with %s, want %s", client, job, want)
	}
	return out
}
