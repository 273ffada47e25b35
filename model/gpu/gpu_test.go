package gpu

import (
	"math"
	"testing"
)

func TestParse(t *testing.T) {
	for want, spellings := range map[string][]string{
		"t4":         {"T4", "Tesla T4", "nvidia-tesla-t4", "tesla_t4", "T4 16 GB"},
		"v100":       {"V100", "Tesla V100-PCIE-16GB", "v100_sxm2"},
		"v100-32":    {"Tesla V100-SXM3-32GB", "v100-32g", "v100l"},
		"a100":       {"A100", "nvidia_a100", "a100-pcie", "A100 SXM4"},
		"a100-40":    {"NVIDIA A100-PCIE-40GB", "a100_40"},
		"a100-80":    {"NVIDIA A100 80GB PCIe", "nvidia_a100-sxm4-80gb", "A100 (80 GB)", "a100fat"},
		"h100":       {"H100", "h100-80", "H100 94GB"},
		"h100-sxm":   {"nvidia_h100_80gb_hbm3", "H100 SXM5"},
		"h100-pcie":  {"NVIDIA H100 PCIe"},
		"h100-nvl":   {"NVIDIA H100 NVL", "H100 NVL 94GB HBM3"},
		"h200":       {"NVIDIA H200", "h200-sxm-141gb"},
		"a10":        {"nvidia_a10"},
		"a10g":       {"A10G"},
		"l40s":       {"NVIDIA L40S"},
		"rtx3090":    {"3090", "RTX 3090", "NVIDIA GeForce RTX 3090", "geforce_rtx_3090"},
		"rtx3090ti":  {"3090 Ti"},
		"a6000":      {"NVIDIA RTX A6000", "rtxa6000"},
		"ada6000":    {"RTX 6000 Ada", "rtx6000ada"},
		"quadro6000": {"Quadro RTX 6000"},
		"pro6000":    {"NVIDIA RTX PRO 6000 Blackwell Server Edition"},
		"mi250x":     {"AMD Instinct MI250X", "MI250X 128GB", "mi250x_64gb"},
		"mi250":      {"MI 250"},
	} {
		for _, spelling := range spellings {
			if got := Parse(spelling); got != want {
				t.Errorf("Parse(%q) = %q, want %q", spelling, got, want)
			}
		}
	}
}

func TestUnclearNamesAreUnknownAndStayApart(t *testing.T) {
	spellingOf := map[string]string{}
	for _, spelling := range []string{
		"tesla", "gpu", "rtx6000", "RTX 5000", "6000", "48gb", "4", "Quadro 6000", "ampere", "昇腾 910", "寒武纪 910",
		"a100_1g.5gb", "a100_3g.40gb", "a100_7g.80gb", "1g.10gb", "NVIDIA A100-SXM4-40GB MIG 2g.10gb", "A10-4Q", "a100-20",
		"RTX 4090 Laptop GPU", "RTX 4090 D", "RTX 3080 12GB", "RTX 4000 SFF Ada", "2xA100", "A100 x4", "a2-highgpu-1g", "p4d",
	} {
		name := Parse(spelling)
		if _, isKnown := Lookup(name); isKnown || name == "" {
			t.Errorf("Parse(%q) = %q, want an unknown name", spelling, name)
		}
		if other, isTaken := spellingOf[name]; isTaken {
			t.Errorf("%q and %q are both %q", other, spelling, name)
		}
		spellingOf[name] = spelling
	}
}

func TestEveryModelIsFoundByItsNameAndTitle(t *testing.T) {
	for name, spec := range loadTable().specs {
		if Parse(name) != name || Parse(spec.Title) != name {
			t.Errorf("%s is parsed as %q, and its title %q as %q", name, Parse(name), spec.Title, Parse(spec.Title))
		}
		if _, hasChip := Lookup(spec.Chip); !hasChip || !(spec.MemoryGiB > 0) || !(math.Abs(spec.LogScore()) < 3) {
			t.Errorf("%s has an implausible specification: %+v", name, spec)
		}
	}
}

func TestChipIsBetweenItsVariants(t *testing.T) {
	chip, _ := Lookup("a100")
	want := [3]float64{math.Log(math.Sqrt(1560*2040) / 900), math.Log(19.5 / 30), math.Log(312. / 150)}
	for i, rate := range chip.LogRates() {
		if math.Abs(rate-want[i]) > 1e-12 {
			t.Errorf("rate %d is %g, want %g", i, rate, want[i])
		}
	}
	if chip.MemoryGiB != 40 || math.Abs(3*chip.LogScore()-want[0]-want[1]-want[2]) > 1e-12 {
		t.Errorf("got %+v with the score %g", chip, chip.LogScore())
	}
}

func TestMemoryAndDoublePrecision(t *testing.T) {
	for _, want := range []Spec{
		{Name: "a100", MemoryGiB: 40, MaxMemoryGiB: 80, HasFastFP64: true},
		{Name: "a100-40", MemoryGiB: 40, MaxMemoryGiB: 40, HasFastFP64: true},
		{Name: "v100", MemoryGiB: 16, MaxMemoryGiB: 32, HasFastFP64: true},
		{Name: "mi250x", MemoryGiB: 64, MaxMemoryGiB: 64, HasFastFP64: true},
		{Name: "a40", MemoryGiB: 48, MaxMemoryGiB: 48},
		{Name: "b300", MemoryGiB: 270, MaxMemoryGiB: 270},
	} {
		got, _ := Lookup(want.Name)
		if got.MemoryGiB != want.MemoryGiB || got.MaxMemoryGiB != want.MaxMemoryGiB || got.HasFastFP64 != want.HasFastFP64 {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
}

func FuzzParse(f *testing.F) {
	for _, seed := range []string{"", "-", "NVIDIA A100-SXM4-80GB", "a100_3g.20gb", "İ100", "\xff"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, spelling string) {
		if name := Parse(spelling); Parse(name) != name {
			t.Errorf("%q is parsed as %q, and that as %q", spelling, name, Parse(name))
		}
	})
}
