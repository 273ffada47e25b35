package consortium

import (
	"maps"
	"slices"

	"gonum.org/v1/gonum/stat"
)

// The moments at which forecasts are rated.
const (
	afterOneTrial = "one trial"
	afterSearch   = "the search"
)

// GPUResult is what [GPUChoice] has measured. Each pair of an owner and a program has the same weight in a mean, and
// standard errors are over those pairs.
type GPUResult struct {
	// Draws counts the jobs of all rounds, each of which is asked about without and with a deadline.
	Draws     int              `json:"draws"`
	Pairs     int              `json:"pairs"`
	Methods   []GPUMethodRow   `json:"methods"`
	Forecasts []GPUForecastRow `json:"forecasts"`
}

// GPUMethodRow has one method's costs over the optimum, as fractions.
type GPUMethodRow struct {
	Method   string  `json:"method"`
	Deadline bool    `json:"deadline"`
	First    GPUCost `json:"first_size"`
	With10   GPUCost `json:"search_and_10_runs"`
	With100  GPUCost `json:"search_and_100_runs"`
	Trials   float64 `json:"trials"`
}

// GPUCost is a mean loss, with its paired difference from that of Karasu alone.
type GPUCost struct {
	Mean   float64 `json:"mean"`
	Change Gain    `json:"change"`
}

// GPUForecastRow rates the forecasts for untried sizes.
type GPUForecastRow struct {
	Method string `json:"method"`
	After  string `json:"after"`
	Sizes  int    `json:"sizes"`
	// LogError is the absolute error of the log runtime, and Held the share of runs within their 80% interval.
	LogError Gain `json:"log_error"`
	Held     Gain `json:"held"`
}

type gpuCase struct {
	method, group string
	hasDeadline   bool
	gpuLoss
}

type gpuForecast struct {
	method, when, group string
	logError, held      float64
}

type gpuScores struct {
	// methods are in the order of their first cases.
	methods   []string
	cases     []gpuCase
	forecasts []gpuForecast
}

// group identifies a pair of an owner and a program.
func (j *gpuJob) group() string { return j.owner + " " + j.program() }

func (s *gpuScores) add(method string, q *gpuQuestion, a gpuAnswer) {
	if !slices.Contains(s.methods, method) {
		s.methods = append(s.methods, method)
	}
	s.cases = append(s.cases, gpuCase{method, q.group(), q.deadline > 0, q.loss(a)})
}

// byGroup collects values by their pair of an owner and a program.
type byGroup map[string][]float64

// estimate returns the mean of the groups' means, less those of a base, which may be nil.
func (g byGroup) estimate(base byGroup) Gain {
	groups := slices.Sorted(maps.Keys(g))
	means := make([]float64, len(groups))
	for i, group := range groups {
		if means[i] = stat.Mean(g[group], nil); base != nil {
			means[i] -= stat.Mean(base[group], nil)
		}
	}
	return clusteredMean(groups, means)
}

func (s *gpuScores) values(method string, hasDeadline bool, of func(gpuLoss) float64) byGroup {
	out := byGroup{}
	for _, c := range s.cases {
		if c.method == method && c.hasDeadline == hasDeadline {
			out[c.group] = append(out[c.group], of(c.gpuLoss))
		}
	}
	return out
}

func (s *gpuScores) result() *GPUResult {
	out := &GPUResult{}
	for _, values := range s.values(karasuAlone, false, func(gpuLoss) float64 { return 0 }) {
		out.Draws, out.Pairs = out.Draws+len(values), out.Pairs+1
	}
	for _, hasDeadline := range []bool{false, true} {
		for _, method := range s.methods {
			cost := func(of func(gpuLoss) float64) GPUCost {
				values := s.values(method, hasDeadline, of)
				return GPUCost{values.estimate(nil).Mean, values.estimate(s.values(karasuAlone, hasDeadline, of))}
			}
			out.Methods = append(out.Methods, GPUMethodRow{
				Method: method, Deadline: hasDeadline, First: cost(func(l gpuLoss) float64 { return l.first }),
				With10: cost(func(l gpuLoss) float64 { return l.with10 }), With100: cost(func(l gpuLoss) float64 { return l.with100 }),
				Trials: cost(func(l gpuLoss) float64 { return l.trials }).Mean,
			})
		}
	}
	for _, when := range []string{afterOneTrial, afterSearch} {
		for _, method := range []string{karasuAlone, karasuJoined} {
			if row := s.forecastRow(method, when); row.Sizes > 0 {
				out.Forecasts = append(out.Forecasts, row)
			}
		}
	}
	return out
}

func (s *gpuScores) forecastRow(method, when string) GPUForecastRow {
	row, logErrors, held := GPUForecastRow{Method: method, After: when}, byGroup{}, byGroup{}
	for _, f := range s.forecasts {
		if f.method == method && f.when == when {
			row.Sizes++
			logErrors[f.group], held[f.group] = append(logErrors[f.group], f.logError), append(held[f.group], f.held)
		}
	}
	row.LogError, row.Held = logErrors.estimate(nil), held.estimate(nil)
	return row
}
