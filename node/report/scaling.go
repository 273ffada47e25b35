package report

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/dustin/go-humanize"
	"google.golang.org/protobuf/proto"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// ChosenPoint returns the point of the size that an answer names, or nil.
func ChosenPoint(s *karasuv1.Scaling) *karasuv1.ScalingSize {
	return ScalingPointAt(s, s.GetChosenNodes())
}

// ScalingPointAt returns the point with a number of nodes, or nil.
func ScalingPointAt(s *karasuv1.Scaling, nodes uint32) *karasuv1.ScalingSize {
	for _, p := range s.GetPoints() {
		if p.GetNodes() == nodes {
			return p
		}
	}
	return nil
}

// DescribeSpeedUp returns a phrase such as "a speed-up of 6.10 over 1xbatch, which is a parallel efficiency of 76%".
func DescribeSpeedUp(s *karasuv1.Scaling, p *karasuv1.ScalingSize) string {
	return fmt.Sprintf("a speed-up of %.2f over %s, which is a parallel efficiency of %s",
		p.GetSpeedUp(), nameOfPoint(s, s.GetPoints()[0]), Efficiency(p.GetEfficiency(), s.GetMinEfficiency()))
}

// Efficiency formats one so that it is not rounded up to a minimum that it misses.
func Efficiency(efficiency, minimum float64) string {
	text := Percent(efficiency)
	const roundingError = 1e-9
	if efficiency+roundingError < minimum && text == Percent(minimum) {
		return "just under " + text
	}
	return text
}

func nameOfPoint(s *karasuv1.Scaling, p *karasuv1.ScalingSize) string {
	return Configuration(&karasuv1.Configuration{MachineType: s.GetMachineType(), ScaleOut: p.GetNodes()})
}

// MeasuredPoints returns the points that are based on runs.
func MeasuredPoints(s *karasuv1.Scaling) []*karasuv1.ScalingSize {
	return slices.DeleteFunc(slices.Clone(s.GetPoints()), func(p *karasuv1.ScalingSize) bool { return p.GetRuns() == 0 })
}

// PrintScaling prints some points of a job's curve beside the peers' curve, and marks the chosen size.
func PrintScaling(w *bytes.Buffer, s *karasuv1.Scaling, points []*karasuv1.ScalingSize) {
	unit := hoursColumn(points)
	column := ObjectiveColumn(string(unit))
	t := NewTable("SIZE", ">RUNS", ">RUNTIME", ">"+column, ">SPEED-UP", ">EFFICIENCY", ">BUSY CORES", ">MEMORY", ">PEERS", "")
	for _, p := range points {
		runs, hours, peers, mark := "forecast", Optional(unit.Of(p), CoreHours), Unknown, ""
		if p.GetRuns() > 0 {
			runs = Number(p.GetRuns())
		}
		if p.PeersSpeedUp != nil {
			peers = Percent(PeersEfficiency(s, p))
		}
		if p.GetNodes() == s.GetChosenNodes() {
			mark = "<"
		}
		t.Add(nameOfPoint(s, p), runs, Seconds(p.GetRuntimeSeconds()), hours, fmt.Sprintf("%.2f", p.GetSpeedUp()), Efficiency(p.GetEfficiency(), s.GetMinEfficiency()),
			Optional(p.BusyCores, BusyCores), Optional(p.PeakBytes, Memory), peers, mark)
	}
	t.HideUnknown("RUNTIME", column, "BUSY CORES", "MEMORY", "PEERS").Print(w, "")
	if n := s.GetPeerOrganisations(); n > 0 {
		fmt.Fprintf(w, "PEERS is the efficiency that the program's other jobs suggest, including those of %s.\n", Counted(n, "other organisation"))
	}
	PrintMeasuredCurves(w, s.GetMeasuredCurves())
}

// BusyCores formats a mean number of busy cores.
func BusyCores(cores float64) string { return fmt.Sprintf("%.1f", cores) }

// Memory formats a measured amount of memory in binary units, as schedulers count it.
func Memory(bytes float64) string { return humanize.IBytes(uint64(bytes)) }

// PeersEfficiency returns the parallel efficiency of a point's speed-up according to peers.
func PeersEfficiency(s *karasuv1.Scaling, p *karasuv1.ScalingSize) float64 {
	return p.GetPeersSpeedUp() * float64(s.GetPoints()[0].GetNodes()) / float64(p.GetNodes())
}

// studyHeadline is the first sentence of a recommendation whose goal is a parallel efficiency.
func studyHeadline(r *karasuv1.RecommendResponse) string {
	s := r.GetScaling()
	if !IsAsRanked(r.GetAnswer()) {
		return rulingHeadline(r)
	}
	if r.GetNoEvidence() {
		return fmt.Sprintf("No evidence yet of how this job scales. For a typical program, %s is the largest size with %s.", ChosenSize(s), goalOfStudy(s))
	}
	if next := r.GetNext(); next.GetRepeat() {
		return fmt.Sprintf("Run the job again on %s first: %s. Without that run, the answer is %s.", Configuration(next.GetPrediction().GetConfiguration()), next.GetReason(), ChosenSize(s))
	}
	return StudyAdvice(s)
}

// ChosenSize returns the name of the size that an answer names. There must be one.
func ChosenSize(s *karasuv1.Scaling) string { return nameOfPoint(s, ChosenPoint(s)) }

func goalOfStudy(s *karasuv1.Scaling) string {
	return fmt.Sprintf("a parallel efficiency of at least %s relative to %s", Percent(s.GetMinEfficiency()), nameOfPoint(s, s.GetPoints()[0]))
}

// StudyAdvice returns the sentence that names the largest size with a curve's minimum efficiency.
func StudyAdvice(s *karasuv1.Scaling) string {
	chosen, size, goal := ChosenPoint(s), ChosenSize(s), goalOfStudy(s)
	largerMayReach := slices.ContainsFunc(s.GetPoints(), func(p *karasuv1.ScalingSize) bool {
		return p.GetNodes() > chosen.GetNodes() && p.GetEfficiency() >= s.GetMinEfficiency()
	})
	points := s.GetPoints()
	endsMeasuredCurve := len(points) > 1 && chosen == points[len(points)-1] && chosen.GetRuns() > 0
	hasOneSize := len(points) > 1 && !slices.ContainsFunc(points[1:], func(p *karasuv1.ScalingSize) bool { return p.GetRuns() > 0 })
	switch {
	case largerMayReach && chosen.GetRuns() == 0 && chosen == points[0]:
		return fmt.Sprintf("Use %s (trial), the smallest size, until a larger one is measured to have %s.", size, goal)
	case largerMayReach && chosen.GetRuns() == 0:
		return fmt.Sprintf("Use %s (trial), which is expected to have %s.", size, goal)
	case largerMayReach, endsMeasuredCurve:
		return fmt.Sprintf("Use %s, the largest measured size with %s.", size, goal)
	case chosen == points[0] && hasOneSize:
		return fmt.Sprintf("Use %s, the smallest size, until a larger one is measured to have %s. None has completed yet.", size, goal)
	case chosen == points[0]:
		return fmt.Sprintf("Use %s, the smallest size. No larger one is known or expected to have %s.", size, goal)
	case chosen.GetRuns() == 0:
		return fmt.Sprintf("Use %s (trial), the largest size that is expected to have %s.", size, goal)
	}
	return fmt.Sprintf("Use %s, the largest size with %s.", size, goal)
}

func printStudy(w *bytes.Buffer, r *karasuv1.RecommendResponse) {
	s := r.GetScaling()
	fmt.Fprintln(w, Clean(studyHeadline(r)))
	printRemarks(w, slices.Concat(caveatsOf(r), r.GetNotes()))
	fmt.Fprintln(w)
	PrintScaling(w, s, s.GetPoints())
	fmt.Fprintf(w, "\nBased on %s.\n", Clean(strings.TrimSuffix(r.GetBasis(), ".")))
	if alone := r.GetWithoutOthers(); alone != nil {
		fmt.Fprintf(w, "Without any other jobs' runs, the answer is %s.\n", Configuration(alone.GetConfiguration()))
	}
	if ChosenPoint(s).GetRuns() == 0 {
		fmt.Fprintln(w, "To measure the curve, give the same flags and the job's command to karasu search run.")
	}
}

// WithoutFarForecasts ends a curve at its largest measured or advised size, unless that leaves no curve.
func WithoutFarForecasts(s *karasuv1.Scaling) *karasuv1.Scaling {
	for last, p := range slices.Backward(s.GetPoints()) {
		if last > 0 && (p.GetRuns() > 0 || p.GetNodes() == s.GetChosenNodes()) {
			s = proto.CloneOf(s)
			s.Points = s.GetPoints()[:last+1]
			break
		}
	}
	return s
}
