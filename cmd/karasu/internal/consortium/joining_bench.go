package consortium

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"

	"github.com/karasu-project/karasu/model"
)

// Joining measures what peers do to every kind of answer. A node is asked the same questions about the same
// job, first alone and then in each community. docs/benchmarks/joining.md describes the protocol.
type Joining struct {
	// Table has the jobs that are asked about, and Foreign those of another laboratory. Studies has the curves
	// of several owners. Any of them may be nil, which omits the cells that need it.
	Table, Foreign *Table
	Studies        *OwnersTable
	Communities    []CommunityKind
	// Jobs limits the jobs of Table to that many, spread evenly; 0 is no limit.
	Jobs int
	// Rounds is how often each job's candidates, deadline, noise and peers are drawn.
	Rounds int
	Seed   uint64
	// Progress reports the jobs, and OwnersProgress the owners' nodes. Either may be nil.
	Progress, OwnersProgress func(done, total int)
}

// Run returns one pair for each job, community and question that has an answer. It removes the temporary homes
// that it creates.
func (b Joining) Run(ctx context.Context) ([]AnswerPair, error) {
	var pairs []AnswerPair
	jobs := b.drawJobs()
	for i, job := range jobs {
		measured, err := b.measure(ctx, job)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", job.whole.Identity(), err)
		}
		pairs = append(pairs, measured...)
		if b.Progress != nil {
			b.Progress(i+1, len(jobs))
		}
	}
	if b.Studies == nil || !slices.Contains(b.Communities, OtherOwners) {
		return pairs, nil
	}
	studied, err := Owners{Table: b.Studies, Progress: b.OwnersProgress}.pairs(ctx)
	return append(pairs, studied...), err
}

// joiningJob is one draw of a job.
type joiningJob struct {
	// whole has all of the table's sizes. The two goals have only the candidates.
	whole            *workload
	cheapest, timely billedJob
	// usual is the size of its repeated runs.
	usual model.Configuration
	round int
	// searchers have searched the other inputs of its program.
	searchers *searchers
}

func (b Joining) drawJobs() (jobs []joiningJob) {
	if b.Table == nil {
		return nil
	}
	all := len(b.Table.workloads)
	count := min(cmp.Or(b.Jobs, all), all)
	for round := range b.Rounds {
		for i := range count {
			index := (i*all/count + round) % all
			random := rand.New(rand.NewPCG(b.Seed, uint64(round)<<32|uint64(index)))
			whole := &b.Table.workloads[index]
			offered, seed := whole.perturbed(random), random.Uint64()
			jobs = append(jobs, joiningJob{
				whole: whole, round: round, usual: offered.completed[random.IntN(len(offered.completed))],
				cheapest: newBilledJob(b.Table, offered, seed, false), timely: newBilledJob(b.Table, offered, seed, true),
				searchers: b.Table.newSearchers(b.Table.otherInputsOf(whole), communityRandom(seed)),
			})
		}
	}
	return jobs
}

// measure asks about a job alone, and in each community that has records for it.
func (b Joining) measure(ctx context.Context, job joiningJob) (pairs []AnswerPair, _ error) {
	alone, err := job.askNewcomer(ctx, nil)
	if err != nil {
		return nil, fmt.Errorf("alone: %w", err)
	}
	for _, kind := range CommunityKinds() {
		if !slices.Contains(b.Communities, kind) {
			continue
		}
		records, err := b.recordsOf(ctx, kind, job)
		if err != nil {
			return nil, fmt.Errorf("records of %s: %w", kind, err)
		}
		if len(records) == 0 {
			continue
		}
		joined, err := job.askNewcomer(ctx, records)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", kind, err)
		}
		about := AnswerPair{Community: kind, Group: job.whole.program(), Job: job.whole.Identity(), Round: job.round}
		pairs = append(pairs, pairUp(about, alone, joined)...)
	}
	return pairs, nil
}
