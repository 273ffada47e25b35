package e2e

import (
	"strings"
	"testing"
)

// Release 0.13.0 stored the allocation of a single process as its baseline, which other clients then requested.
func TestReleasedAllocationIsNoLongerABaseline(t *testing.T) {
	withRelease(t, "0.13.0", func(t *testing.T, _ release, o *organisation) {
		released := o.program
		w := newWorkplace(t, o, "")
		w.runsSingleProcess(released, "2")
		w.stop()
		w.runsSingleProcess(binary, "5")
		w.start() // today's daemon
		w.eventually("the baseline is the script's node", func() bool {
			return strings.Contains(strings.Join(strings.Fields(w.line("tune status --json")), ""), `"baseline":{"machine_type":"main",`)
		})
		if options := w.line(optionsOfMD); options != "" {
			t.Errorf("the job gets %s", options)
		}
		w.runsSingleProcess(binary, "1")
		if sizes := w.storedSizes(); sizes[0] != "1xmain-2cpu" || sizes[len(sizes)-1] != "1xmain-1cpu" {
			t.Errorf("the runs have the sizes %q", sizes)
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
