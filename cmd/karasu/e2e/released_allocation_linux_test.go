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
		if out := w.runsSingleProcess(binary, "2"); !strings.Contains(out, "md on 1xmain-2cpu") {
			t.Errorf("today's client has lost the job's allocation:\n%s", out)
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
