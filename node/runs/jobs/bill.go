package jobs

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/search"
	"github.com/karasu-project/karasu/optimizer/sizing/goal"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// maxBillingRate is far above the billing of any real job.
const maxBillingRate = 1e9

// CheckRates validates the billing rates in a field of a request.
func CheckRates(field string, rates map[string]float64) error {
	if len(rates) > search.MaxCandidates {
		return &model.FieldError{Field: field, Problem: fmt.Sprintf("can have at most %d billing rates", search.MaxCandidates)}
	}
	for size, rate := range rates {
		if _, err := model.ParseConfiguration(size); err != nil || !(rate >= 0 && rate <= maxBillingRate) {
			return &model.FieldError{Field: field, Problem: fmt.Sprintf("need a size and a billing rate of at least 0: %q, %g", model.Clip(size), rate)}
		}
	}
	return nil
}

// BillOf converts rates that have passed [CheckRates].
func BillOf(rates map[string]float64) goal.Bill {
	bill := goal.Bill{}
	for name, rate := range rates {
		if size, err := model.ParseConfiguration(name); err == nil {
			bill[size] = rate
		}
	}
	return bill
}

// Rebilled returns a bill with the rates that a client has sent, which may be nil. Rates that follow the cores begin
// no bill, but continue one, so that a job keeps its unit. Only a job that has become free returns to core hours.
func Rebilled(bill goal.Bill, sent *karasuv1.BillingRates) goal.Bill {
	if len(sent.GetRates()) == 0 {
		return bill
	}
	newer := BillOf(sent.GetRates())
	merged := bill.With(newer)
	isFree := slices.Max(slices.Collect(maps.Values(merged))) == 0
	switch {
	case sent.GetFollowCores() && (len(bill) == 0 || isFree):
		return nil
	case len(merged) > search.MaxCandidates: // a client must not grow the table without bound
		return newer
	}
	return merged
}

// Bill returns a job's table of rates.
func (l *Loader) Bill(job string) goal.Bill { return BillOf(l.record(job).GetBilling().GetRates()) }

// Rebill stores [Rebilled] as a job's table of rates.
func (l *Loader) Rebill(ctx context.Context, job string, sent *karasuv1.BillingRates) error {
	if sent == nil || !l.KeepsRecords() {
		return nil
	}
	before := l.Bill(job)
	after := Rebilled(before, sent)
	if maps.Equal(before, after) {
		return nil
	}
	stored := &karasuv1.BillingRates{Rates: map[string]float64{}}
	for size, rate := range after {
		stored.Rates[size.String()] = rate
	}
	return l.edit(ctx, job, func(record *karasuv1.StoredJob) { record.Billing = stored })
}
