// Package sharetest lets tests publish runs that are in no database.
package sharetest

import (
	"context"
	"reflect"
	"slices"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/share"
)

// Preview returns the records that would be published for some runs.
func Preview(ctx context.Context, p *share.Publisher, runs []model.Run, trial share.Trial) (*share.Preview, error) {
	return p.Preview(ctx, source(share.GroupRuns(runs)), trial)
}

// Refresh publishes the records of some runs at once, and retracts all others.
func Refresh(ctx context.Context, p *share.Publisher, runs []model.Run) (share.Refreshed, error) {
	return p.Update(ctx, source(share.GroupRuns(runs)), share.Flush)
}

type source []share.Group

func (s source) Workloads(context.Context) (all []share.SourceWorkload, _ error) {
	for _, g := range s {
		all = append(all, share.SourceWorkload{Workload: g.Workload})
	}
	return all, nil
}

func (s source) Runs(_ context.Context, w model.Workload) ([]model.Run, error) {
	return s[slices.IndexFunc(s, func(g share.Group) bool { return reflect.DeepEqual(g.Workload, w) })].Runs, nil
}
