package api

import (
	"cmp"
	"context"
	"errors"
	"strings"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/advisor"
	"github.com/karasu-project/karasu/node/checkpoint"
	"github.com/karasu-project/karasu/node/network/membership"
	"github.com/karasu-project/karasu/node/share"
	"github.com/karasu-project/karasu/optimizer/catalog"
	optimizer "github.com/karasu-project/karasu/optimizer/elastic"
	"github.com/karasu-project/karasu/optimizer/search"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
	"github.com/karasu-project/karasu/store/private"
)

// mapErrors gives every error a code and a [karasuv1.ErrorDetail].
func mapErrors(next connect.UnaryFunc) connect.UnaryFunc {
	return func(ctx context.Context, req connect.AnyRequest) (connect.AnyResponse, error) {
		res, err := next(ctx, req)
		if err != nil {
			return nil, detailed(err)
		}
		return res, nil
	}
}

// detailed keeps the code of an error that already has one.
func detailed(err error) *connect.Error {
	code, reason := classify(err)
	out := connect.NewError(code, err)
	var coded *connect.Error
	if errors.As(err, &coded) {
		out = connect.NewError(coded.Code(), coded.Unwrap())
	}
	m := &karasuv1.ErrorDetail{Reason: cmp.Or(reason, out.Code().String()), Remedy: advisor.Remedy(err)}
	var field *model.FieldError
	if errors.As(err, &field) {
		m.Field, m.Problem = strings.ToValidUTF8(field.Field, "\uFFFD"), strings.ToValidUTF8(field.Problem, "\uFFFD")
	}
	if detail, err := connect.NewErrorDetail(m); err == nil {
		out.AddDetail(detail)
	}
	return out
}

// classify returns an error's code and reason. Reasons are part of the API: never rename one.
func classify(err error) (connect.Code, string) {
	for _, c := range []struct {
		target error
		code   connect.Code
		reason string
	}{
		{advisor.ErrNotFound, connect.CodeNotFound, "search_not_found"},
		{advisor.ErrExists, connect.CodeAlreadyExists, "search_exists"},
		{advisor.ErrRepeated, connect.CodeAlreadyExists, "configuration_repeated"},
		{advisor.ErrNothingToUndo, connect.CodeFailedPrecondition, "nothing_to_undo"},
		{advisor.ErrMachinesGone, connect.CodeFailedPrecondition, "machine_types_removed"},
		{advisor.ErrNoModel, connect.CodeFailedPrecondition, "no_runtime_model"},
		{checkpoint.ErrNoStages, connect.CodeFailedPrecondition, "no_stages"},
		{checkpoint.ErrNoPredictor, connect.CodeFailedPrecondition, "no_stage_predictor"},
		{optimizer.ErrUnknownJob, connect.CodeNotFound, "training_job_not_found"},
		{optimizer.ErrJobExists, connect.CodeAlreadyExists, "training_job_exists"},
		{optimizer.ErrFull, connect.CodeFailedPrecondition, "training_capacity_full"},
		{optimizer.ErrInvalid, connect.CodeInvalidArgument, "invalid_training_job"},
		{private.ErrNoRun, connect.CodeNotFound, "run_not_found"},
		{ErrNoRecord, connect.CodeNotFound, "record_not_found"},
		{membership.ErrChange, connect.CodeInvalidArgument, "invalid_membership_change"},
		{membership.ErrNoCircle, connect.CodeFailedPrecondition, "no_circle"},
		{membership.ErrNotAdmin, connect.CodeFailedPrecondition, "not_admin"},
		{membership.ErrHeld, connect.CodeFailedPrecondition, "sharing_held"},
		{membership.ErrFile, connect.CodeInvalidArgument, "invalid_membership_file"},
		{membership.ErrDelegation, connect.CodeFailedPrecondition, "delegation_unusable"},
		{commons.ErrMalformed, connect.CodeInvalidArgument, "malformed_record"},
		{commons.ErrSignature, connect.CodeInvalidArgument, "invalid_signature"},
		{commons.ErrDelegation, connect.CodeInvalidArgument, "invalid_delegation"},
		{private.ErrNoExecution, connect.CodeNotFound, "execution_not_found"},
		{share.ErrPolicy, connect.CodeInvalidArgument, "invalid_policy"},
		{model.ErrInvalid, connect.CodeInvalidArgument, "invalid_value"},
		{catalog.ErrUnknownMachineType, connect.CodeInvalidArgument, "unknown_machine_type"},
		{catalog.ErrUnknownInfrastructure, connect.CodeInvalidArgument, "unknown_infrastructure"},
		{search.ErrNoCandidates, connect.CodeInvalidArgument, "no_candidates"},
		{search.ErrUnknownPrice, connect.CodeFailedPrecondition, "unknown_price"},
		{search.ErrUnknownPower, connect.CodeFailedPrecondition, "unknown_power"},
		{search.ErrUnknownGrid, connect.CodeFailedPrecondition, "unknown_grid_intensity"},
		{search.ErrUnsupported, connect.CodeInvalidArgument, "unsupported_search"},
		{context.Canceled, connect.CodeCanceled, "canceled"},
		{context.DeadlineExceeded, connect.CodeDeadlineExceeded, "deadline_exceeded"},
		{private.ErrBatchTooLarge, connect.CodeInvalidArgument, "too_large"},
		{private.ErrTooLarge, connect.CodeInternal, "too_large"},
		{private.ErrDiskFull, connect.CodeInternal, "disk_full"},
		{private.ErrCorrupt, connect.CodeInternal, "store_corrupt"},
	} {
		if errors.Is(err, c.target) {
			return c.code, c.reason
		}
	}
	return connect.CodeInternal, ""
}
