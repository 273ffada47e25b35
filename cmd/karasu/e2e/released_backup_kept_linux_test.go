package e2e

import (
	"os"
	"path/filepath"
	"testing"
)

// The migration of release 0.16.0 deleted the records of a home that had neighbours, and only its backup has them.
func TestReleasedBackupWithDeletedRecordsIsKept(t *testing.T) {
	withKeptRelease(t, "0.16.0", func(t *testing.T, r release, o *organisation) {
		const earlier = "the backup of the earlier migration"
		usedBy(r, func() {
			o.configure("released", "")
			o.start()
		}, o)
		writeFile(t, o.home, "former-neighbours.json", "{}")
		writeFile(t, o.home, "before-migration.tar.gz", earlier)
		o.start()
		if kept, err := os.ReadFile(filepath.Join(o.home, "before-migration-to-0.16.0.tar.gz")); string(kept) != earlier {
			t.Errorf("the earlier backup is %q: %v", kept, err)
		}
		o.must("restore", "--verify", filepath.Join(o.home, "before-migration.tar.gz"))
	})
}
