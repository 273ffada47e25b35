package consortium

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// Crash says on which sizes a job ends with exit code 0 before its work is done, and when.
type Crash string

// The crashes. Small sizes have the least memory, and large ones the most cores. An early crash takes 2 to 8% of the
// job's median runtime on any size, and a late one 20 to 80% of the size's own.
const (
	NoCrash    Crash = "none"
	SmallEarly Crash = "small-early"
	SmallLate  Crash = "small-late"
	LargeEarly Crash = "large-early"
	LargeLate  Crash = "large-late"
)

var crashes = []Crash{NoCrash, SmallEarly, SmallLate, LargeEarly, LargeLate}

// Crashes measures how often a silent crash reaches production, and what the guards against that cost a sound job.
type Crashes struct {
	Table *Table
	Kinds []Crash
	// Rounds is the number of searches of each job for each row. Half of them have a deadline.
	Rounds int
	Seed   uint64
	// StopsLosers ends the trials that have lost, as karasu search run does for Slurm jobs and spark-submit.
	StopsLosers bool
	// Progress may be nil.
	Progress func(done, total int)
}

// CrashRow counts the searches with one kind of crash.
type CrashRow struct {
	Crash    Crash `json:"crash"`
	Baseline bool  `json:"baseline"`
	Searches int   `json:"searches"`
	Trials   int   `json:"trials"`
	// Witnesses are the searches with a trial that shows whether the others have done the job's work.
	Witnesses int `json:"witnesses"`
	InDoubt   int `json:"in_doubt"`
	// Misled are those whose best size crashes, and Crashing those after which production gets a size that does.
	Misled   int `json:"misled"`
	Crashing int `json:"crashing"`
	// NoSize are those after which production gets none.
	NoSize int `json:"no_size"`
	// Excess has a fraction for each search without a crash after which production gets a size. It is what a run there costs
	// beyond one on the best size, as in [BillRow].
	Excess []float64 `json:"excess,omitempty"`
}

// Run returns a row with a baseline and one without for each kind of crash. It removes the temporary home that it creates.
func (b Crashes) Run(ctx context.Context) (rows []CrashRow, err error) {
	for _, kind := range b.Kinds {
		rows = append(rows, CrashRow{Crash: kind, Baseline: true}, CrashRow{Crash: kind})
	}
	jobs := len(b.Table.workloads)
	err = b.Table.withNode(ctx, "owner", func(d *daemon) error {
		for draw := range b.Rounds * jobs {
			for i := range rows {
				if err := b.search(ctx, d, draw/jobs, draw%jobs, &rows[i]); err != nil {
					return fmt.Errorf("%s with the crash %s: %w", b.Table.workloads[draw%jobs].Identity(), rows[i].Crash, err)
				}
			}
			if b.Progress != nil {
				b.Progress(draw+1, b.Rounds*jobs)
			}
		}
		return nil
	})
	return rows, err
}

// search adds one search to a row. The rows of one crash differ only in whether the baseline is stated.
func (b Crashes) search(ctx context.Context, d *daemon, round, index int, row *CrashRow) error {
	random := rand.New(rand.NewPCG(b.Seed, uint64(round)<<32|uint64(index)<<8|uint64(slices.Index(crashes, row.Crash))))
	sound := newBilledJob(b.Table, b.Table.workloads[index].perturbed(random), random.Uint64(), (round+index)%2 == 1)
	job := sound
	job.workload = sound.crashing(row.Crash, random)
	crashesOn := func(c model.Configuration) bool { return job.seconds(c) != sound.seconds(c) }
	if row.Baseline {
		job.baseline = sound.drawBaseline(crashesOn, random)
	}
	losing := runsToItsEnd
	if b.StopsLosers {
		losing = stoppedOnceLost
	}
	return job.search(ctx, d, "", losing, func(s *billedSearch) error {
		given, err := s.productionSize(ctx)
		best, _ := wire.ToConfiguration(s.state.GetIncumbent().GetConfiguration()) // no trial may have met the deadline
		row.Searches++
		row.Trials += len(s.trials)
		row.Witnesses += countIf(s.hadWitness)
		row.InDoubt += countIf(s.state.GetInDoubt())
		row.Misled += countIf(crashesOn(best))
		row.Crashing += countIf(crashesOn(given))
		hasSize := given != model.Configuration{}
		row.NoSize += countIf(!hasSize)
		if hasSize && row.Crash == NoCrash {
			row.Excess = append(row.Excess, sound.bill(nil, given).excess)
		}
		return err
	})
}

func countIf(holds bool) int {
	if holds {
		return 1
	}
	return 0
}

// crashing returns the job's workload with the runtimes of a crash on between a quarter and three quarters of its sizes.
func (j billedJob) crashing(kind Crash, random *rand.Rand) *workload {
	if kind == NoCrash {
		return j.workload
	}
	// The job crashes on the sizes with the lowest rank.
	rank := func(c model.Configuration) float64 {
		node := j.table.resources[c.MachineType]
		if kind == LargeEarly || kind == LargeLate {
			return -node.VCPUs * float64(c.ScaleOut)
		}
		return node.MemoryGiB * float64(c.ScaleOut)
	}
	var ranks []float64
	for _, c := range j.completed {
		ranks = append(ranks, rank(c))
	}
	slices.Sort(ranks)
	needed, share := ranks[int((0.25+0.5*random.Float64())*float64(len(ranks)))], 0.2+0.6*random.Float64()

	out := *j.workload
	out.curves = map[string]curve{}
	for machineType, measured := range j.curves {
		out.curves[machineType] = maps.Clone(measured)
	}
	for _, c := range j.completed {
		switch {
		case rank(c) >= needed:
		case kind == SmallLate || kind == LargeLate:
			out.curves[c.MachineType][c.ScaleOut] *= share
		default:
			out.curves[c.MachineType][c.ScaleOut] = min(share/10*j.medianSeconds(), 0.8*j.seconds(c))
		}
	}
	return &out
}

// drawBaseline returns a random size on which the job works, and meets its deadline if any such size does.
func (j billedJob) drawBaseline(crashesOn func(model.Configuration) bool, random *rand.Rand) *karasuv1.Configuration {
	working := slices.DeleteFunc(slices.Clone(j.completed), crashesOn)
	timely := slices.DeleteFunc(slices.Clone(working), func(c model.Configuration) bool { return j.target > 0 && j.seconds(c) > j.target })
	if len(timely) > 0 {
		working = timely
	}
	return wire.FromConfiguration(working[random.IntN(len(working))])
}

// productionSize returns the size on which karasu run would start the job, or the zero value if it would refuse.
func (s *billedSearch) productionSize(ctx context.Context) (model.Configuration, error) {
	request := &karasuv1.BeginRunRequest{Job: s.job.name, VaryMachineType: true, DryRun: true}
	begun, err := s.daemon.tuner.BeginRun(ctx, connect.NewRequest(request))
	if err != nil || begun.Msg.GetConfiguration() == nil {
		return model.Configuration{}, err
	}
	return wire.ToConfiguration(begun.Msg.GetConfiguration())
}
