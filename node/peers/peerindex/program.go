package peerindex

import (
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/model/labels"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/store/commons"
)

// SampledJobs bounds the peers' jobs of one program that are looked at one by one, and those of
// all other programs. Only a program's pool uses more.
const SampledJobs = 512

// A question decodes about excerptRecords records of all other programs together, and at least minExcerpt of each.
const excerptRecords, minExcerpt = 4 * SampledJobs, 4

// Program is what peers have published of one program, or one class of programs, under any of its
// labels and on any infrastructure. Only its pools change after it is built.
type Program struct {
	Name labels.Program
	// ids are the records that were listed, and records those that could be read.
	ids     []commons.ID
	records map[commons.ID]decoded
	// isExcerpt is true if they are only some of the program's. Their models are then skipped, since the summaries
	// that would replace them may be missing.
	isExcerpt bool
	// Spellings are the labels of its jobs and runtime models, and ModelSpellings those of the latter.
	Spellings, ModelSpellings []labels.Label
	// expires is when the first of the records expires.
	expires time.Time
	// Jobs are in [search.Representative] order.
	Jobs []search.Support
	Gaps Gaps
	// hasNamesOn has the infrastructures for which [Index.Named] may change the jobs.
	hasNamesOn map[string]bool
	pools      poolCache
}

// HasRecords reports whether peers have published anything of the program, usable or not.
func (p *Program) HasRecords() bool { return len(p.records) > 0 }

// Sample returns up to limit jobs that represent all. The result must not be modified.
func (p *Program) Sample(limit int) []search.Support {
	n := min(len(p.Jobs), limit)
	return p.Jobs[:n:n]
}

// spellingsOf returns the labels of the records that match, those of the most organisations first.
func spellingsOf(records map[commons.ID]decoded, match func(decoded) bool) []labels.Label {
	votes := labels.Votes{}
	type ballot struct {
		label labels.Label
		owner peer.ID
	}
	counted := map[ballot]bool{}
	for _, d := range records {
		if b := (ballot{d.label, d.owner}); match(d) && !counted[b] {
			counted[b] = true
			votes[d.label]++
		}
	}
	return votes.Ranked()
}

// Unusable counts peers' jobs whose records no model can use.
type Unusable struct {
	// Unreadable ones have only a support model, of an unknown family or with impossible values.
	Unreadable int
	// Uninformative ones have no point that is evidence.
	Uninformative int
}

// Gaps counts the jobs of a program whose records lack something.
type Gaps struct {
	Unusable Unusable
	// OneConfiguration counts the jobs that compare no sizes, and UnknownKind the others that may or may not
	// have run on accelerators.
	OneConfiguration, UnknownKind int
	// GuessedSpread counts the jobs whose ratios are guessed from their model weights.
	GuessedSpread int
}

func gapsOf(jobs []search.Support, unusable Unusable) Gaps {
	gaps := Gaps{Unusable: unusable}
	for i := range jobs {
		switch s := &jobs[i].Summary; {
		case len(s.Points) < 2:
			gaps.OneConfiguration++
		case s.HasUnknownAccelerators():
			gaps.UnknownKind++
		}
		if jobs[i].GuessedSpread {
			gaps.GuessedSpread++
		}
	}
	return gaps
}
