package e2e

import "testing"

// Commands up to 0.15.0 kept a search's trials in one file of the spool if their daemon was of 0.8.0.
func TestReleasedTrialsKeptForAnOlderDaemonStillCount(t *testing.T) {
	withRelease(t, "0.8.0", func(t *testing.T, _ release, site *organisation) {
		w := newWorkplace(t, site, taskScript).atSite()
		w.program = programOf("0.15.0")
		w.types(studyOfMD+"--max-runs 2"+submitMD, "", 0, "in 2 trials")
		w.program = binary
		w.types(resumeMD+submitMD, "", 3, "is too old")
		w.upgradeSite()
		w.types(resumeMD+"--max-runs 3"+submitMD, "", 0, "resuming after 2 trials")
		w.elsewhere().types(resumeMD+submitMD, "", 0, "resuming after 3 trials", "Result: 24xmain-1cpu")
	})
}
