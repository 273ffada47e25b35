package catalog

import (
	"math"
	"regexp"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model"
)

func TestPricesWithinAFamilyAreProportional(t *testing.T) {
	// Accelerators, local SSDs, bare metal and the largest machines are priced apart from vCPUs.
	surcharged := regexp.MustCompile(`metal|lssd|ultramem|96xlarge`)
	type kind struct {
		family     string
		gibPerVCPU float64
	}
	first := map[kind]MachineType{}
	for _, k := range Builtin().order {
		m := Builtin().rows[k]
		if m.USDPerHour == 0 || m.Accelerated || m.GPUs > 0 || surcharged.MatchString(m.Name) {
			continue
		}
		like := kind{familyOf(m.Name), math.Round(10 * m.MemoryGiB / m.VCPUs)}
		other, seen := first[like]
		if !seen {
			first[like] = m
		} else if ratio := m.USDPerHour / m.VCPUs / (other.USDPerHour / other.VCPUs); math.Abs(ratio-1) > 0.05 {
			t.Errorf("a vCPU of %s costs %.2f times as much as one of %s", m.Name, ratio, other.Name)
		}
	}
	if len(first) < 100 {
		t.Errorf("only %d families were compared", len(first))
	}
	if m, _ := Builtin().Lookup("azure", "Standard_E8ads_v5"); m.USDPerHour != 0.524 {
		t.Errorf("%s costs $%g", m.Name, m.USDPerHour)
	}
}

func TestDBUsAreThePublishedOnes(t *testing.T) {
	for _, c := range []struct {
		cloud, name string
		dbus        float64
		estimated   bool
	}{
		{"aws", "c6g.2xlarge", 1.54, false},
		{"aws", "c8g.2xlarge", 2.15, false},
		{"aws", "m5.xlarge", 0.69, false},
		{"aws", "r8gd.12xlarge", 18, false},
		{"aws", "i3.large", 0.75, false},
		{"aws", "g5.4xlarge", 2.2, false},
		{"azure", "Standard_DS3_v2", 0.75, false},
		{"azure", "Standard_DS13_v2", 2, false},
		{"azure", "Standard_E16ds_v5", 5.5, false},
		{"azure", "Standard_D32ads_v6", 10.2, false},
		{"gcp", "n2-highmem-16", 3.84, false},
		{"gcp", "c4a-standard-8-lssd", 2.8, false},
		{"aws", "m9g.2xlarge", 2.28, true}, // no fewer than its predecessor
		{"aws", "exec-4c-16g", 0.75, true},
	} {
		on := c.cloud + "-databricks"
		prices, err := Builtin().WithCosts(map[string]CostSettings{on: {USDPerDBU: new(1.0)}})
		if err != nil {
			t.Fatal(err)
		}
		m, err := prices.Lookup(on, c.name)
		if err != nil {
			t.Fatal(err)
		}
		got, basis := prices.Rate(on, m).WorkerUSDPerHour-m.USDPerHour, prices.CostBasis(on, m)
		if math.Abs(got/c.dbus-1) > 0.01 || strings.Contains(basis, "estimated DBU") != c.estimated {
			t.Errorf("%s has %.3g DBUs, want %g. %s", c.name, got, c.dbus, basis)
		}
	}
}

func TestGlueIsPricedByVersion(t *testing.T) {
	m, err := Builtin().Lookup("aws-glue", "exec-4c-16g")
	if err != nil {
		t.Fatal(err)
	}
	for billing, want := range map[model.Billing]float64{
		{}: 0.44, {GlueVersion: 5}: 0.44, {GlueVersion: 6}: 0.308, {GlueVersion: 7}: 0.308, {GlueVersion: 6, Flex: true}: 0.203,
	} {
		r := Builtin().LoggedRate("aws-glue", m, billing)
		if math.Abs(r.WorkerUSDPerHour-want)+math.Abs(r.DriverUSDPerHour-want) > 1e-9 {
			t.Errorf("%+v: got %+v, want $%g per DPU-hour", billing, r, want)
		}
	}
}

func TestBareMetalCostsAsMuchAsItsVirtualTwin(t *testing.T) {
	for metal, twin := range map[string]string{"m5.metal": "m5.24xlarge", "c6i.metal": "c6i.32xlarge", "r7i.metal-24xl": "r7i.24xlarge"} {
		a, _ := Builtin().Lookup("aws-ec2", metal)
		b, _ := Builtin().Lookup("aws-ec2", twin)
		if a.USDPerHour == 0 || a.USDPerHour != b.USDPerHour {
			t.Errorf("%s costs $%g, and %s $%g", metal, a.USDPerHour, twin, b.USDPerHour)
		}
	}
}
