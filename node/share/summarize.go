package share

import (
	"cmp"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/job"
	"github.com/karasu-project/karasu/model/stats"
	"github.com/karasu-project/karasu/optimizer/sizing/history"
	"github.com/karasu-project/karasu/store/commons"
)

// maxShownDeviation is the maximum distance of a published log runtime from the workload's mean. Larger
// distances are clamped, so that peers accept the summary.
const maxShownDeviation = 12

// MachineLookup returns the resources of one node of a machine type. isPublic is true if a cloud provider
// defines the type's name, and false if the organisation does. ok is false if the machine type is
// unknown.
type MachineLookup func(infrastructure, machineType string) (r model.Resources, isPublic, ok bool)

// Resources returns those of one node, or zero if the machine type is unknown.
func (lookup MachineLookup) Resources(infrastructure, machineType string) model.Resources {
	r, _, _ := lookup(infrastructure, machineType)
	return r
}

// Pseudonymizer replaces private names with pseudonyms. Only the organisation can link a pseudonym to its
// name.
type Pseudonymizer struct {
	secret []byte
	// inherited may be nil.
	inherited func(model.Workload) string
	// declared may be nil.
	declared DeclaredNames
	// firstSizes may be nil.
	firstSizes func(job string) map[model.Configuration]model.Configuration
}

// DeclaredNames knows which of its own machine types an organisation has declared public. A catalog implements it.
type DeclaredNames interface {
	DeclaresPublic(infrastructure, machineType string) bool
	// Declarations changes whenever a result of DeclaresPublic does.
	Declarations() []string
}

// NewPseudonymizer returns a Pseudonymizer that derives pseudonyms from the organisation's 32-byte secret.
func NewPseudonymizer(secret []byte) Pseudonymizer {
	return Pseudonymizer{secret: slices.Clone(secret)}
}

// Inheriting returns a Pseudonymizer with which a renamed workload keeps its pseudonym. inherited returns that, or "".
func (p Pseudonymizer) Inheriting(inherited func(model.Workload) string) Pseudonymizer {
	p.inherited = inherited
	return p
}

// Declaring returns a Pseudonymizer with which summaries state the declared names beside their pseudonyms. The
// pseudonyms stay, so that older peers confuse no two machines, and a declaration spends no noise budget.
func (p Pseudonymizer) Declaring(names DeclaredNames) Pseudonymizer {
	p.declared = names
	return p
}

// Respelling returns a Pseudonymizer with which a size that has changed its unit keeps its noise. firstSizes has the
// first name of each such size. A new draw for the same runs could be averaged with the published one.
func (p Pseudonymizer) Respelling(firstSizes func(job string) map[model.Configuration]model.Configuration) Pseudonymizer {
	p.firstSizes = firstSizes
	return p
}

// firstPublished returns the first sizes of a workload with the names that its summary has for their machine types.
func (p Pseudonymizer) firstPublished(w model.Workload, lookup MachineLookup) map[model.Configuration]model.Configuration {
	if p.firstSizes == nil {
		return nil
	}
	published := func(size model.Configuration) model.Configuration {
		if _, isPublic, _ := lookup(w.Infrastructure, size.MachineType); !isPublic {
			size.MachineType = p.machine(size.MachineType)
		}
		return size
	}
	out := map[model.Configuration]model.Configuration{}
	for size, first := range p.firstSizes(w.Job) {
		out[published(size)] = published(first)
	}
	return out
}

// publicName returns the name of a machine type if it is declared public, and otherwise "".
func (p Pseudonymizer) publicName(infrastructure, machineType string) string {
	if p.declared == nil || !p.declared.DeclaresPublic(infrastructure, machineType) {
		return ""
	}
	return machineType
}

func (p Pseudonymizer) declarations() []string {
	if p.declared == nil {
		return nil
	}
	return p.declared.Declarations()
}

// Workload returns the workload's pseudonym: 32 hex digits of an HMAC-SHA-256.
func (p Pseudonymizer) Workload(w model.Workload) string {
	if p.inherited != nil {
		if pseudonym := p.inherited(w); pseudonym != "" {
			return pseudonym
		}
	}
	return hex.EncodeToString(p.mac("workload", w.Identity())[:16])
}

// Source returns an id for the private database in which p's secret is stored. The id is derived from the
// secret but does not reveal it.
func (p Pseudonymizer) Source() []byte { return p.mac("source")[:commons.SourceSize] }

// machine returns the pseudonym of one of the organisation's own machine types.
func (p Pseudonymizer) machine(name string) string {
	return "custom-" + hex.EncodeToString(p.mac("machine", name)[:6])
}

func (p Pseudonymizer) mac(parts ...string) []byte {
	h := hmac.New(sha256.New, p.secret)
	for _, s := range parts {
		var n [8]byte
		binary.BigEndian.PutUint64(n[:], uint64(len(s)))
		h.Write(n[:])
		h.Write([]byte(s))
	}
	return h.Sum(nil)
}

// Group is one workload with its runs.
type Group struct {
	// Workload is copied from the first run, except that InputBytes is the median of the runs' known input
	// sizes.
	Workload model.Workload
	Runs     []model.Run
}

// GroupRuns groups runs by workload and sorts the groups by workload identity. Within a group, runs that
// used dynamic allocation on the same machine type are all given the same scale-out; see [job.MergePeaks].
func GroupRuns(runs []model.Run) []Group {
	index := map[workloadKey]int{}
	var groups []Group
	for _, r := range runs {
		key := keyOf(r.Workload)
		i, seen := index[key]
		if !seen {
			i = len(groups)
			index[key] = i
			groups = append(groups, Group{Workload: r.Workload})
		}
		groups[i].Runs = append(groups[i].Runs, r)
	}
	for i := range groups {
		groups[i].Workload.InputBytes = medianInput(groups[i].Runs)
		job.MergePeaks(groups[i].Runs, nil)
	}
	slices.SortFunc(groups, func(a, b Group) int { return cmp.Compare(a.Workload.Identity(), b.Workload.Identity()) })
	return groups
}

// OneCurve returns the group without the curves that were measured with another input or other arguments than its main one.
func (g Group) OneCurve() Group {
	if kept := history.OneCurve(g.Runs); len(kept) < len(g.Runs) {
		g.Runs, g.Workload.InputBytes = kept, medianInput(kept)
	}
	return g
}

func medianInput(runs []model.Run) float64 {
	var known []float64
	for _, r := range runs {
		if r.Workload.InputBytes > 0 {
			known = append(known, r.Workload.InputBytes)
		}
	}
	if len(known) == 0 {
		return 0
	}
	return stats.Median(known)
}

// Summarize aggregates the runs of one workload. For each configuration, it computes the median log
// runtime relative to the mean over all configurations. The summary contains no private names, but it does
// contain the mean log runtime and the exact input size.
//
// The runtimes are those of [job.Model.Measure], so configurations that did the same work have their measured
// ratio. A configuration whose runs cannot be compared with the others is left out.
//
// Implausible runs and runs on unknown machine types are skipped. If no run remains, ok is false.
func Summarize(g Group, p Pseudonymizer, lookup MachineLookup) (s model.Summary, ok bool) {
	measure := func(m *job.Model, inputBytes float64) map[model.Configuration]float64 {
		measured, _ := m.Measure(inputBytes)
		return measured
	}
	return summarizeBy(fitting(measure), g, p, lookup)
}

// SummarizeAsFormerly is [Summarize] with [job.Model.FormerCurve]. It is for checks, and must not be published.
func SummarizeAsFormerly(g Group, p Pseudonymizer, lookup MachineLookup) (s model.Summary, ok bool) {
	return summarizeBy(fitting((*job.Model).FormerCurve), g, p, lookup)
}

// curveFunc returns the log runtimes of a group's comparable configurations. Its runs are plausible, and on known machine types.
type curveFunc func(g Group, lookup MachineLookup) map[model.Configuration]float64

// fitting returns the curveFunc that fits the job's model, and asks it for its curve at the group's input.
func fitting(curveOf func(m *job.Model, inputBytes float64) map[model.Configuration]float64) curveFunc {
	return func(g Group, lookup MachineLookup) map[model.Configuration]float64 {
		return curveOf(g.fit(lookup, job.Options{}), g.Workload.InputBytes)
	}
}

func summarizeBy(curveOf curveFunc, g Group, p Pseudonymizer, lookup MachineLookup) (s model.Summary, ok bool) {
	return summarizePlausible(curveOf, g.plausible(lookup), p, lookup)
}

func summarizePlausible(curveOf curveFunc, g Group, p Pseudonymizer, lookup MachineLookup) (s model.Summary, ok bool) {
	w := g.Workload
	s = model.Summary{Topic: w.Topic(), Pseudonym: p.Workload(w), InputSizeLog2: w.InputSizeLog2(), ExactInputBytes: w.InputBytes}
	g.Runs = slices.DeleteFunc(slices.Clone(g.Runs), func(r model.Run) bool {
		_, _, isKnown := lookup(w.Infrastructure, r.Configuration.MachineType)
		return !isKnown
	})
	curve := curveOf(g, lookup)
	for _, pt := range pointsOf(g.Runs, w.Infrastructure, lookup) {
		logRuntime, isOnCurve := curve[pt.Configuration]
		if pt.Observed() && !isOnCurve {
			continue
		}
		pt.LogRuntime = logRuntime
		name := pt.Configuration.MachineType
		if _, isPublic, _ := lookup(w.Infrastructure, name); !isPublic {
			pt.Configuration.MachineType, pt.PublicName = p.machine(name), p.publicName(w.Infrastructure, name)
		}
		s.Points = append(s.Points, pt)
	}
	if len(s.Points) == 0 {
		return s, false
	}
	slices.SortFunc(s.Points, byName)
	keepMost(&s, func(i int, _ model.Point) bool { return i < model.MaxPoints })
	center(&s)
	s.Absolute = !w.IsPerUnit() && slices.ContainsFunc(s.Points, func(p model.Point) bool { return p.Observed() })
	if !s.Absolute {
		s.Level = 0
	}
	return s, true
}

// FittedPoints returns a point for every configuration, with the runtime to which the job's model adjusts its runs.
// They are for checks, and must not be published: they have private names, and ratios that nobody has measured.
func (g Group) FittedPoints(lookup MachineLookup, o job.Options) []model.Point {
	return g.fittedSummary(lookup, o).Points
}

// fittedSummary has only the points and their level.
func (g Group) fittedSummary(lookup MachineLookup, o job.Options) model.Summary {
	g = g.plausible(lookup)
	return g.adjustedBy(g.fit(lookup, o), lookup)
}

func (g Group) adjustedBy(m *job.Model, lookup MachineLookup) model.Summary {
	s := model.Summary{Points: pointsOf(m.Adjusted(g.Workload.InputBytes), g.Workload.Infrastructure, lookup)}
	slices.SortFunc(s.Points, byName)
	center(&s)
	return s
}

func (g Group) plausible(lookup MachineLookup) Group {
	if kept := model.PlausibleRuns(g.Runs, lookup.Resources); len(kept) < len(g.Runs) {
		g.Runs, g.Workload.InputBytes = kept, medianInput(kept)
	}
	return g
}

func (g Group) fit(lookup MachineLookup, o job.Options) *job.Model {
	o.VCPUs = func(machineType string) float64 {
		return lookup.Resources(g.Workload.Infrastructure, machineType).VCPUs
	}
	return job.Fit(g.Runs, o)
}

// pointsOf aggregates the runs on known machine types, in no order.
func pointsOf(runs []model.Run, infrastructure string, lookup MachineLookup) (points []model.Point) {
	byConfiguration := map[model.Configuration][]model.Run{}
	for _, r := range runs {
		byConfiguration[r.Configuration] = append(byConfiguration[r.Configuration], r)
	}
	for c, there := range byConfiguration {
		if resources, _, isKnown := lookup(infrastructure, c.MachineType); isKnown {
			points = append(points, point(c, resources, there))
		}
	}
	return points
}

// byName orders points by machine type and scale-out.
func byName(a, b model.Point) int {
	return cmp.Or(cmp.Compare(a.Configuration.MachineType, b.Configuration.MachineType),
		cmp.Compare(a.Configuration.ScaleOut, b.Configuration.ScaleOut))
}

func point(c model.Configuration, r model.Resources, runs []model.Run) model.Point {
	pt := model.Point{Configuration: c, Resources: r}
	var completed, stopped []float64
	metrics := make([]model.Metrics, len(runs))
	for i, run := range runs {
		metrics[i] = run.Metrics
		switch run.Outcome {
		case model.OK:
			completed = append(completed, math.Log(run.RuntimeSeconds))
		case model.Timeout:
			stopped = append(stopped, math.Log(run.RuntimeSeconds))
		case model.Failed:
			pt.Failed++
		}
	}
	pt.OK, pt.Timeout = len(completed), len(stopped)
	if pt.Observed() {
		pt.LogRuntime = model.TypicalRuntime(completed, stopped)
	}
	pt.Metrics = stats.MedianMetrics(metrics)
	return pt
}

// center makes the log runtimes in s relative to their mean. It subtracts the mean from each point and
// adds the mean to s.Level. Points without a runtime are ignored.
func center(s *model.Summary) {
	var logs []float64
	for _, p := range s.Points {
		if p.Observed() {
			logs = append(logs, p.LogRuntime)
		}
	}
	if len(logs) == 0 {
		return
	}
	// Sort before summing, because the rounding error of a sum depends on the order of its terms. The
	// points are ordered by machine type name, which may be a pseudonym. Without sorting, the mean would
	// therefore depend on the organisation's secret.
	slices.Sort(logs)
	sum := 0.0
	for _, v := range logs {
		sum += v
	}
	mean := sum / float64(len(logs))
	s.Level += mean
	for i := range s.Points {
		if p := &s.Points[i]; p.Observed() {
			p.LogRuntime = min(max(p.LogRuntime-mean, -maxShownDeviation), maxShownDeviation)
		}
	}
}
