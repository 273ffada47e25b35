package jobservice

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/api"
	"github.com/karasu-project/karasu/node/base/users"
	"github.com/karasu-project/karasu/optimizer/sizing/harm"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
	"github.com/karasu-project/karasu/store/wire"
)

// move renames or relabels a job, after checking all that could refuse it. It tells the response what that has done to the sizes.
func (s Service) move(ctx context.Context, j stored, newName string, from *karasuv1.JobLabels, r *karasuv1.UpdateJobRequest, res *karasuv1.UpdateJobResponse) error {
	m, err := s.planSizes(j, newName, from, withAssumedLabels(j, from, r.GetLabels()))
	if err != nil {
		return err
	}
	if newName == j.name && proto.Size(m.GetTo()) == 0 && m.GetNamedMachineType() == "" {
		return nil
	}
	if r.GetAwaitApproval() || needsReview(j, m) {
		m.Doubt = model.Doubt{Reason: model.DoubtAdoptedLabels}.Key()
	}
	if err := cmp.Or(s.checkName(ctx, j.name, newName), checkIdle(j), checkFitsHost(j, m), checkStaysApart(j, m)); err != nil {
		return err
	}
	if contradiction := s.contradictionIn(j, m); contradiction.Exists() {
		m.Contradiction, res.Contradiction = contradiction.Key(), new(contradiction.String())
	}
	return s.Sharing.MoveJob(ctx, m)
}

// planSizes returns a move that gives every run a machine type of the catalog. Runs with an allocation take the named
// one, and then derive their sizes again. All other sizes keep their unit.
func (s Service) planSizes(j stored, newName string, from, wanted *karasuv1.JobLabels) (m *karasuv1.StoredMove, err error) {
	m = &karasuv1.StoredMove{FromJob: j.name, ToJob: newName, From: from, UnixMillis: wire.FromTime(s.Advisor.Now())}
	infrastructure, machineType := wire.ToLabels("", wanted).Normalize().Infrastructure, wanted.GetMachineType()
	stated := slices.DeleteFunc(slices.Clone(j.Runs), func(r model.Run) bool { return r.Allocation.IsKnown() })
	if len(stated) < len(j.Runs) && machineType != "" {
		machine, err := s.Advisor.Catalog.Lookup(cmp.Or(infrastructure, from.GetInfrastructure()), machineType)
		if err != nil {
			return nil, err
		}
		m.NamedMachineType = machine.Name
	}
	if statesUnit := len(stated) > 0 || j.search != nil || j.tuned != nil; statesUnit || machineType == "" {
		if err := checkOneStandIn(stated, from, wanted); err != nil {
			return nil, err
		}
		if machineType, err = inSameUnit(s.Advisor.Catalog, from, infrastructure, machineType); err != nil {
			return nil, err
		}
	}
	if m.To, err = s.changedLabels(from, wanted, machineType); err != nil {
		return nil, err
	}
	return m, s.checkMovedRuns(j, m)
}

// changedLabels returns those of the wanted labels that differ from the present ones, in their stored spelling.
func (s Service) changedLabels(from, wanted *karasuv1.JobLabels, machineType string) (*karasuv1.JobLabels, error) {
	w := wire.ToLabels("", wanted).Normalize()
	if machineType != "" {
		machine, err := s.Advisor.Catalog.Lookup(cmp.Or(w.Infrastructure, from.GetInfrastructure()), machineType)
		if err != nil {
			return nil, err
		}
		machineType = machine.Name
	}
	ifOther := func(label, present string) string {
		if label == present {
			return ""
		}
		return label
	}
	return &karasuv1.JobLabels{
		Infrastructure: ifOther(w.Infrastructure, from.GetInfrastructure()), Framework: ifOther(w.Framework, from.GetFramework()),
		Algorithm: ifOther(w.Algorithm, from.GetAlgorithm()), Dataset: ifOther(w.Dataset, from.GetDataset()),
		MachineType: ifOther(machineType, from.GetMachineType()),
	}, nil
}

func (s Service) checkName(ctx context.Context, name, newName string) error {
	if newName == name {
		return nil
	}
	if err := (model.Workload{Job: newName, Infrastructure: model.Unlabelled, Framework: model.Unlabelled, Algorithm: model.Unlabelled}).Validate(); err != nil {
		return err
	}
	if users.Of(newName) != users.Of(name) {
		return api.Invalid("job %q cannot be given to another of the site's users", name)
	}
	other, err := s.read(ctx, newName)
	if other.exists() {
		return connect.NewError(connect.CodeAlreadyExists, fmt.Errorf("job %q exists, and jobs cannot be merged; choose another name, or delete it first", newName))
	}
	return err
}

// checkIdle refuses a job with a run in progress, whose result would be reported under the old names.
func checkIdle(j stored) error {
	isRunning := func(e *karasuv1.TunedRun) bool {
		return e.GetResult() == karasuv1.RunResult_RUN_RESULT_UNSPECIFIED && e.GetVerdict() == string(harm.Pending)
	}
	switch {
	case len(j.search.GetClaims()) > 0:
		return connect.NewError(connect.CodeFailedPrecondition, fmt.Errorf("job %q has a trial in progress; wait for it, or see karasu search status", j.name))
	case slices.ContainsFunc(j.tuned.GetStatus().GetHistory(), isRunning):
		return connect.NewError(connect.CodeFailedPrecondition, fmt.Errorf("job %q has a run in progress; wait for it, or see karasu tune status", j.name))
	}
	return nil
}

func (s Service) checkMovedRuns(j stored, m *karasuv1.StoredMove) error {
	for _, r := range j.Runs {
		moved := private.Moved(r, m)
		if err := moved.Validate(); err != nil {
			return err
		}
		if moved.Workload.Infrastructure == r.Workload.Infrastructure && moved.Configuration == r.Configuration {
			continue
		}
		if _, err := s.Advisor.Catalog.Lookup(moved.Workload.Infrastructure, moved.Configuration.MachineType); err != nil {
			return fmt.Errorf("a run on %s cannot move: %w", r.Configuration, err)
		}
	}
	return nil
}

// checkStaysApart refuses to merge the runs of two datasets or infrastructures, which could not be undone. Two
// spellings of one program may be merged.
func checkStaysApart(j stored, m *karasuv1.StoredMove) error {
	sources := map[string]model.Workload{}
	for _, r := range j.Runs {
		target := private.Moved(r, m).Workload.Identity()
		other, isShared := sources[target]
		if differs := other.Dataset != r.Workload.Dataset || other.Infrastructure != r.Workload.Infrastructure; isShared && differs {
			return api.Invalid("job %q already has a workload with these labels, and workloads cannot be merged; to make it the current one, add --make-current", j.name)
		}
		sources[target] = r.Workload
	}
	return nil
}
