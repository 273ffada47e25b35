package browse

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/stats"
	"github.com/karasu-project/karasu/node/peers/measured"
	"github.com/karasu-project/karasu/optimizer/search"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// maxComparedTypes bounds the machine types of one workload that are compared with each other,
// which takes quadratic time.
const maxComparedTypes = 32

// addCount saturates, since the counts are the peers' claims.
func addCount(sum uint32, n int) uint32 { return uint32(min(uint64(sum)+uint64(n), math.MaxUint32)) }

// curve is a workload's successful configurations on one machine type, smallest first.
type curve []model.Point

func totalVCPUs(p model.Point) float64 { return p.Resources.VCPUs * float64(p.Configuration.ScaleOut) }

// curvesOf splits a summary by machine type, the curves with the most points first.
func curvesOf(s model.Summary) []curve {
	byType := make(map[string]curve)
	for _, p := range s.Points {
		if p.Outcome() == model.OK {
			byType[p.Configuration.MachineType] = append(byType[p.Configuration.MachineType], p)
		}
	}
	for _, c := range byType {
		slices.SortFunc(c, func(a, b model.Point) int { return cmp.Compare(totalVCPUs(a), totalVCPUs(b)) })
	}
	return slices.SortedFunc(maps.Values(byType), func(a, b curve) int {
		return cmp.Or(cmp.Compare(len(b), len(a)), cmp.Compare(a[0].Configuration.MachineType, b[0].Configuration.MachineType))
	})
}

// logRuntimeAt interpolates on logarithmic axes. It never extrapolates.
func (c curve) logRuntimeAt(vcpus float64) (float64, bool) {
	i, exact := slices.BinarySearchFunc(c, vcpus, func(p model.Point, v float64) int { return cmp.Compare(totalVCPUs(p), v) })
	switch {
	case exact:
		return c[i].LogRuntime, true
	case i == 0 || i == len(c):
		return 0, false
	}
	below, above := c[i-1], c[i]
	weight := math.Log(vcpus/totalVCPUs(below)) / math.Log(totalVCPUs(above)/totalVCPUs(below))
	return below.LogRuntime + weight*(above.LogRuntime-below.LogRuntime), true
}

// scalingCurves takes one curve from each organisation in turn, so that none crowds out the others.
func scalingCurves(contributions []*contribution) []*karasuv1.TopicCurve {
	var rounds [][]*karasuv1.TopicCurve
	for _, c := range contributions {
		var own []*karasuv1.TopicCurve
		for _, s := range c.summaries {
			for _, points := range curvesOf(s) {
				if len(points) >= 2 {
					described := describeCurve(s, points)
					described.OrganisationId, described.Organisation = c.id.String(), c.name
					described.Measured = measured.Describe(&s, points, measured.UsualEfficiency)
					described.Published = c.published[workload{c.id, s.Topic, s.Pseudonym}]
					own = append(own, described)
				}
			}
		}
		slices.SortStableFunc(own, longestFirst)
		for round, described := range own {
			if round == len(rounds) {
				rounds = append(rounds, nil)
			}
			rounds[round] = append(rounds[round], described)
		}
	}
	return slices.Concat(rounds...)
}

// nearestCurves returns those of a program whose input is nearest to a size, which may be 0.
func nearestCurves(contributions []*contribution, p *program, inputBytes float64) []*karasuv1.MeasuredCurve {
	var jobs []search.Support
	for _, c := range contributions {
		for _, s := range c.summaries {
			if _, isOfProgram := p.topics[shortName(s.Topic)]; isOfProgram {
				jobs = append(jobs, search.Support{Organisation: c.name, Owner: c.id.String(), Summary: s})
			}
		}
	}
	return measured.Question{InputBytes: inputBytes, MinEfficiency: measured.UsualEfficiency}.Nearest(jobs)
}

func longestFirst(a, b *karasuv1.TopicCurve) int {
	return cmp.Compare(len(b.GetPoints()), len(a.GetPoints()))
}

// describeCurve thins a long curve evenly, keeping both ends.
func describeCurve(s model.Summary, points curve) *karasuv1.TopicCurve {
	out := &karasuv1.TopicCurve{Topic: shortName(s.Topic), Workload: s.Pseudonym, MachineType: points[0].Configuration.MachineType}
	if s.InputSizeLog2 > 0 {
		out.InputBytes = math.Exp2(float64(s.InputSizeLog2))
	}
	n := min(len(points), maxCurvePoints)
	for i := range n {
		p := points[i*(len(points)-1)/max(n-1, 1)]
		out.Points = append(out.Points, &karasuv1.TopicCurvePoint{
			Nodes: uint32(p.Configuration.ScaleOut), Vcpus: totalVCPUs(p), RelativeRuntime: math.Exp(p.LogRuntime - points[0].LogRuntime),
		})
	}
	return out
}

// offsetsOf returns each curve's log runtime minus the mean of all curves at the same total vCPUs,
// averaged over the sizes that at least two curves cover. The keys index the curves.
func offsetsOf(curves []curve) map[int]float64 {
	sums, counts := make(map[int]float64), make(map[int]float64)
	var sizes []float64
	for _, p := range slices.Concat(curves...) {
		sizes = append(sizes, totalVCPUs(p))
	}
	slices.Sort(sizes)
	for _, vcpus := range slices.Compact(sizes) {
		covering, total := make(map[int]float64), 0.0
		for i, c := range curves {
			if logRuntime, ok := c.logRuntimeAt(vcpus); ok {
				covering[i], total = logRuntime, total+logRuntime
			}
		}
		if len(covering) < 2 {
			continue
		}
		for i, logRuntime := range covering {
			sums[i] += logRuntime - total/float64(len(covering))
			counts[i]++
		}
	}
	for i := range sums {
		sums[i] /= counts[i]
	}
	return sums
}

// machine includes the resources, so that a peer cannot alter another's row by misstating them.
type machine struct {
	name      string
	resources model.Resources
}

func machineOf(p model.Point) machine { return machine{p.Configuration.MachineType, p.Resources} }

// compareMachineTypes takes the median offset within each organisation, and then across them.
func compareMachineTypes(contributions []*contribution) []*karasuv1.TopicMachineType {
	votes, workloads := make(map[machine][]float64), make(map[machine]int)
	for _, c := range contributions {
		own := make(map[machine][]float64)
		for _, s := range c.summaries {
			curves := first(curvesOf(s), maxComparedTypes)
			for i, offset := range offsetsOf(curves) {
				m := machineOf(curves[i][0])
				own[m] = append(own[m], offset)
			}
		}
		for m, offsets := range own {
			votes[m] = append(votes[m], stats.Median(offsets))
			workloads[m] += len(offsets)
		}
	}
	var out []*karasuv1.TopicMachineType
	for m, offsets := range votes {
		out = append(out, &karasuv1.TopicMachineType{
			MachineType: m.name, Vcpus: m.resources.VCPUs, MemoryGib: m.resources.MemoryGiB,
			RelativeRuntime: math.Exp(stats.Median(offsets)), Organisations: uint32(len(offsets)), Workloads: uint32(workloads[m]),
		})
	}
	slices.SortFunc(out, func(a, b *karasuv1.TopicMachineType) int {
		return cmp.Or(cmp.Compare(a.GetRelativeRuntime(), b.GetRelativeRuntime()), cmp.Compare(a.GetMachineType(), b.GetMachineType()),
			cmp.Compare(a.GetVcpus(), b.GetVcpus()), cmp.Compare(a.GetMemoryGib(), b.GetMemoryGib()))
	})
	return out
}

// findFailures counts the runs of every configuration on which some failed or timed out.
func findFailures(contributions []*contribution) []*karasuv1.TopicFailure {
	type cluster struct {
		machine
		nodes int
	}
	all, lastFailedFor := make(map[cluster]*karasuv1.TopicFailure), make(map[cluster]peer.ID)
	for _, c := range contributions {
		for _, s := range c.summaries {
			for _, p := range s.Points {
				key := cluster{machineOf(p), p.Configuration.ScaleOut}
				f := all[key]
				if f == nil {
					f = &karasuv1.TopicFailure{MachineType: key.name, Nodes: uint32(key.nodes), MemoryGib: p.Resources.MemoryGiB * float64(key.nodes)}
					all[key] = f
				}
				f.Failed, f.TimedOut = addCount(f.GetFailed(), p.Failed), addCount(f.GetTimedOut(), p.Timeout)
				f.Runs = addCount(f.GetRuns(), p.OK+p.Failed+p.Timeout)
				if p.Failed+p.Timeout > 0 && lastFailedFor[key] != c.id {
					lastFailedFor[key] = c.id
					f.Organisations++
				}
			}
		}
	}
	maps.DeleteFunc(all, func(_ cluster, f *karasuv1.TopicFailure) bool { return f.GetOrganisations() == 0 })
	return slices.SortedFunc(maps.Values(all), func(a, b *karasuv1.TopicFailure) int {
		return cmp.Or(cmp.Compare(b.GetOrganisations(), a.GetOrganisations()), cmp.Compare(a.GetMemoryGib(), b.GetMemoryGib()),
			cmp.Compare(a.GetMachineType(), b.GetMachineType()), cmp.Compare(a.GetNodes(), b.GetNodes()))
	})
}
