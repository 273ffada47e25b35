package elastic

import (
	"math"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/throughput"
)

// description is what jobs have in common whose speeds are measurements of one curve.
type description struct {
	topic                       model.Topic
	machineType                 string
	mode                        throughput.Mode
	batch, globalBatch, servers int
	workerCores                 float64
	workerGPUs                  int
}

func (s Summary) description() description {
	return description{s.Topic, strings.ToLower(s.MachineType), s.Mode, s.Batch, s.GlobalBatch, s.Servers, s.WorkerCores, s.WorkerGPUs}
}

// Pooled returns the jobs with the knee and the cap that the speeds of all like them tell
// together. Most jobs run at one size to their end, and only beside others do they say what
// more workers bring. Jobs without speeds stay as they are.
func Pooled(jobs []Summary) []Summary {
	out := make([]Summary, len(jobs))
	groups := map[description][]*Summary{}
	for i, s := range jobs {
		out[i] = s
		if len(s.Speeds) > 0 {
			d := s.description()
			groups[d] = append(groups[d], &out[i])
		}
	}
	for _, group := range groups {
		pool(group)
	}
	return out
}

// pool sets the knee and the cap of jobs of one description.
func pool(jobs []*Summary) {
	points := make([][]throughput.Point, len(jobs))
	sizes := map[int]bool{}
	runs := make([]Summary, len(jobs))
	for i, s := range jobs {
		runs[i] = *s
	}
	runs = withLimitedCorrections(runs)
	history := newRunHistory(runs)
	for i, s := range runs {
		shift := history.level() - history.offsets[i]
		for _, v := range s.Speeds {
			sizes[v.Workers] = true
			points[i] = append(points[i], throughput.Measured(s.units(v.Workers), v.Log+shift, v.Minutes))
		}
	}
	if len(sizes) < minSizes {
		return
	}
	// Without any prior: what others said must not come back as a measurement.
	law := jobs[0].job().law()
	b := throughput.Pool(law, law.Unknown(), points)
	knee, kneeSD, bends := b.LogKnee()
	share, shareSD, rings := b.LogCommunication()
	limit, limitSD, capped := b.LogCap()
	for _, s := range jobs {
		if bends {
			s.Knee, s.KneeSD = math.Exp(knee), kneeSD
		}
		if rings {
			s.Communication, s.CommunicationSD = math.Exp(share), shareSD
		}
		if capped && s.Mode.Servers() {
			s.Cap, s.CapSD = math.Exp(limit)/float64(max(s.Servers, 1)), limitSD
		}
	}
}

// job is what is known of the one that was summarised.
func (s Summary) job() Job {
	return Job{
		Topic: s.Topic, MachineType: s.MachineType, Mode: s.Mode, Batch: s.Batch, GlobalBatch: s.GlobalBatch,
		MaxDeviceBatch: s.MaxDeviceBatch, Sharded: s.Sharded,
		Current: Plan{Workers: Group{Pod: Resources{CPU: s.WorkerCores, GPU: s.WorkerGPUs}}},
	}
}

func (s Summary) units(workers int) float64 { return s.job().units(workers) }

// minSizes that were measured before speeds say anything of the knee.
const minSizes = 2
