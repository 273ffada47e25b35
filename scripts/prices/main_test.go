package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestAzureSizesComeFromTheirNames(t *testing.T) {
	const header = "cloud,machine_type,vcpus,memory_gib,usd_per_hour,price_date\n"
	const known = header + "gcp,n2-standard-4,4,16,0.2,2026-01-02\n"
	gcp, azure := filepath.Join(t.TempDir(), "gcp.csv"), filepath.Join(t.TempDir(), "azure.csv")
	for path, text := range map[string]string{gcp: known, azure: "machine_type,usd_per_hour\nStandard_E8s_v5,0.5\nStandard_Unknown,1\n"} {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	var out strings.Builder
	if err := run(&out, gcp, azure, "2026-03-04"); err != nil {
		t.Fatal(err)
	}
	if d := cmp.Diff(known+"azure,Standard_E8s_v5,8,64,0.5,2026-03-04\n", out.String()); d != "" {
		t.Errorf("(-want +got):\n%s", d)
	}
}
