package private

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// maxLentRuns bounds the runs of one job whose own labels are remembered.
const maxLentRuns = 40_000

// Loan says whose labels the run of a [Replacement] takes.
type Loan int

// The loans. With any but the first, the job's record keeps the run's own labels.
const (
	// NoLoan is an ordinary correction.
	NoLoan Loan = iota
	// CommandLoan has the labels of a later import or production run.
	CommandLoan
	// SearchLoan has those of a search that is about to start.
	SearchLoan
)

// follow lets a retraction and a workload's versions follow a run that a correction or a naming rule moves.
func (t *indexTxn) follow(from, to model.Workload) error {
	if joinNames(from) == joinNames(to) {
		return nil
	}
	if losesLabels := from.Infrastructure != model.Unlabelled && to.Infrastructure == model.Unlabelled; !losesLabels {
		t.copyVersions(from, to)
	}
	return t.carryRetraction(from, to)
}

func (t *indexTxn) copyVersions(from, to model.Workload) {
	for _, version := range t.record(from.Job).GetVersions() {
		if !hasLabelsOf(version.GetWorkload(), from) {
			continue
		}
		labels := wire.FromLabels(to, "")
		if from.Dataset == to.Dataset {
			labels.Dataset = version.GetWorkload().GetDataset()
		}
		isCopy := func(other *karasuv1.StoredVersion) bool {
			return other.GetStartUnixMillis() == version.GetStartUnixMillis() && proto.Equal(other.GetWorkload(), labels)
		}
		if slices.ContainsFunc(t.record(to.Job).GetVersions(), isCopy) {
			continue
		}
		copied, record := proto.CloneOf(version), t.editRecord(to.Job)
		copied.Workload = labels
		record.Versions = append(record.Versions, copied)
	}
}

// hasLabelsOf reports whether labels name a workload's topic, and no other dataset.
func hasLabelsOf(m *karasuv1.JobLabels, w model.Workload) bool {
	labelled := wire.ToLabels(w.Job, m)
	return labelled.Topic() == w.Topic() && (labelled.Dataset == "" || labelled.Dataset == w.WholeRun().Dataset)
}

// noteLoan remembers the labels that a run had before it took others.
func (t *indexTxn) noteLoan(own, lent model.Run, kind Loan) {
	own.Workload.Dataset, lent.Workload.Dataset = "", ""
	loan := &karasuv1.StoredLoan{
		Own: wire.FromLabels(own.Workload, own.Configuration.MachineType), Borrowed: wire.FromLabels(lent.Workload, lent.Configuration.MachineType),
		OwnDoubt: own.Doubts.Key(), ForSearch: kind == SearchLoan,
	}
	record, remembered := t.editRecord(lent.Workload.Job), 0
	for _, earlier := range record.GetLoans() {
		remembered += len(earlier.GetRuns())
		hasSameLabels := proto.Equal(earlier.GetOwn(), loan.GetOwn()) && proto.Equal(earlier.GetBorrowed(), loan.GetBorrowed())
		if hasSameLabels && earlier.GetOwnDoubt() == loan.GetOwnDoubt() && earlier.GetForSearch() == loan.GetForSearch() {
			loan = earlier
		}
	}
	if remembered >= maxLentRuns {
		return
	}
	if !slices.Contains(record.GetLoans(), loan) {
		record.Loans = append(record.Loans, loan)
	}
	mark := RunMark(&lent)
	if at, isKnown := slices.BinarySearch(loan.GetRuns(), mark); !isKnown {
		loan.Runs = slices.Insert(loan.Runs, at, mark)
	}
}

// forgetMark removes a deleted run from its job's record.
func (t *indexTxn) forgetMark(r *model.Run) {
	if stored := t.record(r.Workload.Job); len(stored.GetVersions()) == 0 && len(stored.GetLoans()) == 0 {
		return
	}
	record, mark := t.editRecord(r.Workload.Job), RunMark(r)
	for _, version := range record.GetVersions() {
		if hasLabelsOf(version.GetWorkload(), r.Workload) {
			version.EarlierRuns = withoutMark(version.GetEarlierRuns(), mark)
			version.SharedRuns = withoutMark(version.GetSharedRuns(), mark)
		}
	}
	for _, loan := range record.GetLoans() {
		loan.Runs = withoutMark(loan.GetRuns(), mark)
	}
	record.Loans = slices.DeleteFunc(record.Loans, func(loan *karasuv1.StoredLoan) bool { return len(loan.GetRuns()) == 0 })
}

func withoutMark(sorted []uint64, mark uint64) []uint64 {
	if at, found := slices.BinarySearch(sorted, mark); found {
		return slices.Delete(sorted, at, at+1)
	}
	return sorted
}
