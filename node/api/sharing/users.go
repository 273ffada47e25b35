package sharing

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/karasu-project/karasu/model/labels"
	"github.com/karasu-project/karasu/node/base/users"
	"github.com/karasu-project/karasu/node/share"
	"github.com/karasu-project/karasu/store/private"
)

const (
	reasonIgnored    = "the site's operator ignores its user"
	reasonOutnumbers = "a user publishes no more jobs of one program than colleagues usually do, and others of the user's were preferred"
)

// UsersChanged applies a change of the ignored users to answers and to the published records.
func (s *Service) UsersChanged(ctx context.Context) error {
	s.private.Notify()
	if _, err := s.refresh(ctx, share.Review); err != nil {
		s.RefreshSoon()
		return fmt.Errorf("the change is stored, but updating the published records failed and will be retried: %w", err)
	}
	return nil
}

// A peer splits the site's one vote evenly among its records of a program, and must not learn whose they are.
// The site therefore publishes no more of a user's workloads than the median of the other users has.

// ballot groups the workloads that share a vote. Those on one configuration have no part in a program's curve.
type ballot struct {
	program labels.Program
	isCurve bool
}

// outnumbering returns the indices of the workloads that exceed their user's allowance. The operator has no limit.
func (s *Service) outnumbering(workloads []private.WorkloadCount) map[int]bool {
	if !slices.ContainsFunc(workloads, func(w private.WorkloadCount) bool { return users.Of(w.Workload.Job) != users.Operator }) {
		return nil
	}
	ballots, programs := map[ballot]map[users.User][]int{}, map[labels.Label]labels.Program{}
	for i, w := range workloads {
		topic, policy := w.Workload.Topic(), &s.publisher.Policy
		if w.OK+w.Timeout < policy.MinimumRuns || policy.ModeFor(topic) == share.Off {
			continue
		}
		label := labels.Of(topic)
		if _, known := programs[label]; !known {
			programs[label] = s.labels.Program(label)
		}
		b, user := ballot{programs[label], w.Configurations > 1}, users.Of(w.Workload.Job)
		if ballots[b] == nil {
			ballots[b] = map[users.User][]int{}
		}
		ballots[b][user] = append(ballots[b][user], i)
	}
	excess, published := map[int]bool{}, s.newPublishedKinds()
	for _, byUser := range ballots {
		if len(byUser) == 1 {
			continue
		}
		allowed := allowance(byUser)
		for user, owned := range byUser {
			if user == users.Operator || len(owned) <= allowed {
				continue
			}
			sortByMerit(owned, workloads, published)
			for _, i := range owned[allowed:] {
				excess[i] = true
			}
		}
	}
	return excess
}

// allowance is the lower median of the numbers of workloads that at least two users have, without the largest.
// For a user who has more than that, it is the median of the others.
func allowance(byUser map[users.User][]int) int {
	var counts []int
	for _, owned := range byUser {
		counts = append(counts, len(owned))
	}
	slices.Sort(counts)
	return counts[(len(counts)-2)/2]
}

// sortByMerit puts the workloads with the most configurations first. Among equals a published one stays, because
// its retraction would use up quota.
func sortByMerit(indices []int, workloads []private.WorkloadCount, published publishedKinds) {
	isNew := make(map[int]int, len(indices))
	for _, i := range indices {
		if published.of(workloads[i].Workload) == share.Off {
			isNew[i] = 1
		}
	}
	slices.SortStableFunc(indices, func(i, j int) int {
		a, b := &workloads[i], &workloads[j]
		return cmp.Or(b.Configurations-a.Configurations, isNew[i]-isNew[j], b.Last.Compare(a.Last))
	})
}
