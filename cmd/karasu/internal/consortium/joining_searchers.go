package consortium

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
)

// searchers is a community whose members join in turn. Each searches one of some jobs with the records of the
// earlier members, and then publishes whatever its node's default policy allows. Every second one has a deadline.
type searchers struct {
	table  *Table
	jobs   []*workload
	random *rand.Rand
	// published has the envelopes of each member that has joined so far.
	published [][][]byte
}

func (t *Table) newSearchers(jobs []*workload, random *rand.Rand) *searchers {
	return &searchers{table: t, jobs: jobs, random: random}
}

// recordsOf returns the envelopes of the first members. There are none if there is no job to search.
func (s *searchers) recordsOf(ctx context.Context, members int) ([][]byte, error) {
	if len(s.jobs) == 0 {
		return nil, nil
	}
	for len(s.published) < members {
		if err := s.addMember(ctx); err != nil {
			return nil, err
		}
	}
	return slices.Concat(s.published[:members]...), nil
}

func (s *searchers) addMember(ctx context.Context) error {
	index := len(s.published)
	hasDeadline := index%2 == 1
	offered := s.jobs[s.random.IntN(len(s.jobs))].perturbed(s.random)
	job := newBilledJob(s.table, offered, s.random.Uint64(), hasDeadline)
	return s.table.withNode(ctx, fmt.Sprint("member", index), func(d *daemon) error {
		if err := d.importEnvelopes(ctx, slices.Concat(s.published...)); err != nil {
			return err
		}
		return job.search(ctx, d, "", runsToItsEnd, func(*billedSearch) error {
			records, err := d.export(ctx)
			s.published = append(s.published, records)
			return err
		})
	})
}
