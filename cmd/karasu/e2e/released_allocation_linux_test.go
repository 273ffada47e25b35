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
			writeFile(t, w.folder, "md.sh", "#!/bin/bash\n#SBATCH --nodes=1 --cpus-per-task="+run.cpus+anHour)
			w.program = run.client
			w.line(productionOfMD)
			if job, want := w.submitted()[0], "nodes=1 tasks=1 threads="+run.cpus; !strings.HasPrefix(job, want) {
				t.Errorf("%s submitted the job with %s, want %s", run.client, job, want)
			}
		}
		w.program = binary
	})
}
