package api

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"slices"
	"strings"

	"connectrpc.com/connect"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// logChanges logs each request that can change something, with its token. Of the owner's requests
// on the socket, it omits those that jobs make.
func (s *Server) logChanges(next connect.UnaryFunc) connect.UnaryFunc {
	return func(ctx context.Context, req connect.AnyRequest) (connect.AnyResponse, error) {
		res, err := next(ctx, req)
		who, hasToken := ctx.Value(callerKey{}).(caller)
		procedure, scopes := path.Base(req.Spec().Procedure), procedureScopes[req.Spec().Procedure]
		// An admin request stays one even if a job's token may make it in part, as with UpdateJob.
		reports := slices.Contains(scopes, ScopeReport) && !slices.Contains(scopes, ScopeAdmin)
		if s.opts.Logger == nil || slices.Contains(scopes, ScopeRead) || strings.HasPrefix(procedure, "List") || reports && !hasToken {
			return res, err
		}
		key, subject := "request", req.Any()
		switch r := subject.(type) {
		case *karasuv1.ImportRecordsRequest:
			subject = fmt.Sprintf("%d envelopes", len(r.GetEnvelopes()))
		case *karasuv1.ReplaceRunsRequest:
			subject = fmt.Sprintf("%d replacements", len(r.GetReplacements()))
		}
		if reports { // these carry whole runs and logs
			key, subject = "job", jobOf(req.Any())
		}
		s.opts.Logger.InfoContext(ctx, "API change", "procedure", procedure, "code", codeName(err),
			"token", cmp.Or(who.name, "(socket)"), key, fmt.Sprintf("%.1000s", subject))
		return res, err
	}
}

// jobOf returns the one job that a request names, or "".
func jobOf(request any) string {
	switch r := request.(type) {
	case *karasuv1.FinishRunRequest:
		return r.GetRun().GetJob()
	case *karasuv1.StartSearchRequest:
		return r.GetSettings().GetWorkload().GetJob()
	case *karasuv1.RecommendRequest:
		return r.GetSettings().GetWorkload().GetJob()
	case interface{ GetJob() string }:
		return r.GetJob()
	}
	return ""
}
