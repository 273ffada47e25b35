package runtable

import "github.com/karasu-project/karasu/model/lazyregexp"

const (
	// timeLimitColumn is the column of an export, and sacctLimitKey that of a dump.
	timeLimitColumn, sacctLimitKey = "run_time_limit_s", "timelimit"
)

// sacctLimit matches a limit as sacct prints it. It also prints words, such as UNLIMITED and Partition_Limit.
var sacctLimit = lazyregexp.New(`^(\d{1,3}-)?\d\d:\d\d:\d\d$`)

// timeLimit returns the [model.Run.TimeLimitSeconds] of a row.
func (p *plan) timeLimit(record []string) (float64, error) {
	if at, has := p.raw[sacctLimitKey]; has && sacctLimit.MatchString(value(record, at)) && isSacctHeader(p.names) {
		return p.seconds(value(record, at), "")
	}
	return p.seconds(p.get(record, timeLimitColumn), "")
}
