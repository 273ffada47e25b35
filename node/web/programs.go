package web

import (
	"context"
	"net/http"

	"connectrpc.com/connect"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// start opens the jobs, or the community's programs for a user who has none.
func (s *site) start(w http.ResponseWriter, r *http.Request) {
	status, _ := call(r.Context(), s.main.Status, &karasuv1.StatusRequest{}) // the list of jobs reports an error
	if onlyReads := status.GetRuns()+status.GetExecutions() == 0 && status.GetReceivedRecords() > 0; onlyReads {
		redirect(w, "programs")
		return
	}
	redirect(w, "jobs")
}

// programsView lists what the commons holds about each program.
type programsView struct {
	*karasuv1.ListProgramsResponse
	paged[*karasuv1.KnownProgram]
	Query   query
	Ignored ignoredView
}

func (s *site) programs(ctx context.Context, r request) (*page, error) {
	list, err := call(ctx, s.program.ListPrograms, &karasuv1.ListProgramsRequest{Filter: r.Get("filter")})
	if err != nil {
		return nil, err
	}
	v := programsView{ListProgramsResponse: list, Query: r.query}
	if v.Ignored, err = s.ignored(ctx, r.query); err != nil {
		return nil, err
	}
	v.paged, err = paginate(r.query, list.GetPrograms())
	return &page{Title: "Programs", template: "programs", view: v}, err
}

// ignoredView is the newest of the Total entries that the user ignores.
type ignoredView struct {
	Rows  []*karasuv1.IgnoredEvidence
	Total int
	// Query is that of the page that shows them.
	Query query
}

func (s *site) ignored(ctx context.Context, q query) (ignoredView, error) {
	list, err := call(ctx, s.evidence.ListIgnored, &karasuv1.ListIgnoredRequest{})
	return ignoredView{newest(list.GetIgnored(), pageSize), len(list.GetIgnored()), q}, err
}

// updateIgnored returns to the answer if the page had one, so that the user sees what has changed.
func (s *site) updateIgnored(ctx context.Context, r request) (next string, err error) {
	switch {
	case r.Has("program"):
		next = "topic" + r.With() + "#new-job"
	case r.Has("name"):
		next = "topic" + r.With() + "#ignored"
	default:
		next = "programs" + r.With() + "#ignored"
	}
	f := r.posted
	do := f.text("do")
	if do != "ignore" && do != "undo" {
		return next, unknownAction(do)
	}
	_, err = call(ctx, s.evidence.Ignore, &karasuv1.IgnoreRequest{
		Organisation: f.text("organisation"), Workload: f.text("workload"), User: f.text("user"), Undo: do == "undo",
	})
	if isAlreadyUndone := do == "undo" && connect.CodeOf(err) == connect.CodeInvalidArgument; isAlreadyUndone { // as in another tab
		return next, nil
	}
	return next, err
}
