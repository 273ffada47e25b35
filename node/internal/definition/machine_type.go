package definition

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
)

// minVCPUs excludes small machine types, most of which the managed services do not offer.
const minVCPUs = 4

// machine records the machine type of a group, which may be the end of a URI. A type that is
// absent, a variable or not in the catalog stays as it is, and only the count can change.
func (l *layout) machine(v value) {
	v = v.part(strings.LastIndex(v.text, "/")+1, len(v.text))
	l.types = append(l.types, v)
	if v.offset == 0 {
		l.keepType("it is not stated, or is " + notEditable)
	}
	m, err := l.catalog.Lookup(l.infrastructure, v.text)
	leading, leadingErr := l.catalog.Lookup(l.infrastructure, l.types[0].text)
	switch known := err == nil && leadingErr == nil; {
	case !known && v.text == l.types[0].text:
		l.keepType("it is not in the catalog")
	case !known:
		l.unreadable("the workers have different machine types, and one of them is not in the catalog")
	case m.Name == leading.Name:
		l.machineType = m.Name
	case m.VCPUs == leading.VCPUs && m.MemoryGiB == leading.MemoryGiB:
		l.keepType("the workers have several machine types")
	default:
		l.unreadable("the workers have machine types of different sizes")
	}
}

// findTypeTies keeps the machine type unless every setting is known not to depend on it.
func (l *layout) findTypeTies(source string, root value, known *vocabulary) {
	if known == nil || hardware(l.machineType) == "" {
		l.keepType("the present type has no known equivalents")
		return
	}
	if unknown, found := known.firstUnknown(root); found {
		l.keepType(fmt.Sprintf("%s on line %d may depend on it", describe(unknown), lineAt(source, unknown.start)))
	}
}

// replacement returns the catalog's spelling of a machine type, or why it cannot replace the present one.
func (l *layout) replacement(name string) (spelled, obstacle string) {
	if _, executors := model.ParseExecutorShape(l.machineType); executors {
		return "", "executor cores and memory are never edited"
	}
	m, err := l.catalog.Lookup(l.infrastructure, name)
	equivalent := err == nil && hardware(m.Name) != "" && hardware(m.Name) == hardware(l.machineType) && m.VCPUs >= minVCPUs
	switch {
	case !equivalent && l.machineType != "":
		return "", fmt.Sprintf("only common types with at least %d vCPUs, the same architecture and the same local disks are exchanged", minVCPUs)
	case l.typeTie != "":
		return "", "the definition ties the type: " + l.typeTie
	case l.infrastructure == "aws-emr" && !emrOffers(l.release, m.Name):
		return "", "the EMR release is not known to support it"
	}
	return m.Name, ""
}

var (
	// interchangeable matches families that can replace each other if they agree in the submatches:
	// the letters for Arm processors and for local disks.
	interchangeable = regexp.MustCompile(`^(?:[cmr][5-9](?:(g)|[ai])?(d?)\.\d*xlarge|(?:n1|n2|n2d|e2)-(?:standard|highmem)-\d+|Standard_[DE]\d+(?:(p)|a)?(d?)s_v[45])$`)
	// implicitDisk matches Azure's families that have a local disk without the letter for it.
	implicitDisk = regexp.MustCompile(`^(Standard_[DE]\d+a)(s_v4)$`)
)

// hardware returns a key that interchangeable machine types of one cloud share, or "".
func hardware(machineType string) string {
	if m := interchangeable.FindStringSubmatch(implicitDisk.ReplaceAllString(machineType, "${1}d${2}")); m != nil {
		return strings.Join(m[1:], ",")
	}
	return ""
}

// emrFamilies lists, for EMR 5, 6 and 7, the first release that supports all sizes of a family.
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
}

// emrOffers reports whether a release such as emr-6.5.0 supports a machine type. A definition
// without a release may have any type that some release supports.
func emrOffers(release, machineType string) bool {
	family, _, _ := strings.Cut(machineType, ".")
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
