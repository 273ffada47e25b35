package jobservice

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/api"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
	"github.com/karasu-project/karasu/store/wire"
)

// maxTableRows bounds the rows of one review.
const maxTableRows = 2000

// ReviewTable implements the JobService.
func (s Service) ReviewTable(ctx context.Context, req *connect.Request[karasuv1.ReviewTableRequest]) (*connect.Response[karasuv1.ReviewTableResponse], error) {
	name, out := model.NormalizeName(req.Msg.GetJob()), new(karasuv1.ReviewTableResponse)
	tables, err := tablesOf(name, req.Msg)
	if err != nil {
		return nil, err
	}
	if !s.mayChangeStanding(name, req.Msg) {
		return connect.NewResponse(out), nil
	}
	j, err := s.open(ctx, name)
	if err != nil {
		return nil, err
	}
	if req.Msg.GetAnnounce() {
		if out, err = s.announce(ctx, name, req.Msg.GetRows()); err != nil {
			return nil, err
		}
		return connect.NewResponse(out), nil
	}
	for _, t := range tables {
		effect := t.review(j, s.Advisor.Now())
		if effect.version == nil && len(effect.replaced)+len(effect.revived)+len(effect.shared) == 0 {
			continue
		}
		if err := s.change(ctx, name, name, func(ctx context.Context, j stored) error { return s.apply(ctx, j, effect) }); err != nil {
			return nil, err
		}
		out.Notice = cmp.Or(effect.notice, out.GetNotice())
		out.ReplacedRuns += uint32(len(effect.replaced))
	}
	if err := s.endAnnouncement(ctx, name, req.Msg.GetRows()); err != nil {
		return nil, err
	}
	return connect.NewResponse(out), nil
}

// mayChangeStanding is false for a dump that only continues its job's history, so that a nightly import need not read it.
// Even such a dump outdates the runs that have borrowed their labels, or are about to.
func (s Service) mayChangeStanding(name string, req *karasuv1.ReviewTableRequest) bool {
	isOfNoDatedDump := func(m *karasuv1.Run) bool { return !m.GetAllocation().GetFromDump() || m.GetStartUnixMillis() == 0 }
	continuesHistory := !req.GetReplace() && len(req.GetRows()) > 0 && !slices.ContainsFunc(req.GetRows(), isOfNoDatedDump)
	return !continuesHistory || len(s.DB.JobRecord(name).GetLoans()) > 0 || s.DB.HasUnlabelledRuns(name)
}

func (s Service) apply(ctx context.Context, j stored, effect tableEffect) error {
	if effect.version != nil {
		if err := s.loader().BeginVersion(ctx, *effect.version); err != nil {
			return err
		}
	}
	return errors.Join(s.DB.SetDoubts(ctx, effect.revived), s.loader().Retire(ctx, j.Job, effect.replaced), s.loader().Share(ctx, j.Job, effect.shared))
}

// table is the imported rows of one workload.
type table struct {
	workload model.Workload
	// rows are by their marks.
	rows map[uint64]row
	// lines has the marks in the file's order, with those of repeated lines.
	lines    []uint64
	replaces bool
}

type row struct {
	size model.Configuration
	// isNew is false if an earlier import has stored the row, unless this one continues its sweep.
	isNew  bool
	doubts model.Doubts
}

func (t table) has(r *model.Run) bool {
	_, found := t.rows[private.RunMark(r)]
	return found
}

func (t table) adds(r *model.Run) bool { return t.rows[private.RunMark(r)].isNew }

func (t table) addsAny(runs []model.Run) bool {
	return slices.ContainsFunc(runs, func(r model.Run) bool { return t.adds(&r) })
}

// continueSweep takes all rows of an appended sweep for new, if a part of it was imported while it was still running.
// Such a sweep begins on the file's first size again, and its new rows are on further sizes.
func (t table) continueSweep() {
	sizeAt := func(line int) model.Configuration { return t.rows[t.lines[line]].size }
	firstNew := slices.IndexFunc(t.lines, func(mark uint64) bool { return t.rows[mark].isNew })
	start := 0
	for line := 1; line < firstNew; line++ {
		if sizeAt(line) == sizeAt(0) && sizeAt(line-1) != sizeAt(0) {
			start = line
		}
	}
	if start == 0 {
		return
	}
	earlier, begun, added := t.lines[:start], t.lines[start:firstNew], t.lines[firstNew:]
	isMeasuredAgain := func(mark uint64) bool {
		return slices.ContainsFunc(added, func(other uint64) bool { return t.rows[other].size == t.rows[mark].size })
	}
	if slices.ContainsFunc(begun, isMeasuredAgain) {
		return
	}
	for _, mark := range begun {
		continued := t.rows[mark]
		continued.isNew = !slices.Contains(earlier, mark)
		t.rows[mark] = continued
	}
}

func tablesOf(name string, req *karasuv1.ReviewTableRequest) (tables []table, _ error) {
	if n := max(len(req.GetRows()), len(req.GetKnownRows())); n > maxTableRows {
		return nil, api.Invalid("a table can be reviewed only up to %d rows: %d", maxTableRows, n)
	}
	positions := map[string]int{}
	for i, m := range req.GetRows() {
		r, err := wire.ToRun(m)
		if err != nil {
			return nil, fmt.Errorf("row %d: %w", i+1, err)
		}
		if r.Workload.Job != name {
			return nil, api.Invalid("row %d is of another job", i+1)
		}
		if isOutdated := r.Doubts.Has(model.DoubtEarlierVersion, model.DoubtReplaced); isOutdated {
			continue
		}
		id := r.Workload.Identity()
		if _, isKnown := positions[id]; !isKnown {
			positions[id], tables = len(tables), append(tables, table{workload: r.Workload, rows: map[uint64]row{}, replaces: req.GetReplace()})
		}
		t, mark := &tables[positions[id]], private.RunMark(&r)
		t.lines = append(t.lines, mark)
		t.rows[mark] = row{r.Configuration, !slices.Contains(req.GetKnownRows(), uint32(i)), r.Doubts}
	}
	for _, t := range tables {
		t.continueSweep()
	}
	// With a dataset for each day, every row is a workload.
	hasSeveral := len(tables) > 1
	return slices.DeleteFunc(tables, func(t table) bool { return hasSeveral && len(t.rows) == 1 }), nil
}
