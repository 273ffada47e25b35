package catalog

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func withFile(t *testing.T, text string) *Catalog {
	t.Helper()
	path := filepath.Join(t.TempDir(), "machines.csv")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	c, err := Load(Builtin(), path)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestHPCTypes(t *testing.T) {
	for _, want := range []struct {
		infrastructure, name string
		vcpus, gib, price    float64
	}{
		{"aws-ec2", "hpc6a.48xlarge", 96, 384, 2.88},
		{"aws-ec2", "hpc7g.8xlarge", 32, 128, 1.683},
		{"aws-ec2", "hpc7a.96xlarge", 192, 768, 0},
		{"azure", "Standard_HC44rs", 44, 352, 3.168},
		{"azure", "Standard_HB120-64rs_v3", 64, 448, 3.6},
	} {
		m, err := Builtin().Lookup(want.infrastructure, want.name)
		if err != nil || m.VCPUs != want.vcpus || m.MemoryGiB != want.gib || m.USDPerHour != want.price || m.Accelerated {
			t.Errorf("%s: %+v (%v)", want.name, m, err)
		}
	}
}

// Users had to define these types themselves, and their names were not published.
func TestOwnHPCTypeStaysPrivate(t *testing.T) {
	c := withFile(t, "cloud,machine_type,vcpus,memory_gib\nazure,Standard_HC44rs,44,352\n")
	m, err := c.Lookup("azure", "Standard_HC44rs")
	if err != nil || c.Public("azure", m) {
		t.Errorf("the user's type is public (%v)", err)
	}
}

func TestAzurePrefixIsNoSimilarity(t *testing.T) {
	if got := Builtin().Suggest("azure", "Standard_NP40x"); len(got) > 0 {
		t.Errorf("suggested %q for a size of another series", got)
	}
	if got := Builtin().Suggest("azure", "standard_D8sv3"); !slices.Contains(got, "Standard_D8s_v3") {
		t.Errorf("suggested %q for a typo", got)
	}
}

func TestOwnHPCTypeStaysTheDefaultSpace(t *testing.T) {
	c := withFile(t, "cloud,machine_type,vcpus,memory_gib\naws-hpc,hpc6a.48xlarge,96,384\n")
	machines, err := c.DefaultMachineTypes("aws-hpc", Need{})
	if err != nil || len(machines) != 1 || machines[0].Name != "hpc6a.48xlarge" {
		t.Errorf("default types: %v (%v)", machines, err)
	}
}
