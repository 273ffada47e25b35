package jobs

import (
	"context"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
	"github.com/karasu-project/karasu/store/wire"
)

// A run without labels takes those of a later command for its job. The job's record keeps its own, so that this
// can be checked and undone.

// restoredPerBatch keeps a transaction within its limit.
const restoredPerBatch = 500

func isOfLoan(r *model.Run, loan *karasuv1.StoredLoan) bool {
	borrowed := loan.GetBorrowed()
	mayHaveItsType := r.Configuration.MachineType == borrowed.GetMachineType() || r.Allocation.IsKnown() // its unit may have changed
	if r.Workload.Topic() != wire.ToLabels("", borrowed).Topic() || !mayHaveItsType {
		return false
	}
	_, isMarked := slices.BinarySearch(loan.GetRuns(), private.RunMark(r))
	isConfirmed := len(r.Doubts) == 0 // its table has since been imported with these labels
	return isMarked && !isConfirmed
}

// HasBorrowedLabels also recognises most runs that took their labels under a release that kept no record of it.
func (j Job) HasBorrowedLabels(r *model.Run) bool {
	return r.Doubts.Has(model.DoubtAdoptedLabels) || slices.ContainsFunc(j.record.GetLoans(), func(loan *karasuv1.StoredLoan) bool { return isOfLoan(r, loan) })
}

// KeepsOwnLabels reports whether the user has restored borrowed labels.
func (j Job) KeepsOwnLabels() bool { return j.record.GetKeepsOwnLabels() }

// RestoreLabels gives a job's runs the labels back that they had before they borrowed any. The error wraps
// [model.ErrInvalid] if that is impossible.
func (l *Loader) RestoreLabels(ctx context.Context, name string) error {
	j, err := l.OpenWhole(ctx, name)
	if err != nil {
		return err
	}
	loans := j.record.GetLoans()
	if len(loans) == 0 {
		return &model.FieldError{Field: "job", Problem: fmt.Sprintf("%q has no runs whose own labels are known; to stop using its runs so far, begin a new version", name)}
	}
	tuned, err := l.Tuning(ctx, name)
	if err != nil {
		return err
	}
	if tuned != nil && !j.confirms(loans[len(loans)-1]) {
		return &model.FieldError{Field: "job", Problem: fmt.Sprintf("%q is tuned on the borrowed machine type, and has no other run there; end that first with karasu tune forget", name)}
	}
	if err := l.edit(ctx, name, func(record *karasuv1.StoredJob) { record.KeepsOwnLabels = true }); err != nil {
		return err
	}
	return l.restore(ctx, j, loans)
}

// RestoreUnusedLabels takes back the labels of a search that has ended without a completed trial. The job must have no search.
func (l *Loader) RestoreUnusedLabels(ctx context.Context, name string) error {
	if !slices.ContainsFunc(l.record(name).GetLoans(), (*karasuv1.StoredLoan).GetForSearch) {
		return nil
	}
	// The ledger of a tuned job has taken the machine type too.
	if tuned, err := l.Tuning(ctx, name); err != nil || tuned != nil {
		return err
	}
	j, err := l.OpenWhole(ctx, name)
	if err != nil {
		return err
	}
	isUsed := func(loan *karasuv1.StoredLoan) bool { return !loan.GetForSearch() || j.confirms(loan) }
	return l.restore(ctx, j, slices.DeleteFunc(slices.Clone(j.record.GetLoans()), isUsed))
}

// confirms reports whether a run has completed under a loan's labels without borrowing them.
func (j Job) confirms(loan *karasuv1.StoredLoan) bool {
	topic := wire.ToLabels("", loan.GetBorrowed()).Topic()
	return slices.ContainsFunc(j.Runs, func(r model.Run) bool {
		return r.Outcome == model.OK && r.Workload.Topic() == topic && !j.HasBorrowedLabels(&r)
	})
}

// restore undoes some of a job's loans, the latest first. If it is interrupted, repeating it completes it.
func (l *Loader) restore(ctx context.Context, j Job, loans []*karasuv1.StoredLoan) error {
	db, ok := l.from.(records)
	if !ok || len(loans) == 0 {
		return nil
	}
	var replacements []private.Replacement
	for _, stored := range j.Runs {
		r, isRestored := stored, false
		for _, loan := range slices.Backward(loans) {
			if own := loan.GetOwn(); isOfLoan(&r, loan) {
				r.Workload.Infrastructure, r.Workload.Framework, r.Workload.Algorithm = own.GetInfrastructure(), own.GetFramework(), own.GetAlgorithm()
				r.Configuration.MachineType, r.Doubts, isRestored = own.GetMachineType(), model.ParseDoubts(loan.GetOwnDoubt()), true
				r.Allocation.Unit = ""
			}
		}
		if isRestored {
			replacements = append(replacements, private.Replacement{IDs: []string{stored.ID()}, Runs: []model.Run{r}})
		}
	}
	for batch := range slices.Chunk(replacements, restoredPerBatch) {
		if _, err := db.ReplaceRuns(ctx, batch); err != nil {
			return err
		}
	}
	return l.edit(ctx, j.record.GetJob(), func(record *karasuv1.StoredJob) {
		for _, loan := range loans {
			record.Loans = slices.DeleteFunc(record.Loans, func(other *karasuv1.StoredLoan) bool { return proto.Equal(other, loan) })
		}
	})
}
