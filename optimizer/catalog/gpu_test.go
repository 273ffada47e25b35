package catalog

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model/gpu"
)

func TestEveryBuiltinGPUHasAModel(t *testing.T) {
	for _, m := range Builtin().MachineTypes("") {
		if _, isKnown := gpu.Lookup(m.GPUModel); isKnown != (m.GPUs > 0) {
			t.Errorf("%s has %d GPUs of the model %q", m.Name, m.GPUs, m.GPUModel)
		}
	}
}

func TestGPUModelOfAFile(t *testing.T) {
	load := func(name, text string) (*Catalog, error) {
		path := filepath.Join(t.TempDir(), name)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return Load(Builtin(), path)
	}
	const header = "cloud,machine_type,vcpus,memory_gib,gpus,gpu_model\n"
	const table = header + "lab,big,64,512,4,NVIDIA A100-SXM4-80GB\nlab,mig,64,512,7,a100_1g.10gb\naws,g5.xlarge,,,0,\naws,g6.xlarge,,,1,\n"
	const toml = "[[machine]]\ncloud = 'lab'\nmachine_type = 'pc'\nvcpus = 8\nmemory_gib = 32\ngpus = 1\ngpu_model = 'RTX 3090'\n"
	for _, tc := range []struct{ file, text, cloud, machineType, want string }{
		{"a.csv", table, "lab", "big", "a100-80"},
		{"a.csv", table, "lab", "big-8cpu-1gpu", "a100-80"},
		{"a.csv", table, "lab", "big-8cpu", ""},
		{"a.csv", table, "lab", "mig", "a100-1g-10gb"},
		{"a.csv", table, "aws", "g5.xlarge", ""},
		{"a.csv", table, "aws", "g6.xlarge", "l4"},
		{"a.toml", toml, "lab", "pc", "rtx3090"},
	} {
		c, err := load(tc.file, tc.text)
		if err != nil {
			t.Fatal(err)
		}
		if m, err := c.Lookup(tc.cloud, tc.machineType); err != nil || m.GPUModel != tc.want {
			t.Errorf("%s has the model %q, want %q: %v", tc.machineType, m.GPUModel, tc.want, err)
		}
	}
	if _, err := load("a.csv", header+"lab,big,64,512,,T4\n"); err == nil || !strings.Contains(err.Error(), "a.csv:2: gpu_model") {
		t.Errorf("a model without GPUs gives the error %v", err)
	}
}

func TestEachCloudsDefaultsCoverItsCurrentGPUs(t *testing.T) {
	for cloud, want := range map[string]string{
		"aws": "t4 a10g l4 l40s a100-40 h100-sxm pro6000", "gcp": "l4 a100-40 a100-80 h100-sxm pro6000", "azure": "t4 a10 a100-80 h100-nvl h100-sxm",
	} {
		space, err := Builtin().DefaultSpace(cloud, Need{Accelerators: true})
		if err != nil {
			t.Fatal(err)
		}
		hasOneNode := map[string]bool{}
		for _, c := range space {
			if c.Machine.GPUs == 0 || c.Machine.USDPerHour == 0 {
				t.Errorf("%s has no GPU or no price", c.Configuration)
			}
			hasOneNode[c.Machine.GPUModel] = hasOneNode[c.Machine.GPUModel] || c.Configuration.ScaleOut == 1
		}
		for name := range strings.FieldsSeq(want) {
			if !hasOneNode[name] {
				t.Errorf("%s has no single node with the model %s", cloud, name)
			}
		}
	}
}

func TestATypeOfGPUHasThePriceOfItsPartitionAndIsNoDefault(t *testing.T) {
	node := Partition{Name: "gpu", VCPUs: 16, MemoryGiB: 64, GPUs: 4, MinNodes: 1, MaxNodes: 4}
	t4, a100 := node, node
	t4.Name, t4.GPUType, t4.Parent = "gpu.tesla_t4", "tesla_t4", "gpu"
	a100.Name, a100.GPUType, a100.Parent = "gpu.a100", "a100", "gpu"
	c, err := Builtin().WithCluster("sinfo", Cluster{Infrastructure: "slurm", Partitions: []Partition{node, t4, a100}})
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "prices.csv")
	if err := os.WriteFile(path, []byte("cloud,machine_type,usd_per_hour,gpu_model\nslurm,gpu.a100,8,A100 80GB\nslurm,gpu,2,\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if c, err = Load(c, path); err != nil {
		t.Fatal(err)
	}
	if m, _ := c.WithGPUs("slurm", "gpu", "NVIDIA T4"); m.Name != t4.Name || m.USDPerHour != 2 || m.GPUModel != "t4" {
		t.Errorf("the T4s are %+v", m)
	}
	if m, _ := c.WithGPUs("slurm", "gpu", "a100"); m.USDPerHour != 8 || m.GPUModel != "a100-80" || m.GPUType != "a100" {
		t.Errorf("the A100s are %+v", m)
	}
	if defaults, err := c.DefaultMachineTypes("slurm", Need{Accelerators: true}); err != nil || len(defaults) != 1 {
		t.Errorf("the defaults are %+v: %v", defaults, err)
	}
}
