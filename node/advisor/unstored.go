package advisor

import (
	"fmt"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/labels"
)

const hubDownNote = "no hub is reachable, and this home stores only the programs that it has used, so it may lack peers' jobs and retractions; see karasu peers"

// unstored is what a member that keeps few programs knows of the rest of its community. It is empty in any other.
type unstored struct {
	topics map[model.Topic]int
	// labels are those of the topics, the ones with the most records first.
	labels    []labels.Label
	programOf map[labels.Label]labels.Program
	isHubDown bool
}

func (a *Advisor) unstored() (u unstored) {
	if a.Unstored == nil {
		return u
	}
	u.topics, u.isHubDown = a.Unstored()
	records := labels.Votes{}
	for t, n := range u.topics {
		records[labels.Of(t)] += n
	}
	u.labels, u.programOf = records.Ranked(), make(map[labels.Label]labels.Program, len(records))
	for _, l := range u.labels {
		u.programOf[l] = a.Labels.Program(l)
	}
	return u
}

func (u unstored) spellingsOf(p labels.Program) []labels.Label {
	return slices.DeleteFunc(slices.Clone(u.labels), func(l labels.Label) bool { return u.programOf[l] != p })
}

// resembling returns the most common label of each program that may be the same as p.
func (u unstored) resembling(p labels.Program) map[labels.Program]labels.Label {
	similar := map[labels.Program]labels.Label{}
	for _, l := range slices.Backward(u.labels) {
		if other := u.programOf[l]; other.Resembles(p) {
			similar[other] = l
		}
	}
	return similar
}

// notes say what an answer about a program lacks, which a member that stores everything would have.
func (u unstored) notes(p labels.Program, mayHavePeersJobs bool) (notes []string) {
	switch missing := u.spellingsOf(p); {
	case len(missing) == 0 && !mayHavePeersJobs && len(u.labels) > 0 && !u.isHubDown:
		notes = append(notes, "no peer has published this program, and of other programs this answer uses only those that this home stores; see network.keep")
	case len(missing) > 0:
		notes = append(notes, fmt.Sprintf(`this answer lacks peers' jobs labelled %s, which this home has not fetched; if that lasts, set network.keep = "all" in config.toml`, labels.List(missing)))
	}
	if u.isHubDown {
		notes = append(notes, hubDownNote)
	}
	return notes
}
