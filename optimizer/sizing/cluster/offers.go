package cluster

import (
	"fmt"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model/lazyregexp"
	"github.com/karasu-project/karasu/optimizer/catalog"
)

// emrFamilies lists, for EMR 5, 6 and 7, the first release that supports a family.
// The source is ListSupportedInstanceTypes up to emr-7.14.0, as recorded in moto 5.2.7.
var emrFamilies = []struct {
	families string
	since    [][]int
}{
	{"c5 c5d m5 m5d r5 r5d", [][]int{{5, 13, 0}, {6, 0, 0}, {7, 0, 0}}},
	{"c7a c7i m7a m7i r7a r7i", [][]int{{5, 0, 0}, {6, 0, 0}, {7, 0, 0}}},
	{"m5a r5a", [][]int{{5, 20, 0}, {6, 0, 0}, {7, 0, 0}}},
	{"c5a c6g m6g r6g", [][]int{{5, 31, 0}, {6, 1, 0}, {7, 0, 0}}},
	{"c5ad c6gd m5ad m6gd r5ad r6gd", [][]int{{5, 33, 0}, {6, 3, 0}, {7, 0, 0}}},
	{"c6i m6i r6i", [][]int{{5, 35, 0}, {6, 6, 0}, {7, 0, 0}}},
	{"c6a c6id c7g m6a m6id r6a r6id", [][]int{{5, 36, 1}, {6, 8, 0}, {7, 0, 0}}},
	{"c7gd c8g m7g m7gd m8g r7g r7gd r8g", [][]int{{5, 36, 1}, {6, 10, 0}, {7, 0, 0}}},
	{"c8gd m8gd r8gd", [][]int{{6, 15, 0}, {7, 1, 0}}},
	{"c8i m8a m8i r8a r8i", [][]int{{6, 15, 0}, {7, 9, 0}}},
	{"r9g", [][]int{{7, 13, 0}}},
	// The first releases of the other families are not recorded here.
	{"c1 c3 c4 c5n c6gn c6in c7gn c7i-flex c8gn c8i-flex m1 m2 m3 m4 m5dn m5n m5zn m6idn m6in m7i-flex m8i-flex", nil},
	{"r3 r4 r5b r5dn r5n r6idn r6in r7iz r8gb r8gn r8i-flex x1 x1e x2gd x2idn x2iedn x8g z1d", nil},
	{"d2 d3 d3en h1 i2 i3 i3en i4g i4i i7i i7ie i8g im4gn is4gen f2 g3 g3s g4dn g5 g6 g6e g7 gr6 p2 p3 p4d p5", nil},
}

// emrExceptions are the types that contradict the rule that EMR offers a family from xlarge upwards.
var emrExceptions = map[string]bool{
	"c1.medium": true, "c4.large": true, "m1.small": true, "m1.medium": true, "m1.large": true, "m4.large": true,
	"p5.4xlarge": false, "r8gb.48xlarge": false,
}

// EMRSupports reports whether a release such as emr-6.5.0 is known to support a machine type. An
// empty release stands for any.
func EMRSupports(release, machineType string) bool {
	family, size, _ := strings.Cut(machineType, ".")
	sizeOffered, isException := emrExceptions[machineType]
	if !isException {
		sizeOffered = strings.HasSuffix(size, "xlarge")
	}
	if !sizeOffered {
		return false
	}
	version := make([]int, 3)
	_, err := fmt.Sscanf(release, "emr-%d.%d.%d", &version[0], &version[1], &version[2])
	reached := func(since []int) bool { return since[0] == version[0] && slices.Compare(version, since) >= 0 }
	for _, row := range emrFamilies {
		if slices.Contains(strings.Fields(row.families), family) {
			return release == "" || err == nil && slices.ContainsFunc(row.since, reached)
		}
	}
	return false
}

func emrOffers(m catalog.MachineType) bool { return EMRSupports("", m.Name) }

// dataprocSeries matches the series on Dataproc's page "Supported machine types". Shared-core types
// such as e2-small, which it excludes, have no number of vCPUs in their names.
var dataprocSeries = lazyregexp.New(`^(?:(?:n1|n2|n2d|e2|c3|c4|n4|n4d|c2|c2d|m1|m2|c4a)-[a-z]+|custom)-\d`)

// dataprocOffers accepts all types with accelerators, because that page does not cover them.
func dataprocOffers(m catalog.MachineType) bool {
	return m.Accelerated || dataprocSeries.MatchString(m.Name) && m.Name != "n1-standard-1"
}

// instanceStore matches the EC2 families with local disks: those with a d after their generation,
// and those of the storage, GPU and some older classes. The source is DescribeInstanceTypes.
var instanceStore = lazyregexp.New(`^(?:[a-z]+\d+[a-z]*d[a-z]*|(?:[dhi]|im|is)\d[a-z]*|[cmr]3|c1|m[12]|x1e?|g[567]e?|gr6|p[56][a-z0-9-]*|trn1n?)\.`)

// lacksInstanceStore reports whether a machine type is one of EC2 without local disks.
func lacksInstanceStore(m catalog.MachineType) bool {
	return strings.HasPrefix(m.Cloud, "aws") && !instanceStore.MatchString(m.Name)
}
