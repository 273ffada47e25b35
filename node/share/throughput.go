package share

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/stats"
	"github.com/karasu-project/karasu/model/throughput"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

// TrainedJob holds the setup and the fitted coefficients of one finished training job. It does not include
// the job's name. The field TrainingSummary.Jobs is ignored.
type TrainedJob struct {
	Topic model.Topic
	commons.TrainingSummary
}

// TrainingSource lists the finished training jobs that yielded measurements.
type TrainingSource interface {
	Trained(ctx context.Context) ([]TrainedJob, error)
}

// topicFamily is the key for grouping training jobs into records. Each topic has one record for jobs with
// GPU workers and one for jobs without.
type topicFamily struct {
	model.Topic
	family string
}

func (j TrainedJob) family() string {
	if j.WorkerGPUs > 0 {
		return commons.GPUThroughputFamily
	}
	return commons.ThroughputFamily
}

// throughputs builds the throughput records that the policy allows, one for each topic and family (GPU or
// CPU). It also returns the topics that are fully or partly withheld. It fails only if the training jobs
// cannot be read.
func (p *Publisher) throughputs(ctx context.Context, in *input) ([]Draft, []Withheld, error) {
	policy, source := in.policy, in.training
	if source == nil {
		return nil, nil, nil
	}
	all, err := source.Trained(ctx)
	if err != nil {
		return nil, nil, err
	}
	byTopic := make(map[topicFamily][]TrainedJob)
	type fleet struct{ framework, family string }
	byFramework := make(map[fleet][]TrainedJob)
	for _, j := range all {
		if policy.sharesThroughput(j.Topic) {
			j = j.hide(p.Pseudonyms, p.Lookup, policy)
			topic, fleet := topicFamily{j.Topic, j.family()}, fleet{j.Topic.Framework, j.family()}
			byTopic[topic] = append(byTopic[topic], j)
			byFramework[fleet] = append(byFramework[fleet], j)
		}
	}
	var drafts []Draft
	var withheld []Withheld
	for _, topic := range slices.SortedFunc(maps.Keys(byTopic), func(a, b topicFamily) int {
		return cmp.Or(cmp.Compare(a.String(), b.String()), cmp.Compare(a.family, b.family))
	}) {
		jobs, keep := byTopic[topic], func(format string, args ...any) {
			withheld = append(withheld, Withheld{Workload: topicWorkload(topic.Topic), Reason: "training jobs: " + fmt.Sprintf(format, args...)})
		}
		if policy.Epsilon > 0 {
			keep("their figures would be published without the noise that share.epsilon requires")
			continue
		}
		summaries, numDropped := aggregate(jobs, policy.MinimumRuns)
		if numDropped > 0 {
			keep("%d of %d finished jobs are withheld; the minimum is %d with the same mode, machine type and batch", numDropped, len(jobs), policy.MinimumRuns)
		}
		t := commons.Throughput{Family: topic.family, Jobs: summaries}
		if len(jobs) >= policy.MinimumRuns {
			t.Factors = machineFactors(byFramework[fleet{topic.Framework, topic.family}], policy.MinimumRuns)
		}
		if len(t.Jobs)+len(t.Factors) == 0 {
			continue
		}
		d, err := draftThroughput(topic.Topic, &t)
		if err != nil {
			withheld = append(withheld, unfit(topicWorkload(topic.Topic), fmt.Errorf("its throughput record cannot be encoded: %w", err)))
			continue
		}
		d.basis = len(byFramework[fleet{topic.Framework, topic.family}])
		drafts = append(drafts, d)
	}
	return drafts, withheld, nil
}

func draftThroughput(topic model.Topic, t *commons.Throughput) (Draft, error) {
	m, err := commons.EncodeThroughput(t)
	if err != nil {
		return Draft{}, err
	}
	d := Draft{
		Topic: topic, Kind: karasuv1.RecordKind_RECORD_KIND_THROUGHPUT,
		Key: commons.ThroughputKey(t.Family), Throughput: m,
	}
	return d, d.encode(m)
}

// checkTrainingMachine returns an error that explains why the name of a training job's machine type is
// private, or nil if it may be published.
//
// Training jobs can use machine type names that are not in the catalog. An organisation may therefore have
// been using a name privately before Karasu added the same name to its built-in catalog. For this reason,
// names added after Karasu's first release are private, except those of GPU machines under
// [Policy.Accelerators], which no upgrade turns on.
func checkTrainingMachine(lookup MachineLookup, policy Policy, infrastructure, machineType string) error {
	resources, public, _ := lookup(infrastructure, machineType)
	addedLater := catalog.AddedLater(infrastructure, machineType)
	switch {
	case !public, addedLater && !resources.Accelerated:
		return errors.New("the machine type is not public, so no peer could use them")
	case addedLater && !policy.Accelerators:
		return errors.New("the name of this GPU machine type is published only with accelerators = true under [share]")
	}
	return nil
}

// hide returns a copy of j that is safe to publish. It replaces a private machine type name with a
// pseudonym, and clears or clamps values that peers would reject.
func (j TrainedJob) hide(p Pseudonymizer, lookup MachineLookup, policy Policy) TrainedJob {
	private := checkTrainingMachine(lookup, policy, j.Topic.Infrastructure, j.MachineType) != nil
	if j.MachineType != "" && private {
		j.MachineType = p.machine(j.MachineType)
	}
	for _, f := range []struct {
		value, sd *float64
		most      float64
	}{
		{&j.Knee, &j.KneeSD, commons.MaxKneeUnits}, {&j.Communication, &j.CommunicationSD, commons.MaxCommunication}, {&j.Cap, &j.CapSD, commons.MaxCap},
		{&j.WorkerMemory, nil, commons.MaxTrainingMemory}, {&j.ServerMemory, nil, commons.MaxTrainingMemory}, {&j.WorkerCores, nil, commons.MaxTrainingCores},
	} {
		if !(*f.value >= 0 && *f.value <= f.most) || f.sd != nil && !(*f.sd >= 0 && *f.sd <= commons.MaxLogSD) {
			*f.value = 0
		}
	}
	j.Workers, j.Servers = min(j.Workers, commons.MaxTrainingReplicas), min(j.Servers, commons.MaxTrainingReplicas)
	return j
}

// aggregate groups the jobs by setup (mode, machine type, batch sizes and GPUs per worker), and returns a
// summary of each group that has at least minJobs jobs. If the summaries do not all fit in one record, it
// keeps the largest groups. numDropped is the number of jobs that no returned summary covers.
func aggregate(jobs []TrainedJob, minJobs int) (out []commons.TrainingSummary, numDropped int) {
	slices.SortStableFunc(jobs, func(a, b TrainedJob) int { return a.Compare(&b.TrainingSummary) })
	for len(jobs) > 0 {
		n := 1
		for n < len(jobs) && jobs[n].Compare(&jobs[0].TrainingSummary) == 0 {
			n++
		}
		if n < minJobs {
			numDropped += n
		} else {
			out = append(out, summarizeJobs(jobs[:n], minJobs))
		}
		jobs = jobs[n:]
	}
	if len(out) > commons.MaxTrainingSummaries {
		slices.SortStableFunc(out, func(a, b commons.TrainingSummary) int { return cmp.Compare(b.Jobs, a.Jobs) })
		for _, s := range out[commons.MaxTrainingSummaries:] {
			numDropped += s.Jobs
		}
		out = out[:commons.MaxTrainingSummaries]
		slices.SortFunc(out, func(a, b commons.TrainingSummary) int { return a.Compare(&b) })
	}
	return out, numDropped
}

// summarizeJobs aggregates jobs that have the same setup. A field of the summary is 0 unless at least
// minJobs jobs have a measurement for it.
func summarizeJobs(jobs []TrainedJob, minJobs int) commons.TrainingSummary {
	s := jobs[0].TrainingSummary
	figures := func(of func(*TrainedJob) float64) []float64 {
		var out []float64
		for i := range jobs {
			if v := of(&jobs[i]); v > 0 {
				out = append(out, v)
			}
		}
		if len(out) < minJobs {
			return nil
		}
		return out
	}
	middle := func(of func(*TrainedJob) float64) float64 {
		if v := figures(of); v != nil {
			return throughput.Significant(stats.Median(v))
		}
		return 0
	}
	s.WorkerCores = middle(func(j *TrainedJob) float64 { return j.WorkerCores })
	s.Knee, s.KneeSD = spread(figures(func(j *TrainedJob) float64 { return j.Knee }), middle(func(j *TrainedJob) float64 { return j.KneeSD }))
	s.Communication, s.CommunicationSD = spread(figures(func(j *TrainedJob) float64 { return j.Communication }), middle(func(j *TrainedJob) float64 { return j.CommunicationSD }))
	s.Cap, s.CapSD = spread(figures(func(j *TrainedJob) float64 { return j.Cap }), middle(func(j *TrainedJob) float64 { return j.CapSD }))
	s.WorkerMemory = largest(figures(func(j *TrainedJob) float64 { return j.WorkerMemory }))
	s.ServerMemory = largest(figures(func(j *TrainedJob) float64 { return j.ServerMemory }))
	s.Workers = int(math.Ceil(middle(func(j *TrainedJob) float64 { return float64(j.Workers) })))
	s.Servers = int(math.Ceil(middle(func(j *TrainedJob) float64 { return float64(j.Servers) })))
	s.Jobs, s.Reports = len(jobs), 0
	for _, j := range jobs {
		s.Reports = min(s.Reports+max(j.Reports, 1), math.MaxInt32/2)
	}
	return s
}

// spread combines positive measurements from several jobs. It returns their rounded geometric median and
// their standard deviation on a log scale. totalSD combines the variation between the jobs with
// measurementSD, the uncertainty of a single measurement. totalSD is capped at the maximum that peers
// accept.
func spread(measurements []float64, measurementSD float64) (median, totalSD float64) {
	median, totalSD = throughput.Spread(measurements, measurementSD)
	return median, min(totalSD, commons.MaxLogSD)
}

// largest returns the largest of the given memory sizes, rounded up for publication and capped at the
// maximum that peers accept.
func largest(bytes []float64) float64 {
	return min(throughput.Most(bytes), commons.MaxTrainingMemory)
}

// machineFactors estimates the relative throughput of a parameter server on each machine type. The caller
// passes the jobs of a whole framework. A machine type is included only if at least minJobs jobs measured
// its throughput.
func machineFactors(jobs []TrainedJob, minJobs int) []throughput.Factor {
	type at struct {
		mode        throughput.Mode
		machineType string
	}
	count := make(map[at]int)
	tells := func(j *TrainedJob) bool { return j.Cap > 0 && j.MachineType != "" }
	for i := range jobs {
		if tells(&jobs[i]) {
			count[at{jobs[i].Mode, jobs[i].MachineType}]++
		}
	}
	caps := make(map[throughput.Mode][]throughput.Cap)
	for _, j := range jobs {
		if tells(&j) && count[at{j.Mode, j.MachineType}] >= minJobs {
			caps[j.Mode] = append(caps[j.Mode], throughput.Cap{Row: j.Topic.Algorithm, MachineType: j.MachineType, Log: quantiseLog(math.Log(j.Cap)), SD: j.CapSD})
		}
	}
	var out []throughput.Factor
	for _, mode := range slices.Sorted(maps.Keys(caps)) {
		factors := throughput.FitCaps(mode, caps[mode]).Factors()
		if len(factors) < 2 {
			continue // factors are relative, so a single factor means nothing
		}
		for _, f := range factors {
			if f.SD = min(throughput.Significant(f.SD), commons.MaxLogSD); math.Abs(f.Log) <= commons.MaxLogFactor {
				f.Log = quantiseLog(f.Log)
				out = append(out, f)
			}
		}
	}
	return out[:min(len(out), commons.MaxMachineFactors)]
}
