package report

import (
	"fmt"
	"math"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// ComparisonOfJob says in one sentence what peers were worth to the forecasts of one job. It returns "" for nil.
func ComparisonOfJob(c *karasuv1.ForecastComparison) string {
	if c == nil {
		return ""
	}
	return fmt.Sprintf("From this job's first size alone, forecasts of its %d other sizes %s.", c.GetSizes(), forecastErrors(c))
}

// ComparisonOfJobs is [ComparisonOfJob] for several jobs. program is "" if they are not of one.
func ComparisonOfJobs(c *karasuv1.ForecastComparison, program string) string {
	whose := "of your jobs"
	if program != "" {
		whose = fmt.Sprintf("of your %s jobs", Clean(program))
	}
	switch c.GetJobs() {
	case 0:
		return ""
	case 1:
		return fmt.Sprintf("For one %s, forecasts from the first size to the others %s.", whose, forecastErrors(c))
	}
	return fmt.Sprintf("For %d %s, forecasts from the first size to the others %s. Peers did better for %d, and worse for %d.",
		c.GetJobs(), whose, forecastErrors(c), c.GetBetterJobs(), c.GetWorseJobs())
}

// forecastErrors states both errors as factors, which is exact for an error of any size and in either direction.
func forecastErrors(c *karasuv1.ForecastComparison) string {
	factor := func(logError float64) string { return fmt.Sprintf("%.2f", math.Exp(logError)) }
	with, without := factor(c.GetLogErrorWithPeers()), factor(c.GetLogErrorWithoutPeers())
	switch {
	case with == without:
		return fmt.Sprintf("were off by a factor of %s, both with and without peers", with)
	case c.GetLogErrorWithPeers() > c.GetLogErrorWithoutPeers():
		return fmt.Sprintf("were off by a factor of %s with peers, and only %s without them", with, without)
	}
	return fmt.Sprintf("were off by a factor of %s with peers, and %s without them", with, without)
}

// WorthOfPeers returns the sentences on a whole home: its comparison, and the programs that no peer has.
func WorthOfPeers(res *karasuv1.ListTopicsResponse) (paragraphs []string) {
	if c := res.GetForecastComparison(); c != nil {
		paragraphs = append(paragraphs, ComparisonOfJobs(c, ""))
	}
	if programs := res.GetProgramsWithoutPeers(); len(programs) > 0 {
		paragraphs = append(paragraphs, fmt.Sprintf("No peer has records of %s that you run: %s.", Counted(len(programs), "program"), Clean(FirstNames(programs))))
	}
	return paragraphs
}
