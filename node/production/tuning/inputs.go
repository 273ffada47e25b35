package tuning

import (
	"math"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// followCorrectedInputs copies the input sizes that have changed in the stored runs, as when the importer
// converts them to another measure. Expectations change in proportion, so that no run appears to have grown.
func (l *ledger) followCorrectedInputs() {
	type totals struct{ seconds, inputBytes float64 }
	linked, stored := l.linked(), map[*karasuv1.TunedRun]totals{}
	for i := range l.runs {
		r := &l.runs[i]
		e := linked[r.ID()]
		stored[e] = totals{stored[e].seconds + r.RuntimeSeconds, stored[e].inputBytes + r.Workload.InputBytes}
	}
	// An entry without a log keeps the factor of the one before it, on which its expectation was based.
	factor := 1.0
	for _, e := range l.status.GetHistory() {
		if announced := e.GetInputBytes() > 0 && !e.GetInputFromLog(); announced {
			continue
		}
		if now := stored[e]; e.GetInputBytes() > 0 {
			factor = 1
			sameLogs := math.Abs(now.seconds-e.GetRuntimeSeconds()) <= secondsTolerance
			if sameLogs && now.inputBytes > 0 && math.Abs(now.inputBytes-e.GetInputBytes()) >= 1 {
				factor, e.InputBytes = now.inputBytes/e.GetInputBytes(), now.inputBytes
			}
		}
		if e.GetExpected() != nil {
			e.Expected.InputBytes *= factor
		}
	}
}
