package elastic

import (
	"fmt"
	"math"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/throughput"
	"github.com/karasu-project/karasu/optimizer/elastic"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// ToJob returns the job of a message, not yet validated but for what the vocabulary cannot
// hold. Errors wrap elastic.ErrInvalid.
func ToJob(m *karasuv1.ElasticJob) (elastic.Job, error) {
	b, worker := m.GetBounds(), m.GetCurrent().GetWorkers().GetPod()
	steps, err := whole("total_steps", m.GetTotalSteps())
	if err != nil {
		return elastic.Job{}, err
	}
	return elastic.Job{
		ID:          model.NormalizeName(m.GetId()),
		Topic:       model.Topic{Infrastructure: m.GetTopic().GetInfrastructure(), Framework: m.GetTopic().GetFramework(), Algorithm: m.GetTopic().GetAlgorithm()},
		MachineType: m.GetMachineType(), Mode: throughput.Mode(m.GetMode()), Batch: int(m.GetBatch()), GlobalBatch: int(m.GetGlobalBatch()),
		TotalSteps: steps, TotalSamples: m.GetTotalSamples(), FixedSize: m.GetFixedSize(),
		MaxDeviceBatch: int(m.GetMaxDeviceBatch()), Sharded: m.GetSharded(),
		Bounds: elastic.Bounds{
			MinWorkers: int(b.GetMinWorkers()), MaxWorkers: int(b.GetMaxWorkers()), WorkerMultiple: int(b.GetWorkerMultiple()),
			MinServers: int(b.GetMinServers()), MaxServers: int(b.GetMaxServers()),
			MaxGPUs: int(b.GetMaxGpus()), MaxPodCPU: b.GetMaxPodCpu(), MaxPodMemory: b.GetMaxPodMemory(),
			DeadlineSeconds: b.GetDeadlineSeconds(), BudgetUSD: b.GetBudgetUsd(),
		},
		Current: ToPlan(m.GetCurrent()), NoGPU: worker != nil && worker.Gpu != nil && worker.GetGpu() == 0,
	}, nil
}

// whole is a count that travels as a number of JSON.
func whole(field string, v float64) (int64, error) {
	const most = 1 << 53
	if !(v >= 0 && v <= most) || v != math.Trunc(v) {
		return 0, fmt.Errorf("%s must be a whole number between 0 and 2^53: %g: %w", field, v, elastic.ErrInvalid)
	}
	return int64(v), nil
}

// ToPlan returns the plan of a message.
func ToPlan(m *karasuv1.ElasticPlan) elastic.Plan {
	p := elastic.Plan{Workers: toGroup(m.GetWorkers()), Servers: toGroup(m.GetServers()), Replace: m.GetReplace()}
	for name, pod := range m.GetPods() {
		if p.Pods == nil {
			p.Pods = map[string]elastic.Resources{}
		}
		p.Pods[name] = toResources(pod)
	}
	return p
}

func toGroup(m *karasuv1.ElasticGroup) elastic.Group {
	return elastic.Group{Replicas: int(m.GetReplicas()), Pod: toResources(m.GetPod())}
}

func toResources(m *karasuv1.ElasticResources) elastic.Resources {
	return elastic.Resources{CPU: m.GetCpu(), Memory: m.GetMemory(), GPU: int(m.GetGpu())}
}

// ToReport returns the report of a message; a time that is missing is now.
func ToReport(m *karasuv1.ElasticReport, now time.Time) (elastic.Report, error) {
	at, err := toTime(m.GetTime(), now)
	if err != nil {
		return elastic.Report{}, err
	}
	step, err := whole("step", m.GetStep())
	if err != nil {
		return elastic.Report{}, err
	}
	r := elastic.Report{
		Job: model.NormalizeName(m.GetJob()), Time: at, Step: step, Samples: m.GetSamples(), StepsPerSecond: m.GetStepsPerSecond(),
		Seconds: m.GetSeconds(), PauseSeconds: m.GetPauseSeconds(), Workers: int(m.GetWorkers()), Servers: int(m.GetServers()),
	}
	for _, p := range m.GetPods() {
		r.Pods = append(r.Pods, elastic.PodUsage{
			Name: p.GetName(), Role: elastic.Role(p.GetRole()), CPU: p.GetCpu(), CPULimit: p.GetCpuLimit(),
			Memory: p.GetMemory(), MemoryLimit: p.GetMemoryLimit(), StepSeconds: p.GetStepSeconds(), GPU: int(p.GetGpu()),
		})
	}
	return r, nil
}

// ToEvent returns the event of a message; a time that is missing is now.
func ToEvent(m *karasuv1.ElasticEvent, now time.Time) (elastic.Event, error) {
	at, err := toTime(m.GetTime(), now)
	return elastic.Event{
		Job: model.NormalizeName(m.GetJob()), Time: at, Kind: elastic.EventKind(m.GetKind()), Role: elastic.Role(m.GetRole()),
		Pod: m.GetPod(), Pods: int(m.GetPods()), Memory: m.GetMemory(),
	}, err
}

// ToStart returns the start of a message; it has a time.
func ToStart(m *karasuv1.ElasticStart) (Begun, error) {
	j, err := ToJob(m.GetJob())
	if err != nil {
		return Begun{}, err
	}
	at, err := toTime(m.GetTime(), time.Time{})
	return Begun{Job: j, Time: at}, err
}

// ToEnd returns the end of a message; a time that is missing is now.
func ToEnd(m *karasuv1.ElasticEnd, now time.Time) (Ended, error) {
	at, err := toTime(m.GetTime(), now)
	return Ended{Job: model.NormalizeName(m.GetJob()), Time: at}, err
}

func toTime(t *timestamppb.Timestamp, now time.Time) (time.Time, error) {
	if t == nil {
		return now.UTC(), nil
	}
	if err := t.CheckValid(); err != nil {
		return time.Time{}, fmt.Errorf("time: %w: %w", err, elastic.ErrInvalid)
	}
	return t.AsTime(), nil
}

// fromTime leaves a zero time out.
func fromTime(t time.Time) *timestamppb.Timestamp {
	if t.IsZero() {
		return nil
	}
	return timestamppb.New(t)
}

func fromTopic(t model.Topic) *karasuv1.ElasticTopic {
	return &karasuv1.ElasticTopic{Infrastructure: t.Infrastructure, Framework: t.Framework, Algorithm: t.Algorithm}
}

// FromNews returns the message of news.
func FromNews(n News) *karasuv1.ReportElasticRequest {
	m := &karasuv1.ReportElasticRequest{}
	for _, r := range n.Reports {
		m.Reports = append(m.Reports, FromReport(r))
	}
	for _, e := range n.Events {
		m.Events = append(m.Events, FromEvent(e))
	}
	for _, b := range n.Starts {
		m.Starts = append(m.Starts, &karasuv1.ElasticStart{Job: FromJob(b.Job), Time: fromTime(b.Time)})
	}
	for _, e := range n.Ends {
		m.Ends = append(m.Ends, &karasuv1.ElasticEnd{Job: e.Job, Time: fromTime(e.Time)})
	}
	return m
}

// FromSummary returns the message of what other jobs learn.
func FromSummary(s elastic.Summary) *karasuv1.ElasticSummary {
	return &karasuv1.ElasticSummary{
		Topic: fromTopic(s.Topic), MachineType: s.MachineType, Mode: string(s.Mode), Batch: uint32(s.Batch), GlobalBatch: uint32(s.GlobalBatch),
		WorkerCores: s.WorkerCores, WorkerGpus: uint32(s.WorkerGPUs), Knee: s.Knee, KneeSd: s.KneeSD, Cap: s.Cap, CapSd: s.CapSD,
		Communication: s.Communication, CommunicationSd: s.CommunicationSD,
		WorkerMemory: s.WorkerMemory, ServerMemory: s.ServerMemory, Workers: uint32(s.Workers), Servers: uint32(s.Servers), Reports: uint32(s.Reports),
	}
}

// FromJob returns the message of a job.
func FromJob(j elastic.Job) *karasuv1.ElasticJob {
	b, current := j.Bounds, FromPlan(j.Current)
	if j.NoGPU && j.Current.Workers.Pod.GPU == 0 {
		current.Workers.Pod.Gpu = new(uint32)
	}
	return &karasuv1.ElasticJob{
		Id: j.ID, Topic: fromTopic(j.Topic), MachineType: j.MachineType, Mode: string(j.Mode), Batch: uint32(j.Batch), GlobalBatch: uint32(j.GlobalBatch),
		TotalSteps: float64(j.TotalSteps), TotalSamples: j.TotalSamples, FixedSize: j.FixedSize,
		MaxDeviceBatch: uint32(j.MaxDeviceBatch), Sharded: j.Sharded,
		Bounds: &karasuv1.ElasticBounds{
			MinWorkers: uint32(b.MinWorkers), MaxWorkers: uint32(b.MaxWorkers), WorkerMultiple: uint32(b.WorkerMultiple),
			MinServers: uint32(b.MinServers), MaxServers: uint32(b.MaxServers), MaxGpus: uint32(b.MaxGPUs), MaxPodCpu: b.MaxPodCPU, MaxPodMemory: b.MaxPodMemory,
			DeadlineSeconds: b.DeadlineSeconds, BudgetUsd: b.BudgetUSD,
		},
		Current: current, Submitted: fromTime(j.Submitted),
	}
}

// FromPlan returns the message of a plan.
func FromPlan(p elastic.Plan) *karasuv1.ElasticPlan {
	m := &karasuv1.ElasticPlan{Workers: fromGroup(p.Workers), Servers: fromGroup(p.Servers), Replace: p.Replace}
	for name, pod := range p.Pods {
		if m.Pods == nil {
			m.Pods = map[string]*karasuv1.ElasticResources{}
		}
		m.Pods[name] = fromResources(pod)
	}
	return m
}

func fromGroup(g elastic.Group) *karasuv1.ElasticGroup {
	return &karasuv1.ElasticGroup{Replicas: uint32(g.Replicas), Pod: fromResources(g.Pod)}
}

func fromResources(r elastic.Resources) *karasuv1.ElasticResources {
	m := &karasuv1.ElasticResources{Cpu: r.CPU, Memory: r.Memory}
	if r.GPU > 0 {
		m.Gpu = proto.Uint32(uint32(r.GPU))
	}
	return m
}

// FromDecision returns the message of a decision.
func FromDecision(d elastic.Decision) *karasuv1.ElasticDecision {
	m := &karasuv1.ElasticDecision{
		Job: d.Job, Number: uint32(d.Number), Time: fromTime(d.Time), Kind: string(d.Kind),
		Plan: FromPlan(d.Plan), Before: FromPlan(d.Before), Reason: d.Reason,
	}
	if c := d.Cost; c != (elastic.Cost{}) {
		m.Cost = &karasuv1.ElasticCost{
			UsdPerHour: c.USDPerHour, SpentUsd: c.SpentUSD, SecondsLeft: c.SecondsLeft, UsdLeft: c.USDLeft,
			Tested: c.Tested, MissesDeadline: c.MissesDeadline, ExceedsBudget: c.ExceedsBudget, PauseShare: c.PauseShare,
		}
	}
	for _, e := range d.Evidence {
		m.Evidence = append(m.Evidence, &karasuv1.ElasticEvidence{Name: e.Name, Value: e.Value, Unit: e.Unit})
	}
	return m
}

// FromReport returns the message of a report.
func FromReport(r elastic.Report) *karasuv1.ElasticReport {
	m := &karasuv1.ElasticReport{
		Job: r.Job, Time: fromTime(r.Time), Step: float64(r.Step), Samples: r.Samples, StepsPerSecond: r.StepsPerSecond,
		Seconds: r.Seconds, PauseSeconds: r.PauseSeconds, Workers: uint32(r.Workers), Servers: uint32(r.Servers),
	}
	for _, p := range r.Pods {
		m.Pods = append(m.Pods, &karasuv1.ElasticPodUsage{
			Name: p.Name, Role: string(p.Role), Cpu: p.CPU, CpuLimit: p.CPULimit,
			Memory: p.Memory, MemoryLimit: p.MemoryLimit, StepSeconds: p.StepSeconds, Gpu: uint32(p.GPU),
		})
	}
	return m
}

// FromEvent returns the message of an event.
func FromEvent(e elastic.Event) *karasuv1.ElasticEvent {
	return &karasuv1.ElasticEvent{
		Job: e.Job, Time: fromTime(e.Time), Kind: string(e.Kind), Role: string(e.Role), Pod: e.Pod,
		Pods: uint32(e.Pods), Memory: e.Memory,
	}
}

// FromState returns the message of what is known of a job, where all is set with its
// decisions and events. A zero time of finishing is a job that runs.
func FromState(s elastic.JobState, finished time.Time, all bool) *karasuv1.ElasticStatus {
	m := &karasuv1.ElasticStatus{
		Job: FromJob(s.Job), Started: fromTime(s.Started), Plan: FromPlan(s.Plan), History: s.History,
		Reports: uint32(s.Reports), Changes: uint32(s.Changes), LastDecision: FromDecision(s.LastDecision),
	}
	if s.Last != nil {
		m.LastReport = FromReport(*s.Last)
	}
	if !finished.IsZero() {
		m.Finished = fromTime(finished)
	}
	m.Speeds = fromSpeeds(s)
	if n := len(s.Decisions); n > 0 {
		m.LastChange = FromDecision(s.Decisions[n-1])
	}
	if !all {
		return m
	}
	m.Curve = curve(s)
	for _, d := range s.Decisions {
		m.Decisions = append(m.Decisions, FromDecision(d))
	}
	for _, e := range s.Events {
		m.Events = append(m.Events, FromEvent(e))
	}
	for _, r := range s.Ran {
		m.Ran = append(m.Ran, &karasuv1.ElasticRan{Time: fromTime(r.Time), Workers: uint32(r.Workers)})
	}
	return m
}

// fromSpeeds returns what was measured, by workers, beside what decisions expect there.
func fromSpeeds(s elastic.JobState) []*karasuv1.ElasticSpeed {
	expected := s.Expected()
	var out []*karasuv1.ElasticSpeed
	for _, v := range s.Speeds {
		fitted := expected(v.Workers)
		out = append(out, &karasuv1.ElasticSpeed{Workers: uint32(v.Workers), Minutes: v.Minutes, PushesPerSecond: math.Exp(v.Log), Fitted: &fitted})
	}
	slices.SortFunc(out, func(a, b *karasuv1.ElasticSpeed) int { return int(a.GetWorkers()) - int(b.GetWorkers()) })
	return out
}

// maxCurve points are told of what decisions expect.
const maxCurve = 256

// curve is what decisions expect of sizes around those that were measured.
func curve(s elastic.JobState) []*karasuv1.ElasticSpeed {
	expected := s.Expected()
	if expected == nil {
		return nil
	}
	most := s.Plan.Workers.Replicas
	for _, v := range s.Speeds {
		most = max(most, v.Workers)
	}
	var out []*karasuv1.ElasticSpeed
	for n := 1; n <= min(2*most, maxCurve); n++ {
		fitted := expected(n)
		out = append(out, &karasuv1.ElasticSpeed{Workers: uint32(n), Fitted: &fitted})
	}
	return out
}
