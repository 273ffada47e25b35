package advisor

import (
	"context"
	"math"
	"slices"

	"gonum.org/v1/gonum/stat/distuv"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/ensemble"
	"github.com/karasu-project/karasu/node/base/users"
	"github.com/karasu-project/karasu/node/peers/peerindex"
	"github.com/karasu-project/karasu/optimizer/search"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Bounds of a [Program]; commons.proto states them for clients.
const maxCurveSizes, maxOwnWorkloads = 24, 8

// Program describes the pooled model of one program, under any of its labels.
type Program struct {
	// Pooled lacks its name and its own curves.
	Pooled *karasuv1.PooledProgram
	// Verdicts are by organisation id.
	Verdicts map[string]karasuv1.Verdict
	// WorkloadVerdicts has those of the workloads that the model is based on.
	WorkloadVerdicts map[WorkloadID]karasuv1.Verdict
	// Own are the private workloads that ran on the most configurations.
	Own []OwnWorkload
}

// OwnWorkload is the summary of a job's private runs. It must not be modified.
type OwnWorkload struct {
	Job     string
	Summary model.Summary
}

// DescribeProgram describes the pool from which a new job of a program is sized. It subscribes to nothing.
func (a *Advisor) DescribeProgram(ctx context.Context, framework, algorithm string) (*Program, error) {
	anyJob := model.Workload{Framework: framework, Algorithm: algorithm}
	published, err := a.peers.Of(a.programOf(anyJob))
	if err != nil {
		return nil, err
	}
	own, err := a.shownWorkloads(ctx, anyJob)
	if err != nil {
		return nil, err
	}
	out := &Program{Pooled: &karasuv1.PooledProgram{IsClass: model.IsFallbackAlgorithm(algorithm)}}
	jobs := published.Sample(peerindex.SampledJobs)
	for _, o := range own {
		jobs = append(jobs, o.support)
		out.Own = append(out.Own, OwnWorkload{o.workload.Job, o.support.Summary})
	}
	accelerated, _ := peerindex.AcceleratedByVote(jobs)
	pool, err := a.pool(ctx, anyJob, accelerated)
	if err != nil {
		return nil, err
	}
	pooled, self := pool.Sources().Jobs, a.Self().Organisation.String()
	for _, o := range append(omissionsOf(pool.Sources(), accelerated), unusableOmissions(published.Gaps.Unusable)...) {
		out.Pooled.Omitted = append(out.Pooled.Omitted, omissionText(o, algorithm))
	}
	out.judge(pooled, self)
	if users.From(ctx) != users.Operator { // the count includes the published jobs of colleagues
		out.Pooled.OwnWorkloads = 0
	}
	if len(pooled) == 0 {
		return out, nil
	}
	if err := a.addGPUs(out.Pooled, pool, typicalInput(pooled)); err != nil {
		return nil, err
	}
	// A job that disagrees must not choose the curve's machine type or stretch its range.
	jobs = slices.DeleteFunc(slices.Clone(jobs), func(s search.Support) bool {
		disagrees := karasuv1.Verdict_VERDICT_DISAGREES
		return out.Verdicts[s.OwnerID()] == disagrees || out.WorkloadVerdicts[WorkloadID{s.OwnerID(), s.Summary.Pseudonym}] == disagrees
	})
	return out, addCurve(out.Pooled, pool, typicalClusters(jobs, accelerated), typicalInput(pooled))
}

func (a *Advisor) shownWorkloads(ctx context.Context, program model.Workload) ([]ownSupport, error) {
	workloads, err := a.workloadsOfProgram(ctx, program)
	if err != nil {
		return nil, err
	}
	a.known.mu.Lock()
	defer a.known.mu.Unlock()
	return a.selectOwn(ctx, workloads, selection{asker: users.From(ctx), limit: maxOwnWorkloads, score: configurationCount, among: anyKind})
}

// typicalInput returns the median of the known input sizes, or 0 if most jobs have none.
func typicalInput(jobs []search.PooledJob) float64 {
	var known []float64
	for _, j := range jobs {
		if j.InputBytes > 0 {
			known = append(known, j.InputBytes)
		}
	}
	if 2*len(known) < len(jobs) {
		return 0
	}
	slices.Sort(known)
	return known[len(known)/2]
}

// typicalClusters returns clusters of the machine type with the most votes. They span the total vCPUs or GPUs on which
// the jobs completed, in equal ratios. It returns none if no job completed on that kind of machine.
func typicalClusters(jobs []search.Support, accelerated bool) (clusters []ensemble.Cluster) {
	// A machine includes its resources, so that one peer cannot misstate those of a common type.
	type machine struct {
		name      string
		resources model.Resources
	}
	votes, fewest, most := map[machine]float64{}, math.Inf(1), 0.0
	var node machine
	for i, vote := range peerindex.VotesOf(jobs) {
		points := jobs[i].Summary.Points
		for _, p := range points {
			if p.Outcome() != model.OK || !p.Resources.MayBeOfKind(accelerated) {
				continue
			}
			m, cores := machine{p.Configuration.MachineType, p.Resources}, p.Resources.WorkingCores()*float64(p.Configuration.ScaleOut)
			fewest, most = min(fewest, cores), max(most, cores)
			votes[m] += vote / float64(len(points))
			if votes[m] > votes[node] {
				node = m
			}
		}
	}
	if len(votes) == 0 {
		return nil
	}
	smallest, largest := max(math.Floor(fewest/node.resources.WorkingCores()), 1), math.Ceil(most/node.resources.WorkingCores())
	for i := range maxCurveSizes {
		nodes := math.Round(smallest * math.Pow(largest/smallest, float64(i)/(maxCurveSizes-1)))
		configuration := model.Configuration{MachineType: node.name, ScaleOut: int(min(nodes, model.MaxScaleOut))}
		clusters = append(clusters, ensemble.Cluster{Configuration: configuration, Resources: node.resources})
	}
	return slices.Compact(clusters)
}

// addCurve adds the pool's forecast on some clusters of one machine type, if there are at least two.
func addCurve(out *karasuv1.PooledProgram, pool *search.Pool, clusters []ensemble.Cluster, inputBytes float64) error {
	if len(clusters) < 2 {
		return nil
	}
	forecast, err := pool.Forecast(inputBytes, clusters)
	if err != nil {
		return err
	}
	out.MachineType, out.InputBytes = clusters[0].Configuration.MachineType, inputBytes
	z90 := distuv.UnitNormal.Quantile(0.9)
	for i, c := range clusters {
		relative, margin := forecast.TypicalLogRuntime[i]-forecast.TypicalLogRuntime[0], z90*math.Sqrt(forecast.Variance[i])
		out.Curve = append(out.Curve, &karasuv1.PooledPoint{
			Nodes: uint32(c.Configuration.ScaleOut), Vcpus: c.Resources.VCPUs * float64(c.Configuration.ScaleOut),
			RelativeRuntime: math.Exp(relative), Low: math.Exp(relative - margin), High: math.Exp(relative + margin),
		})
	}
	return nil
}
