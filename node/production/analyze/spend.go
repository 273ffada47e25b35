package analyze

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/units"
	"github.com/karasu-project/karasu/node/advisor/advice"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

const (
	dayMillis = int64(day / time.Millisecond)
	// maxGroups bounds a list of sums, since a tag may differ in every run.
	maxGroups = 1000
	// maxTagKeys bounds the tags that are listed in place of an unknown one.
	maxTagKeys = 100
	// openEnd ends a period that begins after the data.
	openEnd = math.MaxInt64
)

// charge is what spend needs of a run. The service keeps one of 32 bytes for each.
type charge struct {
	// start and end are in Unix milliseconds; 0 is unknown.
	start, end     int64
	usd            float64
	failed, priced bool
	// extrapolated is true for a runtime that nobody paid for.
	extrapolated bool
}

func (s *Service) charge(r *model.Run) (c charge) {
	if r.Timing == model.TimingExtrapolated {
		return charge{extrapolated: true}
	}
	if !r.Start.IsZero() {
		c.start, c.end = r.Start.UnixMilli(), r.Start.Add(r.Runtime()).UnixMilli()
	}
	if usd := s.prices.spent(r); usd != nil {
		c.usd, c.priced = *usd, true
	}
	c.failed = r.Outcome != model.OK
	return c
}

func (c charge) long() bool { return c.end-c.start > dayMillis }

// period is [since, until) in Unix milliseconds; 0 is the default.
type period struct{ since, until int64 }

// CheckSpend validates the fields of a request that select the spend. The error wraps [model.ErrInvalid].
func CheckSpend(since, until, by string) error {
	_, err := checkSpendRequest(&karasuv1.AnalyzeFleetRequest{Since: since, Until: until, By: by})
	return err
}

// checkSpendRequest validates a request and returns its period.
func checkSpendRequest(r *karasuv1.AnalyzeFleetRequest) (p period, err error) {
	if by := r.GetBy(); by != "" && !jobs.IsLabel(by) {
		return p, &model.FieldError{Field: "by", Problem: fmt.Sprintf("must be user, queue, namespace or tag:KEY, such as tag:team: %q", model.Clip(r.GetBy()))}
	}
	parse := func(field, text string) int64 {
		if text == "" || err != nil {
			return 0
		}
		t, bad := units.ParseTime(text)
		if bad != nil || t.Year() < 1990 || t.Year() > 2200 {
			err = &model.FieldError{Field: field, Problem: fmt.Sprintf("must be a date such as 2026-11-30 or a time such as 2026-11-30T12:00:00Z, from 1990 to 2200: %q", model.Clip(text))}
		}
		return t.UnixMilli()
	}
	p = period{parse("since", r.GetSince()), parse("until", r.GetUntil())}
	if units.IsDate(r.GetUntil()) {
		p.until += dayMillis
	}
	if err == nil && p.until != 0 && p.since >= p.until {
		err = &model.FieldError{Field: "since", Problem: "must be before until"}
	}
	return p, err
}

// complete fills in the defaults: the last days of the data, whole days in UTC. A run of several
// days moves them only by the days that it completes, but its remainder counts.
func (p period) complete(lists [][]charge) period {
	first, last, end := int64(math.MaxInt64), int64(0), int64(0)
	for _, charges := range lists {
		for _, c := range charges {
			if c.start != 0 {
				first, last = min(first, c.start), max(last, c.start, c.end-dayMillis)
			}
			if c.long() {
				end = max(end, c.end)
			}
		}
	}
	if last == 0 {
		return period{}
	}
	midnight := (last/dayMillis + 1) * dayMillis
	since := cmp.Or(p.until, midnight) - params.SpendDays*dayMillis
	if first < cmp.Or(p.until, midnight) {
		since = max(since, first/dayMillis*dayMillis)
	}
	until := max(midnight, end)
	if p.since >= until {
		until = openEnd
	}
	return period{cmp.Or(p.since, since), cmp.Or(p.until, until)}
}

// share returns the part of a run that belongs to the period.
func (p period) share(c charge) float64 {
	switch {
	case c.long():
		return max(0, float64(min(c.end, p.until)-max(c.start, p.since))/float64(c.end-c.start))
	case c.start >= p.since && c.start < p.until:
		return 1
	}
	return 0
}

func (p period) sum(charges ...charge) *karasuv1.Spend {
	sum := &karasuv1.Spend{}
	for _, c := range charges {
		if c.extrapolated {
			continue
		}
		if share := p.share(c); c.start == 0 {
			sum.UndatedRuns++
		} else if share > 0 {
			sum.Runs, sum.Usd = sum.GetRuns()+1, sum.GetUsd()+share*c.usd
			if c.failed {
				sum.FailedRuns, sum.FailedUsd = sum.GetFailedRuns()+1, sum.GetFailedUsd()+share*c.usd
			}
			if !c.priced {
				sum.UnpricedRuns++
			}
		}
	}
	return sum
}

func addSpend(to, s *karasuv1.Spend) {
	to.Usd, to.FailedUsd = to.GetUsd()+s.GetUsd(), to.GetFailedUsd()+s.GetFailedUsd()
	to.Runs, to.FailedRuns = to.GetRuns()+s.GetRuns(), to.GetFailedRuns()+s.GetFailedRuns()
	to.UnpricedRuns, to.UndatedRuns = to.GetUnpricedRuns()+s.GetUnpricedRuns(), to.GetUndatedRuns()+s.GetUndatedRuns()
}

// sums are totals by name.
type sums map[string]*karasuv1.Spend

func (m sums) add(name string, s *karasuv1.Spend) {
	if s.GetRuns() > 0 {
		m[name] = cmp.Or(m[name], &karasuv1.Spend{Name: name})
		addSpend(m[name], s)
	}
}

func (m sums) list() []*karasuv1.Spend {
	all := slices.SortedFunc(maps.Values(m), func(a, b *karasuv1.Spend) int {
		return cmp.Or(cmp.Compare(b.GetUsd(), a.GetUsd()), cmp.Compare(a.GetName(), b.GetName()))
	})
	for len(all) > maxGroups {
		all[maxGroups-1].Name = "(others)"
		addSpend(all[maxGroups-1], all[len(all)-1])
		all = all[:len(all)-1]
	}
	return all
}

// tagKeys is a set of tags' keys, in lower case.
type tagKeys map[string]bool

func (k tagKeys) add(l jobs.Labels) {
	for key := range l.Tags {
		k[strings.ToLower(key)] = true
	}
}

// spend totals the jobs and unfinished applications that match a request.
func (s *Service) spend(ctx context.Context, list []*karasuv1.JobAnalysis, others []*unfinishedRun, p period, by string) (*karasuv1.FleetSpend, error) {
	out, kinds, groups, unfinished := &karasuv1.FleetSpend{Total: &karasuv1.Spend{}, By: by}, sums{}, sums{}, sums{}
	if p != (period{}) {
		out.Since = advice.Timestamp(time.UnixMilli(p.since))
	}
	if p != (period{}) && p.until != openEnd {
		out.Until = advice.Timestamp(time.UnixMilli(p.until + 999))
	}
	tags := tagKeys{}
	for _, j := range list {
		addSpend(out.GetTotal(), j.GetSpend())
		if kinds.add(j.GetKind(), j.GetSpend()); by == "" || j.GetSpend().GetRuns() == 0 {
			continue
		}
		c := s.cache[j.GetJob()]
		if c.groupedBy != by || c.groupedIn != p {
			if err := s.group(ctx, c, p, by); err != nil {
				return nil, err
			}
		}
		maps.Copy(tags, c.tags)
		for name, sum := range c.groups {
			groups.add(name, sum)
		}
	}
	for _, u := range others {
		sum := p.sum(s.charge(&u.Run))
		addSpend(out.GetTotal(), sum)
		kinds.add(u.Kind, sum)
		if unfinished.add(u.Run.Workload.Job, sum); by != "" && sum.GetRuns() > 0 {
			groups.add(u.Labels.Get(by), sum)
			tags.add(u.Labels)
		}
	}
	if strings.HasPrefix(by, jobs.TagLabel) && len(groups) == 1 && groups[""] != nil {
		out.TagKeys = slices.Sorted(maps.Keys(tags))[:min(len(tags), maxTagKeys)]
	}
	out.Kinds, out.Groups, out.Unfinished = kinds.list(), groups.list(), unfinished.list()
	return out, nil
}

// group totals a job's runs by a label, which only their executions have. It reads none before the period.
func (s *Service) group(ctx context.Context, c *cached, p period, by string) error {
	job, groups, tags := c.analysis.GetJob(), sums{}, tagKeys{}
	runs, err := s.source.runs(ctx, job)
	if err != nil {
		return err
	}
	skip := max(0, slices.IndexFunc(runs, func(r model.Run) bool { return p.share(s.charge(&r)) > 0 }))
	labels, err := s.usages.labels(ctx, job, runs[skip:])
	if err != nil {
		return err
	}
	for i := range runs[skip:] {
		r := &runs[skip+i]
		if sum := p.sum(s.charge(r)); sum.GetRuns() > 0 {
			groups.add(labels[r.Origin].Get(by), sum)
			tags.add(labels[r.Origin])
		}
	}
	groups.add("", p.sum(c.charges[len(c.charges)-c.reports:]...)) // reports have no labels
	c.groups, c.tags, c.groupedBy, c.groupedIn = groups, tags, by, p
	return nil
}
