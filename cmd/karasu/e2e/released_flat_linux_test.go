package e2e

import (
	"strings"
	"testing"
)

// Release 0.9.0 printed the result of a flat study as options. The job now keeps its own size until its user confirms that result.
func TestReleasedFlatStudyCanBeConfirmedPrivately(t *testing.T) {
	withRelease(t, "0.9.0", func(t *testing.T, _ release, o *organisation) {
		w := newWorkplace(t, o, "#SBATCH --nodes=8 --ntasks-per-node=8\necho $((600 + SLURM_NTASKS / 8)) >$ELAPSED")
		w.line(studyOfMD + "--min-runs 3" + submitMD) // enough runs to be published
		w.types(optionsOfMD, "", 0, "--nodes=1 ")
		w.upgrade()
		w.types("doctor", "", 0, "md (8xmain instead of 1xmain)", "jobs confirm")
		w.types("share approve --private", "", 2, "needs --job")
		w.types("share approve --private --job md", "n\n", 1, "nothing was confirmed")
		w.types(optionsOfMD, "", 0, "--nodes=8 ")

		w.types("share approve --private --job md --yes", "", 0, "Confirmed md")
		w.types(optionsOfMD, "", 0, "--nodes=1 ")
		w.line("share publish")
		if own, checks := w.status().OwnRecords, w.line("doctor"); own > 0 || strings.Contains(checks, "doubt") {
			t.Errorf("%d records are published, and the doctor says:\n%s", own, checks)
		}
		w.types("share retract --undo --job md", "", 0, "2 records shared")
	})
}
