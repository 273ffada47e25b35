package model

import "cmp"

// A command is taken for a mere submission if it returns within maxSubmitSeconds and
// within a share of the job's fastest run, else of its deadline, else within minJobSeconds.
const (
	maxSubmitSeconds = 120
	shareOfFastest   = 0.2
	shareOfDeadline  = 0.01
	minJobSeconds    = 10
)

// ShortestJobSeconds returns the time below which a command has probably only submitted its job.
// The arguments are the job's fastest completed run and its deadline in seconds; 0 is unknown.
func ShortestJobSeconds(fastest, deadline float64) float64 {
	return min(maxSubmitSeconds, cmp.Or(shareOfFastest*fastest, shareOfDeadline*deadline, minJobSeconds))
}
