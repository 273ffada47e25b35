package advisor

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/labels"
	"github.com/karasu-project/karasu/node/base/users"
	"github.com/karasu-project/karasu/node/peers/peerindex"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/store/private"
)

func (a *Advisor) programOf(w model.Workload) labels.Program {
	return a.Labels.Program(labels.Of(w.Topic()))
}

// ownLabels keeps the labels of the own workloads, so that a request need not list all workloads.
type ownLabels struct {
	mu sync.Mutex
	// changed signals that byProgram is outdated.
	changed     <-chan struct{}
	unsubscribe func()
	byProgram   map[labels.Program][]labels.Label
}

// ownPrograms returns the sorted labels of the own workloads, by program. The result must not be modified.
func (a *Advisor) ownPrograms(ctx context.Context) (map[labels.Program][]labels.Label, error) {
	own := &a.ownLabels
	own.mu.Lock()
	defer own.mu.Unlock()
	select {
	case <-own.changed:
		own.byProgram = nil
	default:
	}
	if own.byProgram != nil {
		return own.byProgram, nil
	}
	workloads, err := a.Runs.SelectWorkloads(ctx, private.Filter{})
	if err != nil {
		return nil, err
	}
	used := map[labels.Label]bool{}
	for i := range workloads {
		used[labels.Of(workloads[i].Workload.Topic())] = true
	}
	own.byProgram = map[labels.Program][]labels.Label{}
	for _, l := range slices.SortedFunc(maps.Keys(used), labels.Label.Compare) {
		p := a.Labels.Program(l)
		own.byProgram[p] = append(own.byProgram[p], l)
	}
	return own.byProgram, nil
}

// workloadsOfProgram lists the own workloads of a target's program, under any of its labels.
func (a *Advisor) workloadsOfProgram(ctx context.Context, target model.Workload) ([]private.WorkloadCount, error) {
	workloads, err := selectProgram(ctx, a, target, a.Runs.SelectWorkloads)
	return withoutUnlabelled(workloads, target), err
}

// runsOfProgram returns a user's runs of those workloads, label by label.
func (a *Advisor) runsOfProgram(ctx context.Context, target model.Workload, user users.User) ([]model.Run, error) {
	return selectProgram(ctx, a, target, func(ctx context.Context, f private.Filter) ([]model.Run, error) {
		f.JobPrefix = user.Prefix()
		return a.Runs.Runs(ctx, f)
	})
}

func selectProgram[T any](ctx context.Context, a *Advisor, target model.Workload, query func(context.Context, private.Filter) ([]T, error)) (all []T, err error) {
	programs, err := a.ownPrograms(ctx)
	if err != nil {
		return nil, err
	}
	for _, l := range programs[a.programOf(target)] {
		found, err := query(ctx, private.Filter{Framework: l.Framework, Algorithm: l.Algorithm})
		if err != nil {
			return nil, err
		}
		all = append(all, found...)
	}
	return all, nil
}

// matcher returns a function that compares labels with a target's. It is not safe for concurrent use.
func (a *Advisor) matcher(target model.Workload) func(model.Topic) *search.LabelMatch {
	ours, known := a.programOf(target), map[labels.Label]*search.LabelMatch{}
	return func(t model.Topic) *search.LabelMatch {
		l := labels.Of(t)
		if known[l] == nil {
			theirs := a.Labels.Program(l)
			known[l] = &search.LabelMatch{Target: target.Topic(), Framework: theirs.Framework == ours.Framework, Algorithm: theirs.Algorithm == ours.Algorithm}
		}
		return known[l]
	}
}

// otherOwnLabels returns the labels of a target's program, except its own, that have a workload for its answer.
func (a *Advisor) otherOwnLabels(ctx context.Context, target model.Workload) (used []labels.Label, _ error) {
	programs, err := a.ownPrograms(ctx)
	if err != nil {
		return nil, err
	}
	for _, l := range programs[a.programOf(target)] {
		if l == labels.Of(target.Topic()) {
			continue
		}
		workloads, err := a.Runs.SelectWorkloads(ctx, private.Filter{Framework: l.Framework, Algorithm: l.Algorithm})
		if err == nil {
			workloads, err = a.informing(ctx, users.Asking(ctx, target.Job), workloads)
		}
		if err != nil {
			return nil, err
		}
		if len(workloads) > 0 {
			used = append(used, l)
		}
	}
	return used, nil
}

// labelNotes name the other labels that count as a target's program, and peers' similar labels that do not.
// They also say which of peers' jobs the node lacks.
func (a *Advisor) labelNotes(ctx context.Context, target model.Workload, solo bool) (notes []string, err error) {
	own, err := a.otherOwnLabels(ctx, target)
	if err != nil {
		return nil, err
	}
	ours, program := labels.Of(target.Topic()), a.programOf(target)
	var peers []*peerindex.Program
	var elsewhere unstored
	if !solo {
		elsewhere = a.unstored()
		peers, err = a.peers.Matching(func(p labels.Program) bool { return p == program || p.Resembles(program) })
		if err != nil {
			return nil, err
		}
	}
	var published, same, similar []labels.Label
	resembling := elsewhere.resembling(program)
	for _, p := range peers {
		if p.Name == program {
			published = p.Spellings
		} else if len(p.Jobs) > 0 {
			resembling[p.Name] = p.Spellings[0]
		}
	}
	for _, p := range slices.SortedFunc(maps.Keys(resembling), labels.Program.Compare) {
		similar = append(similar, resembling[p])
	}
	named := map[labels.Label]bool{ours: true}
	for _, l := range slices.Concat(published, own) {
		if !named[l] {
			same, named[l] = append(same, l), true
		}
	}
	if len(same) > 0 {
		notes = append(notes, fmt.Sprintf("jobs labelled %s count as %s; to reject a label, add it to labels.separate in config.toml", labels.List(same), ours))
	}
	if len(similar) > 0 {
		notes = append(notes, fmt.Sprintf("peers' jobs labelled %s do not count as %s, because they may run another program, and can inform it only as other programs do; to accept a label, add it to labels.aliases in config.toml",
			labels.List(similar), ours))
	}
	mayHavePeersJobs := len(published) > 0 || a.WasLate != nil && a.WasLate(target.Topic())
	return append(notes, elsewhere.notes(program, mayHavePeersJobs)...), nil
}
