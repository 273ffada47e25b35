package consortium

import (
	"context"
	"math/rand/v2"
	"slices"

	"github.com/karasu-project/karasu/model"
)

// searchesPerJob is the number of searches of each job from which members draw theirs. Half have a target.
const searchesPerJob = 4

// memberSearches has the configurations that each search of a job has tried, by the job's name.
type memberSearches map[string][][]model.Configuration

// sizes is a [sizeChooser]. It returns the trials of one of the job's searches, or a random walk if it has none.
func (m memberSearches) sizes(w *workload, random *rand.Rand) []model.Configuration {
	searches := m[w.name]
	if len(searches) == 0 {
		return w.neighbours(random)
	}
	return shuffled(slices.Clone(searches[random.IntN(len(searches))]), random)
}

// searchAlone searches every job of the table on a node without peers. The searches differ in their
// candidates, their target and their noise, as those of different organisations would.
func (b Bills) searchAlone(ctx context.Context) (memberSearches, error) {
	const stream = 1 << 63 // no community draws from it
	random := rand.New(rand.NewPCG(b.Seed, stream))
	out := memberSearches{}
	record := func(s *billedSearch) error {
		out[s.job.name] = append(out[s.job.name], s.triedSizes())
		return nil
	}
	err := b.Table.withNode(ctx, "newcomer", func(d *daemon) error {
		for i := range b.Table.workloads {
			for n := range searchesPerJob {
				job := newBilledJob(b.Table, b.Table.workloads[i].perturbed(random), random.Uint64(), n%2 == 1)
				if err := job.search(ctx, d, "", runsToItsEnd, record); err != nil {
					return err
				}
			}
			if b.MembersProgress != nil {
				b.MembersProgress(i+1, len(b.Table.workloads))
			}
		}
		return nil
	})
	return out, err
}

func (s *billedSearch) triedSizes() (sizes []model.Configuration) {
	for _, r := range s.trials {
		if !slices.Contains(sizes, r.on) {
			sizes = append(sizes, r.on)
		}
	}
	return sizes
}
