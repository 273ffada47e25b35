package cluster

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
)

func machine(t *testing.T, name string) catalog.MachineType {
	t.Helper()
	for _, cloud := range catalog.Builtin().Clouds() {
		if m, err := catalog.Builtin().Lookup(cloud, name); err == nil {
			return m
		}
	}
	t.Fatalf("%s is not in the catalog", name)
	return catalog.MachineType{}
}

func TestPlatformOf(t *testing.T) {
	for label, want := range map[string]string{
		"aws-emr": EMR, "AWS-EMR-Serverless": EMRServerless, "aws-emr-on-eks": EMROnEKS, "aws-eks": Kubernetes, "gcp-gke": Kubernetes,
		"databricks-azure": Databricks, "gcp-dataproc": Dataproc, "aws-ec2": "", "glued": "", "": "",
	} {
		if got := PlatformOf(label).Name; got != want {
			t.Errorf("%q is %q, want %q", label, got, want)
		}
	}
}

// The figures are the vendors', as cited in platform.go.
func TestGrantsAreWithinTheVendorsFigures(t *testing.T) {
	for label, documentedMiB := range map[string]map[string]float64{
		EMR: {
			"c4.large": 1792, "m1.large": 5120, "c6g.xlarge": 5632, "m5zn.xlarge": 11520, "m6g.xlarge": 11712, "m5.xlarge": 12288,
			"m5zn.2xlarge": 11520, "r6g.xlarge": 23424, "m5zn.3xlarge": 38656, "m6g.4xlarge": 54272, "r5.24xlarge": 778240,
		},
		Dataproc:   {"n1-standard-4": 12288},
		Databricks: {"Standard_F4s": 2517},
	} {
		for name, limit := range documentedMiB {
			if got := PlatformOf(label).Grant(machine(t, name)).MemoryGiB * mibPerGiB; got > limit || got < 0.8*limit {
				t.Errorf("%s grants %.0f MiB of a %s, but %.0f are assumed", label, limit, name, got)
			}
		}
	}
}

func TestKubernetesGrantIsWithinGKEsReservations(t *testing.T) {
	for _, m := range catalog.Builtin().MachineTypes("gcp") {
		reserved, from := 0.1, 0.0
		for _, band := range []struct{ toGiB, share float64 }{{4, 0.25}, {8, 0.2}, {16, 0.1}, {128, 0.06}, {1e6, 0.02}} {
			reserved += band.share * max(min(m.MemoryGiB, band.toGiB)-from, 0)
			from = band.toGiB
		}
		if got := kubernetesGrant(m); got.MemoryGiB > m.MemoryGiB-reserved || got.VCPUs >= m.VCPUs {
			t.Errorf("%s with %+v is assumed to grant %+v", m.Name, m.Resources, got)
		}
	}
}

func TestOfferedMachineTypes(t *testing.T) {
	for label, types := range map[string]struct{ offered, refused string }{
		EMR:        {"m5.xlarge m4.large c7i-flex.2xlarge g5.12xlarge p5.48xlarge", "t3.large t3.xlarge r4.large m5.large c7g.medium p5.4xlarge hpc6a.48xlarge"},
		Dataproc:   {"n2-standard-4 e2-standard-2 c4a-highmem-8 g2-standard-8", "e2-medium f1-micro n1-standard-1 h3-standard-88 m5.xlarge"},
		Databricks: {"c7i.xlarge i3.large n2-highcpu-16 Standard_F4s_v2", "t3.xlarge n2-highcpu-8 n2-standard-2 Standard_D2s_v5"},
		Kubernetes: {"t3.large e2-medium", ""},
	} {
		for _, name := range strings.Fields(types.offered + " " + types.refused) {
			want := strings.Contains(" "+types.offered+" ", " "+name+" ")
			if got := PlatformOf(label).OffersMachine(machine(t, name)); got != want {
				t.Errorf("%s offers %s: %t", label, name, got)
			}
		}
	}
}

func TestDatabricksNeedsAVolumeWithoutLocalDisks(t *testing.T) {
	for name, want := range map[string]bool{
		"c7i.xlarge": true, "m4.xlarge": true, "r7iz.xlarge": true, "p3.2xlarge": true, "c5n.xlarge": true,
		"m5d.xlarge": false, "m6idn.xlarge": false, "i3.xlarge": false, "g5.xlarge": false, "z1d.xlarge": false, "n2-standard-4": false,
	} {
		if got := PlatformOf(Databricks).NeedsVolume(machine(t, name)); got != want {
			t.Errorf("%s needs a volume: %t", name, got)
		}
	}
}

func TestHeapAndOverheadFillAnExecutor(t *testing.T) {
	const sparkMinHeapMiB = 450
	random := rand.New(rand.NewPCG(58, 1))
	for range 500 {
		p := platforms[random.IntN(len(platforms))]
		shape := model.ExecutorShape{Cores: 4, MemoryGiB: minExecutorGiB + 700*random.Float64()*random.Float64()*random.Float64()}
		heap, overhead := p.SplitMemory(shape)
		defaultOverhead := max(float64(heap)*max(p.overheadFactor, sparkOverheadFactor), minOverheadMiB)
		if heap+overhead != int(shape.MemoryGiB*mibPerGiB) || heap < sparkMinHeapMiB || float64(overhead) < defaultOverhead-1e-6 {
			t.Fatalf("%s splits %g GiB into %d and %d MiB", p.Name, shape.MemoryGiB, heap, overhead)
		}
	}
}
