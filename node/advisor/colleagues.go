package advisor

import (
	"cmp"
	"context"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/base/users"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/store/private"
)

const (
	// reservedPlaces of a selection are kept from colleagues, for the asker and the operator.
	reservedPlaces = 2
	// maxColleagues bounds the colleagues behind one answer, so that its cost does not grow with the site.
	maxColleagues = search.MaxPooledJobsPerOwner - reservedPlaces
	// maxEqualWorkloads bounds the summaries that are compared to choose one of a colleague's workloads.
	maxEqualWorkloads = 256
)

// selection chooses the organisation's own workloads for an answer. On a site's daemon, each colleague is
// represented by one workload, so that more jobs give a user no more weight. The asker and the operator take
// turns on the remaining places.
type selection struct {
	asker users.User
	limit int
	// score ranks the workloads, highest first.
	score func(*private.WorkloadCount) float64
	// among has the kinds of machine on which a colleague's workload must have run.
	among kinds
}

// anyKind does not limit a [selection].
var anyKind = kinds{with: true, without: true}

func (s selection) isColleague(owner users.User) bool {
	return owner != s.asker && owner != users.Operator
}

// isFilledBy reports whether the asker alone has enough of some workloads for all places.
func (s selection) isFilledBy(all []private.WorkloadCount) bool {
	n := 0
	for i := range all {
		if users.Of(all[i].Workload.Job) == s.asker {
			n++
		}
	}
	return n >= s.limit
}

// selectOwn returns the supports of the selected workloads, in their original order. The caller holds a.known.mu.
func (a *Advisor) selectOwn(ctx context.Context, all []private.WorkloadCount, s selection) ([]ownSupport, error) {
	var askers, operators, colleagues []int
	represented := map[users.User]bool{}
	for _, equals := range s.rank(all) {
		owner := users.Of(all[equals[0]].Workload.Job)
		if owner == s.asker {
			askers = append(askers, equals...)
			continue
		}
		hasPlace := len(operators) < s.limit
		if s.isColleague(owner) {
			hasPlace = !represented[owner] && len(colleagues) < min(s.limit-reservedPlaces, maxColleagues)
		}
		if !hasPlace {
			continue
		}
		i, found, err := a.pickUsable(ctx, all, equals, s)
		switch {
		case err != nil:
			return nil, err
		case !found:
		case s.isColleague(owner):
			colleagues, represented[owner] = append(colleagues, i), true
		default:
			operators = append(operators, i)
		}
	}
	places := slices.Concat(colleagues, alternate(askers, operators))
	places = places[:min(len(places), s.limit)]
	slices.Sort(places)
	chosen := make([]private.WorkloadCount, len(places))
	for k, i := range places {
		chosen[k] = all[i]
	}
	return a.summaries(ctx, chosen)
}

// rank returns the indices of workloads, best first. A colleague's newer workload is the better of two with
// one score. Those that are still equal form a group; every other workload is a group of its own.
func (s selection) rank(all []private.WorkloadCount) (groups [][]int) {
	order, scores, colleague := make([]int, len(all)), make([]float64, len(all)), make([]users.User, len(all))
	for i := range all {
		order[i], scores[i] = i, s.score(&all[i])
		if owner := users.Of(all[i].Workload.Job); s.isColleague(owner) {
			colleague[i] = owner
		}
	}
	compare := func(i, j int) int {
		if c := cmp.Or(cmp.Compare(scores[j], scores[i]), cmp.Compare(colleague[i], colleague[j])); c != 0 {
			return c
		}
		if colleague[i] == "" {
			return cmp.Compare(i, j)
		}
		return all[j].Last.Compare(all[i].Last)
	}
	slices.SortFunc(order, func(i, j int) int { return cmp.Or(compare(i, j), cmp.Compare(i, j)) })
	for len(order) > 0 {
		n := 1
		for n < len(order) && compare(order[0], order[n]) == 0 {
			n++
		}
		groups, order = append(groups, order[:n]), order[n:]
	}
	return groups
}

func alternate(first, second []int) (out []int) {
	both := min(len(first), len(second))
	for i := range both {
		out = append(out, first[i], second[i])
	}
	return slices.Concat(out, first[both:], second[both:])
}

// pickUsable returns the one of another's equal workloads that may take a place in a selection. Their content
// decides, so that their names do not matter. The caller holds a.known.mu.
func (a *Advisor) pickUsable(ctx context.Context, all []private.WorkloadCount, equals []int, s selection) (picked int, found bool, _ error) {
	var lowest uint64
	compared := 0
	for _, i := range equals {
		support, err := a.usableSupport(ctx, all[i], s)
		if err != nil {
			return 0, false, err
		}
		if support == nil {
			continue
		}
		if hash := support.ContentHash(); !found || hash < lowest {
			picked, lowest, found = i, hash, true
		}
		if compared++; compared == maxEqualWorkloads {
			break
		}
	}
	return picked, found, nil
}

// usableSupport returns nil if a workload may not take a place in a selection. The caller holds a.known.mu.
func (a *Advisor) usableSupport(ctx context.Context, w private.WorkloadCount, s selection) (*search.Support, error) {
	if informs, err := a.informs(ctx, s.asker, w); err != nil || !informs {
		return nil, err
	}
	summarised, err := a.summaries(ctx, []private.WorkloadCount{w})
	if err != nil || len(summarised) == 0 {
		return nil, err
	}
	support := &summarised[0].support
	if !slices.ContainsFunc(support.Summary.Points, func(p model.Point) bool { return s.among.has(p.Resources) }) {
		return nil, nil
	}
	return support, nil
}

// informs reports whether a workload may affect a user's answers. Another's held workload does not, since
// the user could neither see the reason nor correct the runs.
func (a *Advisor) informs(ctx context.Context, asker users.User, w private.WorkloadCount) (bool, error) {
	if users.Of(w.Workload.Job) == asker || a.IsHeld == nil {
		return true, nil
	}
	held, err := a.IsHeld(ctx, w)
	return !held, err
}

// informing returns the workloads that may affect a user's answers.
func (a *Advisor) informing(ctx context.Context, asker users.User, all []private.WorkloadCount) (kept []private.WorkloadCount, _ error) {
	for _, w := range all {
		informs, err := a.informs(ctx, asker, w)
		if err != nil {
			return nil, err
		}
		if informs {
			kept = append(kept, w)
		}
	}
	return kept, nil
}

// modelledWorkloads lists the workloads of a program to which a user's runtime model may be fitted.
func (a *Advisor) modelledWorkloads(ctx context.Context, program model.Workload, user users.User) ([]private.WorkloadCount, error) {
	owned, err := selectProgram(ctx, a, program, func(ctx context.Context, f private.Filter) ([]private.WorkloadCount, error) {
		f.JobPrefix = user.Prefix()
		return a.Runs.SelectWorkloads(ctx, f)
	})
	if err != nil {
		return nil, err
	}
	return a.informing(ctx, user, withoutUnlabelled(owned, program))
}
