package consortium

import (
	"math"

	"gonum.org/v1/gonum/stat"
)

// PeersRow is the result for one size of the community. Each figure is a mean with its standard error
// over the groups, and an excess is a fraction.
type PeersRow struct {
	PeerJobs int `json:"peer_jobs"`
	// FirstAnswer is the excess of the first answer, and Perturbed that with a quarter fewer candidates.
	FirstAnswer Gain `json:"first_answer"`
	Perturbed   Gain `json:"perturbed"`
	// Gain is the first row's FirstAnswer minus this one's, paired by group.
	Gain Gain `json:"gain"`
	// Regression and PriceList are the excesses of the baselines.
	Regression Gain `json:"regression"`
	PriceList  Gain `json:"price_list"`
	// Search is absent if nothing was searched.
	Search *Searches `json:"search,omitempty"`
}

// Searches describes searches with a target.
type Searches struct {
	// Named is the excess of the size that recommend names when the search stops. Missed is the share of
	// those sizes that fail or are late.
	Named  Gain `json:"named"`
	Missed Gain `json:"missed"`
	// Runs and Spent are counted until the search stops. Spent is in runs on the best size, and includes failures.
	Runs  Gain `json:"runs"`
	Spent Gain `json:"spent"`
	// AUC is the mean excess of the truly best size so far over the first ten runs.
	AUC Gain `json:"auc"`
}

// samples holds the values of each group.
type samples [][]float64

func (s *samples) add(group int, value float64) {
	for len(*s) <= group {
		*s = append(*s, nil)
	}
	(*s)[group] = append((*s)[group], value)
}

func (s *samples) means() []float64 {
	var out []float64
	for _, values := range *s {
		if len(values) > 0 {
			out = append(out, stat.Mean(values, nil))
		}
	}
	return out
}

func (s *samples) estimate() Gain { return meanWithError(s.means()) }

func meanWithError(values []float64) Gain {
	out := Gain{Mean: stat.Mean(values, nil)}
	if len(values) > 1 {
		out.SE = stat.StdDev(values, nil) / math.Sqrt(float64(len(values)))
	}
	return out
}

// peersTally collects the scores for one size of the community.
type peersTally struct {
	first, perturbed, regression, priceList samples
	named, missed, runs, spent, auc         samples
}

func (t *peersTally) addSearch(group int, s searchScore) {
	t.named.add(group, s.named.excess)
	t.missed.add(group, s.named.missed)
	t.runs.add(group, s.runs)
	t.spent.add(group, s.spent)
	t.auc.add(group, s.auc)
}

func (t *peersTally) row(peerJobs int, reference *peersTally) PeersRow {
	gains := reference.first.means()
	for i, mean := range t.first.means() {
		gains[i] -= mean
	}
	row := PeersRow{
		PeerJobs: peerJobs, FirstAnswer: t.first.estimate(), Perturbed: t.perturbed.estimate(), Gain: meanWithError(gains),
		Regression: t.regression.estimate(), PriceList: t.priceList.estimate(),
	}
	if len(t.auc) > 0 {
		row.Search = &Searches{t.named.estimate(), t.missed.estimate(), t.runs.estimate(), t.spent.estimate(), t.auc.estimate()}
	}
	return row
}
