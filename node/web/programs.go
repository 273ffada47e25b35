package web

import (
	"context"
	"net/http"
	"net/url"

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
	if v.Ignored, err = s.ignored(ctx, ""); err != nil {
		return nil, err
	}
	v.paged, err = paginate(r.query, list.GetPrograms())
	return &page{Title: "Programs", template: "programs", view: v}, err
}

// ignoredView is the newest of the Total entries that the user ignores.
type ignoredView struct {
	Rows  []*karasuv1.IgnoredEvidence
	Total int
	// Topic names the page that shows them; it is empty for the list of programs.
	Topic string
}

func (s *site) ignored(ctx context.Context, topic string) (ignoredView, error) {
	list, err := call(ctx, s.evidence.ListIgnored, &karasuv1.ListIgnoredRequest{})
	return ignoredView{newest(list.GetIgnored(), pageSize), len(list.GetIgnored()), topic}, err
}

func (s *site) updateIgnored(ctx context.Context, form url.Values) (back string, err error) {
	back = "programs"
	if topic := form.Get("name"); topic != "" {
		back = "topic?name=" + url.QueryEscape(topic)
	}
	action := form.Get("do")
	if action != "ignore" && action != "undo" {
		return back, invalid("unknown action %.20q", action)
	}
	_, err = call(ctx, s.evidence.Ignore, &karasuv1.IgnoreRequest{
		Organisation: form.Get("organisation"), Workload: form.Get("workload"), User: form.Get("user"), Undo: action == "undo",
	})
	return back + "#ignored", err
}
