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
