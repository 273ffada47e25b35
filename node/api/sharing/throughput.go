package sharing

import (
	"context"
	"slices"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/throughput"
	"github.com/karasu-project/karasu/node/share"
	service "github.com/karasu-project/karasu/node/training/elastic"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/optimizer/elastic"
	"github.com/karasu-project/karasu/store/commons"
)

// maxPeerSummaries bounds what one author tells of a job, the nearest topics first: with
// those of [commons.MaxThroughputAuthors] a start takes some tens of milliseconds.
const maxPeerSummaries = 32

// trainingSource lists the training jobs of the node that have finished, but for those
// that the user took back. It implements share.TrainingSource and share.SpeedSource.
type trainingSource struct {
	*Service
	isRetracted func(job string) bool
}

func (s trainingSource) Trained(ctx context.Context) ([]share.TrainedJob, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	var out []share.TrainedJob
	for _, x := range elastic.Pooled(s.jobs()) {
		j := share.TrainedJob{Topic: x.Topic, TrainingSummary: commons.TrainingSummary{
			Mode: x.Mode, MachineType: x.MachineType, Batch: x.Batch, GlobalBatch: x.GlobalBatch, WorkerCores: x.WorkerCores, WorkerGPUs: x.WorkerGPUs,
			Communication: x.Communication, CommunicationSD: x.CommunicationSD,
			Knee: x.Knee, KneeSD: x.KneeSD, Cap: x.Cap, CapSD: x.CapSD, WorkerMemory: x.WorkerMemory, ServerMemory: x.ServerMemory,
			Workers: x.Workers, Servers: x.Servers, Reports: x.Reports,
		}}
		j.MachineType = s.catalogName(x.Topic, x.MachineType)
		out = append(out, j)
	}
	return out, nil
}

// jobs returns the summaries that may be published, oldest first.
func (s trainingSource) jobs() []elastic.Summary {
	var jobs []elastic.Summary
	for _, f := range s.finished() {
		if f.WithoutAddedGPUs != nil && !s.publisher.Policy.Accelerators { // an upgrade publishes nothing more
			f.Summary = *f.WithoutAddedGPUs
		}
		if f.Summary.Reports > 0 && !s.isRetracted(f.State.Job.ID) {
			jobs = append(jobs, f.Summary)
		}
	}
	return jobs
}

// catalogName returns a machine type's name as other organisations spell it.
func (s *Service) catalogName(topic model.Topic, machineType string) string {
	if m, err := s.catalog.Lookup(topic.Infrastructure, machineType); err == nil {
		return m.Name
	}
	return machineType
}

// trained says whether a training job of that name has finished, by the name as
// retractions spell it.
func (s *Service) trained(job string) bool {
	return slices.ContainsFunc(s.finished(), func(f service.Finished) bool { return model.NormalizeName(f.State.Job.ID) == job })
}

// retractedTraining lists the training jobs that have finished and were taken back, once
// each, but for those known.
func (s *Service) retractedTraining(known []model.Workload) []model.Workload {
	var out []model.Workload
	for _, f := range s.finished() {
		t := f.Summary.Topic
		w := model.Workload{Infrastructure: t.Infrastructure, Framework: t.Framework, Algorithm: t.Algorithm, Job: model.NormalizeName(f.State.Job.ID)}
		same := func(o model.Workload) bool { return o.Job == w.Job && o.Topic() == w.Topic() }
		if f.Summary.Reports > 0 && s.retracted.job(w.Job) && !slices.ContainsFunc(known, same) && !slices.ContainsFunc(out, same) {
			out = append(out, w)
		}
	}
	return out
}

// Knowledge returns what peers' training jobs reveal about a job. It implements Peers of
// package node/training/elastic.
func (s *Service) Knowledge(ctx context.Context, j elastic.Job) (elastic.Knowledge, error) {
	usable, skipped, err := s.throughputs.For(j.Topic, s.signer.Writer())
	if err != nil {
		return elastic.Knowledge{}, err
	}
	for _, r := range skipped {
		s.logger.DebugContext(ctx, "ignoring a peer's throughput record", "organisation", r.Organisation, "author", r.Author, "record", r.ID, "error", r.Err)
	}
	k := peersKnowledge(j, usable, s.catalog.Lookup)
	k.Curves, err = s.peerCurves(j)
	return k, err
}

// peersKnowledge is what records say about jobs like one, the nearest of each author
// first. Nodes of earlier versions do not tell the GPUs of workers that had those of their
// machine type.
func peersKnowledge(j elastic.Job, records []commons.SharedThroughput, machine func(infrastructure, name string) (catalog.MachineType, error)) elastic.Knowledge {
	family, gpus := commons.ThroughputFamily, j.Current.Workers.Pod.GPU > 0
	if gpus {
		family = commons.GPUThroughputFamily
	}
	var k elastic.Knowledge
	told := make(map[peer.ID]int)
	listed := make(map[peer.ID]bool)
	for _, r := range records {
		for _, x := range r.Throughput.Jobs {
			if x.Mode != j.Mode || told[r.Author] == maxPeerSummaries {
				continue
			}
			s := summaryOf(r.Topic, r.Author, x)
			if m, err := machine(r.Topic.Infrastructure, s.MachineType); err == nil {
				s = s.WithGPUs(m.GPUs)
			}
			if (s.WorkerGPUs > 0) == gpus {
				told[r.Author]++
				k.Jobs = append(k.Jobs, s)
			}
		}
		if r.Throughput.Family != family {
			continue
		}
		// Of an author all records of a family have the same factors, fitted to all its jobs of it.
		if f := factorsOf(j.Mode, r.Throughput.Factors); len(f) > 0 && !listed[r.Author] {
			listed[r.Author] = true
			k.Factors = append(k.Factors, f)
		}
	}
	return k
}

func factorsOf(mode throughput.Mode, all []throughput.Factor) []throughput.Factor {
	var out []throughput.Factor
	for _, f := range all {
		if f.Mode == mode {
			out = append(out, f)
		}
	}
	return out
}

func summaryOf(topic model.Topic, author peer.ID, s commons.TrainingSummary) elastic.Summary {
	return elastic.Summary{
		Author: author.String(), Topic: topic, MachineType: s.MachineType, Mode: s.Mode, Batch: s.Batch, GlobalBatch: s.GlobalBatch,
		WorkerCores: s.WorkerCores, WorkerGPUs: s.WorkerGPUs, Communication: s.Communication, CommunicationSD: s.CommunicationSD, Knee: s.Knee, KneeSD: s.KneeSD, Cap: s.Cap, CapSD: s.CapSD,
		WorkerMemory: s.WorkerMemory, ServerMemory: s.ServerMemory, Workers: s.Workers, Servers: s.Servers, Reports: s.Reports,
	}
}
