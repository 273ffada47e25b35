package sharing

import (
	"context"

	"github.com/karasu-project/karasu/model/throughput"
	"github.com/karasu-project/karasu/node/share"
	"github.com/karasu-project/karasu/optimizer/elastic"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// peerMinutes is how long a peer's speed is assumed to have been measured for. Records hold no
// durations, and ten minutes suffice for a speed to count as steady.
const peerMinutes = 10

func (s trainingSource) Curves(ctx context.Context) ([]share.MeasuredCurve, error) {
	jobs := s.jobs()
	for i := range jobs {
		jobs[i].MachineType = s.catalogName(jobs[i].Topic, jobs[i].MachineType)
	}
	var out []share.MeasuredCurve
	for _, c := range elastic.Curves(jobs) {
		m := &karasuv1.SpeedCurve{
			Mode: string(c.Mode), MachineType: c.MachineType, Batch: uint32(c.Batch), GlobalBatch: uint32(c.GlobalBatch),
			WorkerGpus: uint32(c.WorkerGPUs), WorkerCores: c.WorkerCores, Servers: uint32(c.Servers),
		}
		for _, v := range c.Measured() {
			m.Workers = append(m.Workers, uint32(v.Workers))
			m.LogSpeeds = append(m.LogSpeeds, v.Log)
		}
		if len(m.Workers) > 0 {
			out = append(out, share.MeasuredCurve{Topic: c.Topic, Curve: m, Jobs: c.Jobs})
		}
	}
	return out, ctx.Err()
}

// peerCurves returns the speeds that peers measured of a job's model on its machine type.
func (s *Service) peerCurves(j elastic.Job) ([]elastic.Summary, error) {
	records, err := s.throughputs.Speeds(j.Topic, s.signer.Writer(), s.catalog.SameMachines)
	if err != nil {
		return nil, err
	}
	machineType := s.catalogName(j.Topic, j.MachineType)
	var out []elastic.Summary
	for _, r := range records {
		for _, m := range r.Curves {
			if m.GetMachineType() != machineType {
				continue
			}
			c := elastic.Summary{
				Author: r.Author.String(), Topic: j.Topic, MachineType: j.MachineType, Mode: throughput.Mode(m.GetMode()),
				Batch: int(m.GetBatch()), GlobalBatch: int(m.GetGlobalBatch()),
				WorkerGPUs: int(m.GetWorkerGpus()), WorkerCores: m.GetWorkerCores(), Servers: int(m.GetServers()),
			}
			for i, workers := range m.GetWorkers() {
				c.Speeds = append(c.Speeds, elastic.Speed{Workers: int(workers), Servers: c.Servers, Minutes: peerMinutes, Log: m.GetLogSpeeds()[i]})
			}
			out = append(out, c)
		}
	}
	return out, nil
}
