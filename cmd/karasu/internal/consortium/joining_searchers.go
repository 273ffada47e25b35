package consortium

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"

	"github.com/karasu-project/karasu/node/share"
)

// searchers is a community whose members join in turn. Each searches one of some jobs with the records of the
// earlier members, and then publishes whatever its node's default policy allows. Every second one has a deadline.
type searchers struct {
	table  *Table
	jobs   []*workload
	random *rand.Rand
	// published has the envelopes of each member that has joined so far.
	published [][][]byte
	// weights has those that each would have published of the same trials under the policy "models".
	weights [][][]byte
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

// weightsOf is [searchers.recordsOf] for members that publish only model weights.
func (s *searchers) weightsOf(ctx context.Context, members int) ([][]byte, error) {
	if records, err := s.recordsOf(ctx, members); len(records) == 0 {
		return nil, err
	}
	return slices.Concat(s.weights[:members]...), nil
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
			if err := d.consent(ctx); err != nil {
				return err
			}
			records, err := d.export(ctx)
			if err != nil {
				return err
			}
			weights, err := previewWeights(ctx, d, index)
			s.published, s.weights = append(s.published, records), append(s.weights, weights)
			return err
		})
	})
}

// previewWeights returns the records of a node's preview of the policy "models", signed with a member's key.
func previewWeights(ctx context.Context, d *daemon, index int) (envelopes [][]byte, _ error) {
	author, err := newMember(index)
	if err != nil {
		return nil, err
	}
	preview, err := d.Publication().Preview(ctx, share.Trial{Mode: share.Models})
	if err != nil {
		return nil, err
	}
	for _, previewed := range preview.GetRecords() {
		r, err := author.signer.Seal(previewed.GetRecord())
		if err != nil {
			return nil, err
		}
		envelopes = append(envelopes, r.Envelope)
	}
	return envelopes, nil
}
