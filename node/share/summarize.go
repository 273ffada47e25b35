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
	"github.com/karasu-project/karasu/store/commons"
)

// maxShownDeviation keeps a shared log runtime within the range that nodes
// accept.
const maxShownDeviation = 12

// MachineLookup returns the resources of one node of a machine type. public
// reports whether the name is a provider's, as opposed to the organisation's
// own.
type MachineLookup func(infrastructure, machineType string) (r model.Resources, public, ok bool)

// Pseudonymizer turns private names into names that only the organisation can trace.
type Pseudonymizer struct{ secret []byte }

// NewPseudonymizer uses the organisation's secret key (32 bytes).
func NewPseudonymizer(secret []byte) Pseudonymizer { return Pseudonymizer{slices.Clone(secret)} }

// Workload returns the workload's pseudonym: 32 hex digits of an HMAC-SHA-256.
func (p Pseudonymizer) Workload(w model.Workload) string {
	return hex.EncodeToString(p.mac("workload", w.Identity())[:16])
}

// Source identifies the secret, and thus the private database that holds it,
// without revealing it.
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
	// Workload is that of the first run, with the median of the known input
	// sizes.
	Workload model.Workload
	Runs     []model.Run
}

// GroupRuns splits runs by workload identity, in the order of the identities. Dynamically
// allocated runs on one machine type get one scale-out: see [job.MergePeaks].
func GroupRuns(runs []model.Run) []Group {
	index := map[string]int{}
	var groups []Group
	for _, r := range runs {
		id := r.Workload.Identity()
		i, seen := index[id]
		if !seen {
			i = len(groups)
			index[id] = i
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

// Summarize aggregates the runs of one workload into a centred median log
// runtime per configuration, without private names. Runtimes are first adjusted
// to the group's input size and to the period after the job's last change
// point. Runs on machine types that lookup does not know are skipped. The
// result still contains the mean log runtime and the exact input size. ok is
// false if no run remains.
func Summarize(g Group, p Pseudonymizer, lookup MachineLookup) (s model.Summary, ok bool) {
	w := g.Workload
	s = model.Summary{Topic: w.Topic(), Pseudonym: p.Workload(w), InputSizeLog2: w.InputSizeLog2(), ExactInputBytes: w.InputBytes}
	byConfiguration := map[model.Configuration][]model.Run{}
	fitted := job.Fit(g.Runs, job.Options{VCPUs: func(machineType string) float64 {
		resources, _, _ := lookup(w.Infrastructure, machineType)
		return resources.VCPUs
	}})
	for _, r := range fitted.Adjusted(w.InputBytes) {
		byConfiguration[r.Configuration] = append(byConfiguration[r.Configuration], r)
	}
	for c, runs := range byConfiguration {
		resources, public, known := lookup(w.Infrastructure, c.MachineType)
		if !known {
			continue
		}
		if !public {
			c.MachineType = p.machine(c.MachineType)
		}
		s.Points = append(s.Points, point(c, resources, runs))
	}
	if len(s.Points) == 0 {
		return s, false
	}
	slices.SortFunc(s.Points, byName)
	keepMost(&s, func(i int, _ model.Point) bool { return i < model.MaxPoints })
	center(&s)
	return s, true
}

// byName orders points by machine type and scale-out.
func byName(a, b model.Point) int {
	return cmp.Or(cmp.Compare(a.Configuration.MachineType, b.Configuration.MachineType),
		cmp.Compare(a.Configuration.ScaleOut, b.Configuration.ScaleOut))
}

func point(c model.Configuration, r model.Resources, runs []model.Run) model.Point {
	pt := model.Point{Configuration: c, Resources: r}
	var logs []float64
	metrics := make([]model.Metrics, len(runs))
	for i, run := range runs {
		metrics[i] = run.Metrics
		switch run.Outcome {
		case model.OK:
			pt.OK++
			logs = append(logs, math.Log(run.RuntimeSeconds))
		case model.Timeout:
			pt.Timeout++
			logs = append(logs, math.Log(run.RuntimeSeconds))
		case model.Failed:
			pt.Failed++
		}
	}
	if len(logs) > 0 {
		pt.LogRuntime = stats.Median(logs)
	}
	pt.Metrics = stats.MedianMetrics(metrics)
	return pt
}

// center subtracts the mean log runtime from the observed points and adds it to
// s.Level.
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
	// Sort before summing. The order of the points may depend on keyed hashes,
	// and so would the sum's rounding error.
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
	s.Absolute = true
}
