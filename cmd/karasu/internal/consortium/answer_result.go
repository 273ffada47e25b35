package consortium

// AnswerRow is the result of one rule or kind of network. Figures are fractions, averaged over the
// jobs that it could be tried on.
type AnswerRow struct {
	Arm  string `json:"arm"`
	Jobs int    `json:"jobs"`
	// Cheapest is of the question without a target, and Target of that with one.
	Cheapest Answers `json:"cheapest"`
	Target   Answers `json:"target"`
}

// Answers describes the first answers to one question.
type Answers struct {
	// Excess is the cost over the optimum's, minus 1, up to 2. Missed answers failed or were late, and count as 2.
	Excess float64 `json:"excess"`
	Missed float64 `json:"missed"`
	// Gain is the excess of the same jobs alone, minus Excess. Its SE is over jobs.
	Gain Gain `json:"gain"`
}

// tally collects the scores of each job.
type tally struct {
	name             string
	jobs             []*workload
	cheapest, timely map[*workload][]score
}

func newTally(name string) *tally {
	return &tally{name: name, cheapest: map[*workload][]score{}, timely: map[*workload][]score{}}
}

func (t *tally) add(w *workload, cheapest, timely score) {
	if t.cheapest[w] == nil {
		t.jobs = append(t.jobs, w)
	}
	t.cheapest[w], t.timely[w] = append(t.cheapest[w], cheapest), append(t.timely[w], timely)
}

// row compares the tally with that of a node alone, which has every job.
func (t *tally) row(alone *tally) AnswerRow {
	return AnswerRow{
		Arm: t.name, Jobs: len(t.jobs),
		Cheapest: compare(t.jobs, t.cheapest, alone.cheapest), Target: compare(t.jobs, t.timely, alone.timely),
	}
}

func compare(jobs []*workload, scores, alone map[*workload][]score) Answers {
	var means []score
	var gains []float64
	for _, w := range jobs {
		mean := meanOf(scores[w])
		means, gains = append(means, mean), append(gains, meanOf(alone[w]).excess-mean.excess)
	}
	overall := meanOf(means)
	return Answers{Excess: overall.excess, Missed: overall.missed, Gain: meanWithError(gains)}
}

func meanOf(scores []score) (mean score) {
	for _, s := range scores {
		mean.excess += s.excess / float64(len(scores))
		mean.missed += s.missed / float64(len(scores))
	}
	return mean
}
