package share

import (
	"cmp"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/job"
)

// A summary leaves out a size for these causes, and for those that package job names.
const (
	// Implausible is that of a size whose runs all look like mistakes.
	Implausible job.Omission = "implausible"
	// UnknownMachine is that of a size whose machine type is not in the catalog.
	UnknownMachine job.Omission = "unknown_machine"
	// RecordFull is that of a size with few runs, if a workload has more sizes than fit into a record.
	RecordFull job.Omission = "record_full"
)

// OmittedSize is a size that has runs, but is not in its workload's records. It has private names.
type OmittedSize struct {
	Job, Dataset  string
	Topic         model.Topic
	Configuration model.Configuration
	Cause         job.Omission
}

// summarizeWithOmissions summarises a workload's main curve, and lists the workload's other sizes. known is nil, or the
// curve of all runs of g.
func summarizeWithOmissions(g Group, known *Curve, p Pseudonymizer, lookup MachineLookup) (s model.Summary, omitted []OmittedSize) {
	main, w := g.OneCurve(), g.Workload
	var curve Curve
	s, _ = summarizeBy(func(usable Group, lookup MachineLookup) map[model.Configuration]float64 {
		if known != nil && len(main.Runs) == len(g.Runs) {
			curve = *known
		} else {
			curve.LogRuntimes, curve.Omitted = usable.fit(lookup, job.Options{}).Measure(usable.Workload.InputBytes)
		}
		return curve.LogRuntimes
	}, main, p, lookup)

	fitted := s
	fitted.Points = slices.Clone(s.Points)
	fit(&fitted)
	isPublished := map[model.Configuration]bool{}
	for _, point := range fitted.Points {
		isPublished[point.Configuration] = true
	}
	isMain, isPlausible := sizesOf(main.Runs), sizesOf(main.plausible(lookup).Runs)
	for size := range sizesOf(g.Runs) {
		_, isPublic, isKnown := lookup(w.Infrastructure, size.MachineType)
		asPublished := size
		if !isPublic {
			asPublished.MachineType = p.machine(size.MachineType)
		}
		var cause job.Omission
		switch {
		case isPublished[asPublished]:
			continue
		case !isKnown:
			cause = UnknownMachine
		case !isMain[size]:
			cause = job.OtherWork
		case !isPlausible[size]:
			cause = Implausible
		default:
			cause = cmp.Or(curve.Omitted[size], RecordFull)
		}
		omitted = append(omitted, OmittedSize{w.Job, w.Dataset, w.Topic(), size, cause})
	}
	slices.SortFunc(omitted, func(a, b OmittedSize) int {
		return byName(model.Point{Configuration: a.Configuration}, model.Point{Configuration: b.Configuration})
	})
	return s, omitted
}

func sizesOf(runs []model.Run) map[model.Configuration]bool {
	sizes := map[model.Configuration]bool{}
	for i := range runs {
		sizes[runs[i].Configuration] = true
	}
	return sizes
}
