package elastic

import (
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/throughput"
)

// Knowledge is what is known of other jobs when one starts.
type Knowledge struct {
	// Jobs that ran, own ones (oldest first) and peers'.
	Jobs []Summary `json:"jobs,omitempty"`
	// Curves are peers' speeds, one summary with Speeds per author and description. They supply the
	// sizes that own jobs have not run at.
	Curves []Summary `json:"-"`
	// Runtimes are those of own and peers' workloads of the job's model. They supply further sizes.
	Runtimes []Runtimes `json:"-"`
	// Factors of machine types, by which caps carry over from one to the other, one list
	// an author. Those that the caps of Jobs tell are found without.
	Factors [][]throughput.Factor `json:"factors,omitempty"`
	// Alike are machine types that have about what the job's has, by which speeds carry over
	// where no cap tells more.
	Alike []string `json:"alike,omitempty"`
	// Price of the job's machine type.
	Price Price `json:"price,omitzero"`
}

// Summary is what a job leaves behind: descriptors and coefficients, no names.
type Summary struct {
	// Own says that it was a job of this organisation.
	Own bool `json:"own,omitempty"`
	// Author tells organisations apart whose word it is; one that is not named counts as
	// one more.
	Author      string          `json:"author,omitempty"`
	Topic       model.Topic     `json:"topic"`
	MachineType string          `json:"machine_type,omitempty"`
	Mode        throughput.Mode `json:"mode"`
	Batch       int             `json:"batch,omitempty"`
	GlobalBatch int             `json:"global_batch,omitempty"`
	// WorkerCores is the cores of one worker.
	WorkerCores float64 `json:"worker_cores,omitempty"`
	// WorkerGPUs is the GPUs of one worker; jobs with and without tell nothing of each other.
	WorkerGPUs int `json:"worker_gpus,omitempty"`
	// Knee is where the speed-up bends, in units of 8 worker cores or of one GPU, and KneeSD the
	// standard deviation of its logarithm; 0 is unknown.
	Knee   float64 `json:"knee,omitempty"`
	KneeSD float64 `json:"knee_sd,omitempty"`
	// Communication is what all-reduce adds to the time of a step of one worker with many of
	// them, as a share of it ([throughput.Law]), and CommunicationSD the standard deviation
	// of its logarithm; 0 is unknown. Such jobs have no knee.
	Communication   float64 `json:"communication,omitempty"`
	CommunicationSD float64 `json:"communication_sd,omitempty"`
	// Cap is the most pushes a second that one parameter server would take, and CapSD
	// the standard deviation of its logarithm; 0 is unknown.
	Cap   float64 `json:"cap,omitempty"`
	CapSD float64 `json:"cap_sd,omitempty"`
	// WorkerMemory and ServerMemory are the most that one pod used, in bytes.
	WorkerMemory float64 `json:"worker_memory,omitempty"`
	ServerMemory float64 `json:"server_memory,omitempty"`
	// Workers that it ended with, and Servers.
	Workers int `json:"workers,omitempty"`
	Servers int `json:"servers,omitempty"`
	// Reports that it rests on.
	Reports int `json:"reports,omitempty"`
	// Speeds of own jobs, by which [Pooled] finds knee and cap. They stay in the job's state
	// and are no part of what is told or stored of it twice.
	Speeds []Speed `json:"-"`
	// Started and Exhausted are of own jobs, and stay in the job's state as Speeds do.
	Started   time.Time  `json:"-"`
	Exhausted Exhaustion `json:"-"`
	// WorkerLimit is an own job's last limit on a worker's host memory, in bytes; 0 is unknown. It also
	// stays in the job's state.
	WorkerLimit float64 `json:"-"`
	// Pauses, MaxDeviceBatch and Sharded are of own jobs, and stay in the job's state too.
	Pauses         []Pause `json:"-"`
	MaxDeviceBatch int     `json:"-"`
	Sharded        bool    `json:"-"`
}

// WithState returns the summary with the fields that are stored only in its job's state.
func (s Summary) WithState(state JobState) Summary {
	s.Speeds, s.Started, s.Exhausted = state.usualSpeeds(), state.Started, state.Exhausted
	s.WorkerLimit = state.Plan.Workers.Pod.Memory
	s.Pauses, s.MaxDeviceBatch, s.Sharded = state.ownPauses(), state.Job.MaxDeviceBatch, state.Job.Sharded
	return s
}

// Informative reports whether later jobs can learn from the job: it reported, or ran out of memory.
func (s Summary) Informative() bool {
	return s.Reports > 0 || s.Exhausted.Workers > 0 || s.WorkerMemory > 0 || s.ServerMemory > 0
}

// TellsGrowth says whether it tells how speed grows with the number of workers.
func (s Summary) TellsGrowth() bool { return s.Knee > 0 || s.Communication > 0 }

// WithGPUs is the summary of a job whose workers had so many GPUs each, which it does not tell:
// then its knee is counted in GPUs, too.
func (s Summary) WithGPUs(n int) Summary {
	if n == 0 || s.WorkerGPUs > 0 {
		return s
	}
	before := s.units(1)
	s.WorkerGPUs = n
	s.Knee *= s.units(1) / before
	return s
}

// Validate says which field cannot be.
func (s Summary) Validate() error {
	if err := s.Topic.Validate(); err != nil {
		return fmt.Errorf("job summary: %w: %w", err, ErrInvalid)
	}
	if err := s.Mode.Validate(); err != nil {
		return fmt.Errorf("job summary: %w: %w", err, ErrInvalid)
	}
	if len(s.MachineType) > model.MaxName {
		return fmt.Errorf("job summary: machine type is longer than %d bytes: %w", model.MaxName, ErrInvalid)
	}
	for _, f := range []struct {
		name        string
		value, most float64
	}{
		{"batch", float64(s.Batch), math.MaxInt32}, {"global_batch", float64(s.GlobalBatch), math.MaxInt32},
		{"worker_cores", s.WorkerCores, MaxCores}, {"worker_gpus", float64(s.WorkerGPUs), MaxGPUs}, {"knee", s.Knee, 1e6}, {"knee_sd", s.KneeSD, 100},
		{"communication", s.Communication, 1e6}, {"communication_sd", s.CommunicationSD, 100},
		{"cap", s.Cap, maxStepsPerSecond}, {"cap_sd", s.CapSD, 100},
		{"worker_memory", s.WorkerMemory, MaxBytes}, {"server_memory", s.ServerMemory, MaxBytes},
		{"workers", float64(s.Workers), MaxReplicas}, {"servers", float64(s.Servers), MaxReplicas},
		{"reports", float64(s.Reports), math.MaxInt32},
	} {
		if !(f.value >= 0 && f.value <= f.most) {
			return fmt.Errorf("job summary: %s must be between 0 and %g: %g: %w", f.name, f.most, f.value, ErrInvalid)
		}
	}
	for _, v := range s.Speeds {
		if !v.valid() {
			return fmt.Errorf("job summary: speed of %d workers is out of range: %w", v.Workers, ErrInvalid)
		}
	}
	if slices.ContainsFunc(s.Pauses, invalidPause) {
		return fmt.Errorf("job summary: a pause is out of range: %w", ErrInvalid)
	}
	return nil
}
