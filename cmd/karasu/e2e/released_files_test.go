package e2e

import (
	"path/filepath"
	"testing"
)

// exportsRecordsAndARetraction starts a home, and writes two files beside it: one with the records of two jobs, and
// one after it has retracted the second.
func (o *organisation) exportsRecordsAndARetraction() {
	o.start()
	o.importSweep("kept", "m5.xlarge", 4000)
	o.importSweep("retracted", "r5.xlarge", 3000)
	o.line("share publish")
	o.must("records", "export", o.home+"-records.karasu")
	o.line("share retract --job retracted")
	o.line("share publish")
	o.must("records", "export", o.home+"-retraction.karasu")
}

// importsFilesOf checks that the files of [organisation.exportsRecordsAndARetraction] take effect.
func (o *organisation) importsFilesOf(author *organisation) {
	o.t.Helper()
	for i, file := range []string{author.home + "-records.karasu", author.home + "-retraction.karasu"} {
		o.must("records", "import", file)
		if got, want := o.status().ReceivedRecords, 4-2*i; got != want {
			o.t.Errorf("%s has %d records after importing %s, want %d", o.home, got, filepath.Base(file), want)
		}
	}
}

func TestReleasedRecordFiles(t *testing.T) {
	sinceRelease(t, "0.4.0", func(t *testing.T, r release, old *organisation) {
		current := newOrganisation(t, "current", "")
		usedBy(r, func() {
			old.exportsRecordsAndARetraction()
			other := newOrganisation(t, "other", "")
			other.exportsRecordsAndARetraction()
			old.importsFilesOf(other)
		}, old)
		current.start()
		current.importsFilesOf(old)
	}, "0.4.0", "0.15.0")
}
