package catalog

import (
	"strings"

	"github.com/karasu-project/karasu/model/lazyregexp"
)

// The Databricks units per node-hour are based on instance-dbu-rates.csv of
// databrickslabs/lakemeter-oss 5770a77.

// familyDBUs are the units of 8 vCPUs, by [familyOf]. Other sizes are proportional, within 2%.
var familyDBUs = map[string]float64{
	"c5": 1.21, "c5a": 1.21, "c5ad": 1.37, "c5d": 1.21, "c5n": 1.55, "c6g": 1.54, "c6gd": 1.54, "c6i": 1.39, "c6id": 1.39, "c6in": 1.39,
	"c7a": 1.65, "c7g": 1.81, "c7gd": 1.81, "c7i": 1.53, "c8g": 2.15, "c8gd": 2.15,
	"d3": 3.2, "d3en": 3.36, "g4dn": 1.43, "p2": 2.44, "p3": 4.15, "x2gd": 2.92, "z1d": 2.66,
	"i2": 3, "i3": 2, "i3en": 2.9, "i4g": 2.48, "i4i": 2.75, "i7i": 3.9, "i8g": 4.13, "im4gn": 2.41, "is4gen": 3.83,
	"m4": 1.5, "m5": 1.37, "m5a": 1.23, "m5d": 1.37, "m5dn": 1.63, "m5n": 1.43, "m5zn": 2,
	"m6g": 1.54, "m6gd": 1.54, "m6i": 1.52, "m6id": 1.52, "m6idn": 1.52, "m6in": 1.52,
	"m7a": 1.8, "m7g": 1.92, "m7gd": 1.92, "m7i": 1.67, "m8g": 2.28, "m8gd": 2.28, "m8i": 1.87,
	"r4": 2, "r5": 1.8, "r5a": 1.61, "r5d": 1.8, "r5dn": 2.09, "r5n": 1.8,
	"r6g": 2, "r6gd": 2, "r6i": 2.04, "r6id": 2.04, "r6idn": 2.04, "r6in": 2.04,
	"r7a": 2.42, "r7g": 2.52, "r7gd": 2.52, "r7i": 2.24, "r7iz": 2.42, "r8g": 3, "r8gd": 3, "r8i": 2.5,

	"D_v2": 1.5, "D_v2S": 1.5, "D_v3": 1.5, "D_v3s": 1.5, "D_v4a": 1.5, "D_v4as": 1.5, "D_v4d": 1.5, "D_v4ds": 1.5, "D_v4s": 1.5,
	"D_v5ads": 2, "D_v5as": 2, "D_v5ds": 2, "D_v5s": 2, "D_v6ads": 2.55, "D_v6ds": 2.24, "D_v6pds": 2.34, "D_v6ps": 2.34,
	"E_v3": 2, "E_v3s": 2, "E_v4a": 2, "E_v4as": 2, "E_v4d": 2, "E_v4ds": 2, "E_v4s": 2,
	"E_v5ads": 2.75, "E_v5as": 2.75, "E_v5ds": 2.75, "E_v5s": 2.75, "E_v6ads": 3.51, "E_v6ds": 3.08, "E_v6pds": 3.22, "E_v6ps": 3.22,
	"F": 1, "Fs": 1, "F_v2s": 1.5, "Ls": 2, "L_v2s": 2, "L_v3as": 2.75, "L_v3s": 2.75,

	"standard-c2": 1.44, "standard-c3": 1.7, "standard-c3d": 1.7, "standard-c4": 2.12, "standard-c4a": 2.8, "standard-c4d": 2.97,
	"standard-e2": 1.44, "standard-g2": 2.88, "standard-n1": 1.41, "standard-n2": 1.44, "standard-n2d": 1.44, "standard-n4": 1.68,
	"highmem-c3": 2.4, "highmem-c3d": 2.4, "highmem-c4a": 3.96, "highmem-e2": 1.92, "highmem-n1": 1.74, "highmem-n2": 1.92, "highmem-n2d": 1.92,
	"highcpu-e2": 1.08, "highcpu-n1": 1.07, "highcpu-n2": 1.08, "highcpu-n2d": 1.08, "highgpu-a2": 3.62, "ultragpu-a2": 5.32,
}

// typeDBUs are the units of the machine types that are not proportional to a family.
var typeDBUs = map[string]float64{
	"i3.large": 0.75, "i3en.large": 0.75, "m4.large": 0.4, "m4.10xlarge": 8,
	"g5.xlarge": 1.36, "g5.2xlarge": 1.64, "g5.4xlarge": 2.2, "g5.8xlarge": 3.32,
	"g5.12xlarge": 7.69, "g5.16xlarge": 5.55, "g5.24xlarge": 11.04, "g5.48xlarge": 22.08,
	"g6.xlarge": 1.07, "g6.2xlarge": 1.29, "g6.4xlarge": 1.75, "g6.8xlarge": 2.66,
	"g6.12xlarge": 6.09, "g6.16xlarge": 4.49, "g6.24xlarge": 8.83, "g6.48xlarge": 17.66,
	"g6e.xlarge": 2.45, "g6e.2xlarge": 2.98, "g6e.4xlarge": 4.03, "g6e.8xlarge": 6.13,
	"g6e.12xlarge": 14, "g6e.16xlarge": 10.34, "g6e.24xlarge": 20.31, "g6e.48xlarge": 40.62,
	"gr6.4xlarge": 2.04, "gr6.8xlarge": 3.24, "p3dn.24xlarge": 42.33, "p4d.24xlarge": 44.45, "p4de.24xlarge": 55.57, "p5.48xlarge": 88.91,

	"Standard_DS1_v2": 0.2, "Standard_DS2_v2": 0.4,
	"Standard_D12_v2": 1, "Standard_D13_v2": 2, "Standard_D14_v2": 4, "Standard_D15_v2": 5,
	"Standard_DS12_v2": 1, "Standard_DS13_v2": 2, "Standard_DS14_v2": 4, "Standard_DS15_v2": 5,
	"Standard_E2ds_v5": 0.75, "Standard_E4ads_v5": 1.5, "Standard_E4as_v5": 1.5, "Standard_E4ds_v5": 1.5, "Standard_E4s_v5": 1.5,
}

var (
	azureName = lazyregexp.New(`^Standard_([A-Z])([A-Z]*)\d+([a-z]*)(_v\d+)?$`)
	gcpName   = lazyregexp.New(`^([a-z]\d[a-z]?)-([a-z]+)-\d`)
)

// familyOf returns a machine type without its size, and with its class before its generation, so
// that related families share a prefix: m6gd, E_v5ads for Standard_E8ads_v5, highmem-n2 for n2-highmem-8.
func familyOf(name string) string {
	if m := azureName.FindStringSubmatch(name); m != nil {
		return m[1] + m[4] + m[2] + m[3]
	}
	if m := gcpName.FindStringSubmatch(name); m != nil {
		return m[2] + "-" + m[1]
	}
	family, _, _ := strings.Cut(name, ".")
	return family
}

// dbusOf returns the Databricks units per node-hour, and whether they are published.
func dbusOf(m MachineType) (dbus float64, published bool) {
	if dbus, published = typeDBUs[m.Name]; published {
		return dbus, true
	}
	family := familyOf(m.Name)
	if dbus, published = familyDBUs[family]; published {
		return dbus * m.VCPUs / 8, true
	}
	// Older types have about 0.75 units for 4 vCPUs with 16 GiB, and 1 with 32 GiB.
	estimate := m.VCPUs/8 + m.MemoryGiB/64
	if m.Cloud != "aws" && m.Cloud != "azure" && m.Cloud != "gcp" || m.Executor() {
		return estimate, false
	}
	// Each generation has more units, so the estimate alone would favour the newest.
	return max(estimate, relatedDBUs(family)*m.VCPUs/8), false
}

// OnDatabricks reports whether Databricks is known to offer a machine type. It lists units only for
// those that it offers. Of a family's small sizes it lists only some, so they count as unknown.
func (m MachineType) OnDatabricks() bool {
	if _, listed := typeDBUs[m.Name]; listed {
		return true
	}
	family := familyOf(m.Name)
	_, listed := familyDBUs[family]
	minVCPUs := 4.0
	if strings.HasPrefix(family, "highcpu-") {
		minVCPUs = 16
	}
	return listed && m.VCPUs >= minVCPUs
}

// relatedDBUs returns the maximum units of the families that share the longest prefix with one, or 0.
func relatedDBUs(family string) (dbus float64) {
	for n := len(family); n > 0 && dbus == 0; n-- {
		for other, units := range familyDBUs {
			sameCloud := strings.Contains(other, "-") == strings.Contains(family, "-")
			if sameCloud && strings.HasPrefix(other, family[:n]) {
				dbus = max(dbus, units)
			}
		}
	}
	return dbus
}
