package ensemble

import (
	"math"

	"github.com/karasu-project/karasu/model"
)

const (
	// sameRanks is the difference in log vCPUs below which two clusters have the same number of ranks.
	sameRanks = 1e-3
	// assumedRankVotes is the number of organisations that are assumed to have completed on any number of ranks.
	assumedRankVotes = 1
)

// rankLimit brackets the number of ranks over which one job's work can be split, in log vCPUs.
type rankLimit struct {
	// completed is the maximum on which it has completed. failed is the minimum above that on which it has
	// failed, or +Inf.
	completed, failed float64
	inputBytes, vote  float64
}

func rankLimitOf(j *pooledJob, vote float64) rankLimit {
	limit := rankLimit{completed: math.Inf(-1), failed: math.Inf(1), inputBytes: j.inputBytes, vote: vote}
	for _, x := range j.sites[:len(j.logRuntimes)] {
		limit.completed = max(limit.completed, x.cores)
	}
	for _, x := range j.sites[len(j.logRuntimes):] {
		if x.cores > limit.completed+sameRanks {
			limit.failed = min(limit.failed, x.cores)
		}
	}
	return limit
}

// TooManyRanks returns, for each cluster, the probability that a compute-bound job fails because its work cannot
// be split that far. It is the share of the votes of the pool's jobs that failed on that many ranks or fewer,
// and on all their larger clusters. It is 0 for other programs, and up to the size of any of the clusters
// on which the job itself has completed.
//
// Deprecated: Searches use package failure, which weighs this cause against the others.
func (p *Pool) TooManyRanks(inputBytes float64, clusters, completed []Cluster) []float64 {
	risks := make([]float64, len(clusters))
	if p.params.Style != model.ComputeBound || p.options.Class {
		return risks
	}
	proven := 0.0
	for _, c := range completed {
		cores, _ := c.totals()
		proven = max(proven, cores)
	}
	for i, c := range clusters {
		if cores, _ := c.totals(); cores > proven {
			votes := p.votesOnRanks(inputBytes, math.Log(cores))
			risks[i] = votes.failed / (votes.all + assumedRankVotes)
		}
	}
	return risks
}

func (p *Pool) votesOnRanks(inputBytes, logCores float64) (votes outcomeVotes) {
	for _, limit := range p.rankLimits {
		// A larger input can be split further. Published sizes are rounded to powers of two.
		hadLessInput := limit.inputBytes > 0 && math.Sqrt2*limit.inputBytes < inputBytes
		switch {
		case logCores < limit.completed+sameRanks:
			votes.all += limit.vote
		case logCores > limit.failed-sameRanks && !hadLessInput:
			votes.all += limit.vote
			votes.failed += limit.vote
		}
	}
	return votes
}
