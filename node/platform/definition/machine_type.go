package definition

import (
	"fmt"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/lazyregexp"
	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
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
	case l.infrastructure == "aws-emr" && !cluster.EMRSupports(l.release, m.Name):
		return "", "the EMR release is not known to support it"
	}
	return m.Name, ""
}

var (
	// interchangeable matches families that can replace each other if they agree in the submatches:
	// the letters for Arm processors and for local disks.
	interchangeable = lazyregexp.New(`^(?:[cmr][5-9](?:(g)|[ai])?(d?)\.\d*xlarge|(?:n1|n2|n2d|e2)-(?:standard|highmem)-\d+|Standard_[DE]\d+(?:(p)|a)?(d?)s_v[45])$`)
	// implicitDisk matches Azure's families that have a local disk without the letter for it.
	implicitDisk = lazyregexp.New(`^(Standard_[DE]\d+a)(s_v4)$`)
)

// hardware returns a key that interchangeable machine types of one cloud share, or "".
func hardware(machineType string) string {
	if m := interchangeable.FindStringSubmatch(implicitDisk.ReplaceAllString(machineType, "${1}d${2}")); m != nil {
		return strings.Join(m[1:], ",")
	}
	return ""
}
