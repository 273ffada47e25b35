package consortium

import (
	"math"
	"slices"

	"gonum.org/v1/gonum/stat"
)

// likely is the stated probability from which a user would rely on a deadline.
const likely = 0.9

// AnswerScore rates one answer.
type AnswerScore struct {
	// Loss is lower for a better answer. It is a first size's excess cost, a search's bill, a forecast's mean
	// absolute error in log runtime, or a study's core hours in runs on its smallest size. For a study's first
	// answer, it is 1 if that is under half efficient.
	Loss   float64 `json:"loss"`
	Trials float64 `json:"trials,omitempty"`
	// Hours is the total runtime of a search's trials. A failed one counts with the job's median runtime.
	Hours float64 `json:"hours,omitempty"`
	// Failed counts the trials that failed.
	Failed float64 `json:"failed_trials,omitempty"`
	// Trace is nil unless the answer is a search.
	Trace *SearchTrace `json:"trace,omitempty"`
	// Late is the share of runs on a search's size that fail or miss the deadline, and BestLate that on the best size.
	Late     float64 `json:"late,omitempty"`
	BestLate float64 `json:"best_late,omitempty"`
	// Intervals counts the stated 80% intervals. Held is the expected number that hold a run, and LogWidth
	// the sum of their widths in log runtime.
	Intervals float64 `json:"intervals,omitempty"`
	Held      float64 `json:"held,omitempty"`
	LogWidth  float64 `json:"log_width,omitempty"`
	// Likely counts the sizes that were called at least 90% likely to be in time. CameTrue is the expected
	// number on which a run is.
	Likely   float64 `json:"likely,omitempty"`
	CameTrue float64 `json:"came_true,omitempty"`
}

// SearchTrace shows how a search came to its bill.
type SearchTrace struct {
	TargetSeconds float64     `json:"target_seconds,omitempty"`
	Trials        []TracedRun `json:"trials"`
	// Named is the size that is recommended afterwards, and Best the one with the lowest bill.
	Named TracedRun `json:"named"`
	Best  TracedRun `json:"best"`
	// Advice is the search's reason to stop.
	Advice string `json:"advice"`
}

// TracedRun has no seconds if it failed.
type TracedRun struct {
	Size    string  `json:"size"`
	Seconds float64 `json:"seconds,omitempty"`
}

func (s *AnswerScore) addInterval(low, high, trueSeconds float64) {
	s.Intervals++
	s.Held += chanceWithin(low, high, trueSeconds)
	s.LogWidth += math.Log(high / low)
}

func (s *AnswerScore) addChance(stated, actual float64) {
	if stated >= likely {
		s.Likely++
		s.CameTrue += actual
	}
}

// AnswerPair has the answers to one question about one job, with and without peers.
type AnswerPair struct {
	Community CommunityKind `json:"community"`
	Question  Question      `json:"question"`
	// Group is the job's program or its owner. Standard errors are clustered by it.
	Group string `json:"group"`
	Job   string `json:"job"`
	Round int    `json:"round"`
	// Alone is nil if a node without peers gives no answer.
	Alone  *AnswerScore `json:"alone,omitempty"`
	Joined *AnswerScore `json:"joined"`
}

// pairUp returns a copy of a pair for each question that the joined node has answered.
func pairUp(pair AnswerPair, alone, joined answerSheet) (pairs []AnswerPair) {
	for _, q := range questions {
		if joined[q] != nil {
			pair.Question, pair.Alone, pair.Joined = q, alone[q], joined[q]
			pairs = append(pairs, pair)
		}
	}
	return pairs
}

// JoiningCell summarises the answers to one question in one kind of community.
type JoiningCell struct {
	Question  Question      `json:"question"`
	Community CommunityKind `json:"community"`
	Answers   int           `json:"answers"`
	// Alone and Change are nil if a node without peers gives no answer.
	Alone  *AnswerSummary `json:"alone,omitempty"`
	Joined *AnswerSummary `json:"joined"`
	// Change is the mean paired difference in loss, and is negative if joining helps.
	Change *Gain `json:"change,omitempty"`
	// Worse is true if joining raises the loss by more than two standard errors.
	Worse bool `json:"worse"`
}

// AnswerSummary has the means of some [AnswerScore] values. A pointer is nil if no answer states such a figure.
type AnswerSummary struct {
	Loss   float64 `json:"loss"`
	Loss95 float64 `json:"loss_p95"`
	// Over100 is the share of answers whose loss exceeds 100%.
	Over100  float64 `json:"over_100"`
	Trials   float64 `json:"trials,omitempty"`
	Hours    float64 `json:"hours,omitempty"`
	Failed   float64 `json:"failed_trials,omitempty"`
	Late     float64 `json:"late,omitempty"`
	BestLate float64 `json:"best_late,omitempty"`
	// Coverage is the share of runs within their 80% interval, and Width the typical ratio of its ends.
	Coverage *float64 `json:"coverage,omitempty"`
	Width    *float64 `json:"width,omitempty"`
	// CameTrue is the share of runs that are in time on the Likely sizes.
	Likely   int      `json:"likely"`
	CameTrue *float64 `json:"came_true,omitempty"`
}

// JoiningCells returns the cells that have answers, by question and then by community.
func JoiningCells(pairs []AnswerPair) (cells []JoiningCell) {
	for _, q := range questions {
		for _, kind := range CommunityKinds() {
			isElsewhere := func(p AnswerPair) bool { return p.Question != q || p.Community != kind }
			if inCell := slices.DeleteFunc(slices.Clone(pairs), isElsewhere); len(inCell) > 0 {
				cells = append(cells, newJoiningCell(inCell))
			}
		}
	}
	return cells
}

func newJoiningCell(pairs []AnswerPair) JoiningCell {
	var alone, joined []*AnswerScore
	var groups []string
	var changes []float64
	for _, p := range pairs {
		joined = append(joined, p.Joined)
		if p.Alone != nil {
			alone = append(alone, p.Alone)
			groups = append(groups, p.Group)
			changes = append(changes, p.Joined.Loss-p.Alone.Loss)
		}
	}
	cell := JoiningCell{Question: pairs[0].Question, Community: pairs[0].Community, Answers: len(pairs), Joined: summariseAnswers(joined)}
	if len(alone) > 0 {
		change := clusteredMean(groups, changes)
		cell.Alone, cell.Change = summariseAnswers(alone), &change
		cell.Worse = change.SE > 0 && change.Mean > 2*change.SE
	}
	return cell
}

func summariseAnswers(scores []*AnswerScore) *AnswerSummary {
	var sum AnswerScore
	var losses []float64
	over100 := 0.0
	for _, s := range scores {
		if s.Loss > 1 {
			over100++
		}
		losses = append(losses, s.Loss)
		sum.Trials += s.Trials
		sum.Hours += s.Hours
		sum.Failed += s.Failed
		sum.Late += s.Late
		sum.BestLate += s.BestLate
		sum.Intervals += s.Intervals
		sum.Held += s.Held
		sum.LogWidth += s.LogWidth
		sum.Likely += s.Likely
		sum.CameTrue += s.CameTrue
	}
	slices.Sort(losses)
	n := float64(len(scores))
	out := &AnswerSummary{
		Loss: stat.Mean(losses, nil), Loss95: stat.Quantile(0.95, stat.Empirical, losses, nil), Over100: over100 / n,
		Trials: sum.Trials / n, Hours: sum.Hours / n, Failed: sum.Failed / n, Late: sum.Late / n, BestLate: sum.BestLate / n, Likely: int(sum.Likely),
	}
	if sum.Intervals > 0 {
		out.Coverage, out.Width = new(sum.Held/sum.Intervals), new(math.Exp(sum.LogWidth/sum.Intervals))
	}
	if sum.Likely > 0 {
		out.CameTrue = new(sum.CameTrue / sum.Likely)
	}
	return out
}
