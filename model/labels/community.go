package labels

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/dustin/go-humanize/english"

	"github.com/karasu-project/karasu/model"
)

const (
	// MaxFollowed limits the other labels of one program for which a node joins a topic or builds runtime
	// models. Peers can invent any number of spellings.
	MaxFollowed = 8
	// maxListed limits the labels that one sentence names.
	maxListed = 6
)

// On returns the label's topic on an infrastructure.
func (l Label) On(infrastructure string) model.Topic {
	return model.Topic{Infrastructure: infrastructure, Framework: l.Framework, Algorithm: l.Algorithm}
}

// List names the first few labels in a sentence.
func List(all []Label) string {
	var names []string
	for _, l := range all[:min(len(all), maxListed)] {
		names = append(names, l.String())
	}
	if more := len(all) - len(names); more > 0 {
		names = append(names, fmt.Sprintf("%d more", more))
	}
	return english.WordSeries(names, "and")
}

// Votes counts the organisations that use each label.
type Votes map[Label]int

// Ranked returns the labels, those with the most votes first.
func (v Votes) Ranked() []Label {
	return slices.SortedFunc(maps.Keys(v), func(a, b Label) int { return cmp.Or(cmp.Compare(v[b], v[a]), a.Compare(b)) })
}

// isEstablished reports whether a label is more than one organisation's own spelling.
func (v Votes) isEstablished(l Label) bool { return v[l] > 1 || l == normalise(l) }

// Suggestions returns a sentence for each imported topic whose program other organisations mostly label
// differently. community has the number of other organisations in each topic.
func (r Rule) Suggestions(imported []model.Topic, community map[model.Topic]int) (sentences []string) {
	votes, ours := Votes{}, Votes{}
	for t, organisations := range community {
		votes[Of(t)] += organisations
	}
	for _, t := range imported {
		ours[Of(t)] = 1
	}
	ranked := votes.Ranked()
	programs := make([]Program, len(ranked))
	for i, l := range ranked {
		programs[i] = r.Program(l)
	}
	for _, l := range ours.Ranked() {
		p := r.Program(l)
		same := slices.Index(programs, p)
		similar := slices.IndexFunc(programs, func(q Program) bool { return p.Resembles(q) && !areDifferentFrameworks(p.Framework, q.Framework) })
		switch {
		case same >= 0 && votes[ranked[same]] > votes[l] && votes.isEstablished(ranked[same]):
			sentences = append(sentences, fmt.Sprintf("peers write %s for %s; your answers use both, but some peers' may not, so prefer their label", ranked[same], l))
		case same < 0 && similar >= 0:
			sentences = append(sentences, fmt.Sprintf("no peer uses the label %s, but some use %s; if that is the same program, use their label, or add it to labels.aliases in config.toml", l, ranked[similar]))
		}
	}
	return sentences
}

// areDifferentFrameworks reports whether two normalised names are known not to mean one framework.
func areDifferentFrameworks(a, b string) bool {
	isSpecific := func(f model.Framework) bool { return f.Known() && !f.Scheduler }
	return a != b && isSpecific(model.FrameworkNamed(a)) && isSpecific(model.FrameworkNamed(b))
}
