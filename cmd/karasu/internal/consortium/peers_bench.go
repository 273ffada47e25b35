package consortium

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/store/commons"
)

// NetworkEffect measures first answers and searches against the number of peers' jobs.
// docs/benchmarks/joining.md describes the protocol.
type NetworkEffect struct {
	Table      *Table
	Population Population
	// PeerJobs are the sizes of the community, in ascending order.
	PeerJobs []int
	// JobsPerMember is the number of jobs that each organisation publishes.
	JobsPerMember int
	// Clean members make no mistakes.
	Clean bool
	// Algorithm replaces every job's label, unless it is empty.
	Algorithm string
	// Communities limits the groups to that many, spread evenly over all; 0 is no limit.
	Communities int
	// Rounds is how often each community is drawn. In the first SearchRounds, one job is also searched.
	Rounds, SearchRounds int
	Seed                 uint64
	// Progress may be nil.
	Progress func(done, total int)

	// searched is nil if the members make random walks.
	searched memberSearches
}

// community is one draw of a group.
type community struct {
	// index identifies the group. Standard errors are over groups.
	index int
	round int
	// program is that of the asked jobs in the table, whatever label they are given.
	program string
	// asked are the newcomer's jobs, and perturbed the same with fewer candidates.
	asked, perturbed []*workload
	// records has the published summary of each member's job, or nothing if the policy withholds it.
	records [][]*commons.Record
	// searchSeed seeds the noise of a search; it is 0 if there is none.
	searchSeed uint64
}

// Run returns one row for each size of the community. It removes the temporary homes that it creates.
func (b NetworkEffect) Run(ctx context.Context) ([]PeersRow, error) {
	tallies := make([]peersTally, len(b.PeerJobs))
	err := b.eachCommunity(func(c *community) error {
		return b.Table.withNode(ctx, "newcomer", func(d *daemon) error { return b.grow(ctx, d, c, tallies) })
	})
	if err != nil {
		return nil, err
	}
	rows := make([]PeersRow, len(tallies))
	for i := range tallies {
		rows[i] = tallies[i].row(b.PeerJobs[i], &tallies[0])
	}
	return rows, nil
}

func (b NetworkEffect) eachCommunity(visit func(*community) error) error {
	for round := range b.Rounds {
		groups := b.Table.groups(b.Population, rand.New(rand.NewPCG(b.Seed, uint64(round))))
		if len(groups) == 0 {
			return fmt.Errorf("the table has no jobs for peers that run %s; use %s", b.Population, SameJob)
		}
		count := min(cmp.Or(b.Communities, len(groups)), len(groups))
		for i := range count {
			c, err := b.draw(groups[i*len(groups)/count], i, round)
			if err == nil {
				err = visit(c)
			}
			if err != nil {
				return err
			}
			if b.Progress != nil {
				b.Progress(round*count+i+1, b.Rounds*count)
			}
		}
	}
	return nil
}

// draw returns a community. Its first members are the same whatever its size.
func (b NetworkEffect) draw(g group, index, round int) (*community, error) {
	random := rand.New(rand.NewPCG(b.Seed, uint64(round+1)<<32|uint64(index)))
	c := &community{index: index, round: round, program: g.asked[0].program()}
	for _, original := range g.asked {
		w := *original
		w.Algorithm = cmp.Or(b.Algorithm, w.Algorithm)
		c.asked, c.perturbed = append(c.asked, &w), append(c.perturbed, w.perturbed(random))
	}
	if seed := random.Uint64() | 1; round < b.SearchRounds {
		c.searchSeed = seed
	}
	for i := range slices.Max(b.PeerJobs) {
		m, err := newMember(i / b.JobsPerMember)
		if err != nil {
			return nil, err
		}
		mistake := drawFlaw(random)
		if b.Clean {
			mistake = flawless
		}
		records, err := m.publish(b.Table, g.drawJob(mistake, b.searched.sizes, random).runs(b.Table.labels(c.asked[0]), i))
		if err != nil {
			return nil, err
		}
		c.records = append(c.records, records)
	}
	return c, nil
}

// grow imports a community's records in steps, and measures the node after each.
func (b NetworkEffect) grow(ctx context.Context, d *daemon, c *community, tallies []peersTally) error {
	imported := 0
	for i, size := range b.PeerJobs {
		if err := d.importRecords(ctx, slices.Concat(c.records[imported:size]...)); err != nil {
			return err
		}
		imported = size
		summaries, err := c.summaries(size)
		if err == nil {
			err = b.measure(ctx, d, c, b.Table.fitRegression(summaries), &tallies[i])
		}
		if err != nil {
			return fmt.Errorf("%s with %d peers' jobs: %w", c.asked[0].Identity(), size, err)
		}
	}
	return nil
}

// summaries returns what is published of the community's first jobs.
func (c *community) summaries(jobs int) (out []model.Summary, err error) {
	for _, r := range slices.Concat(c.records[:jobs]...) {
		s, err := commons.DecodeSummary(r)
		if err != nil {
			return nil, err
		}
		out = append(out, s)
	}
	return out, nil
}

func (b NetworkEffect) measure(ctx context.Context, d *daemon, c *community, baseline *regression, tally *peersTally) error {
	t := b.Table
	for i, w := range c.asked {
		first, errFirst := t.ask(ctx, d, w, 0)
		perturbed, errPerturbed := t.ask(ctx, d, c.perturbed[i], 0)
		if err := errors.Join(errFirst, errPerturbed); err != nil {
			return err
		}
		tally.first.add(c.index, first.excess)
		tally.perturbed.add(c.index, perturbed.excess)
		tally.regression.add(c.index, t.score(w, baseline.choose(t, w), 0).excess)
		tally.priceList.add(c.index, t.score(w, t.byPriceList(w, generalPurposeGiBPerVCPU), 0).excess)
	}
	if c.searchSeed == 0 {
		return nil
	}
	s, err := t.search(ctx, d, c.perturbed[0], rand.New(rand.NewPCG(c.searchSeed, 0)))
	tally.addSearch(c.index, s)
	return err
}
