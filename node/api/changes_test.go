package api

import (
	"bytes"
	"context"
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptest"
	"path"
	"slices"
	"strings"
	"testing"

	"connectrpc.com/connect"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// These lists do not follow from the scopes, so that a new scope cannot take a procedure out of the log.
var (
	// queries change nothing that the log should show. Backup is a stream, and only the socket serves it.
	queries = strings.Fields(`AdviseCheckpoint AnalyzeFleet AnalyzeJob Backup CompareCheckpoints DescribeTopic Diagnose FindMovedRows FollowCheckpoint
		GetElasticJob GetExecution GetJob GetLogbook GetRecord GetSearch GetTuning Predict PreviewApproval PreviewShare Recommend
		DescribeSharing PreviewRetraction ResizeDefinition SimulateCheckpoints Status Sweep`)
	// jobReports are what jobs send in the course of their work.
	jobReports = strings.Fields(`AdoptJob AmendElasticJob AttachMetrics BeginRun ClaimTrial EndTrials FinishElasticJob FinishRun
		ImportExecutions ImportRuns NextConfiguration PlanElasticJob ReportElastic ReportRun ReviewTrials SaveSetup SaveTrial`)
)

// changeLogOf returns what a request to a procedure logs. An empty token is the owner on the socket.
func changeLogOf(t *testing.T, procedure, token string) string {
	var log bytes.Buffer
	s := &Server{opts: Options{Logger: slog.New(slog.NewTextHandler(&log, nil))}}
	succeed := func(context.Context, *connect.Request[karasuv1.RevokeTokenRequest]) (*connect.Response[karasuv1.RevokeTokenResponse], error) {
		return connect.NewResponse(new(karasuv1.RevokeTokenResponse)), nil
	}
	ctx := t.Context()
	if token != "" {
		ctx = context.WithValue(ctx, callerKey{}, caller{name: token, scopes: []Scope{ScopeAdmin}})
	}
	r, w := httptest.NewRequestWithContext(ctx, http.MethodPost, procedure, strings.NewReader(`{"name": "contents"}`)), httptest.NewRecorder()
	r.Header.Set("Content-Type", "application/json")
	connect.NewUnaryHandler(procedure, succeed, s.HandlerOptions()).ServeHTTP(w, r)
	if w.Code != http.StatusOK {
		t.Fatalf("%s has the status %d: %s", procedure, w.Code, w.Body)
	}
	return log.String()
}

func TestEveryChangeIsLogged(t *testing.T) {
	for _, procedure := range slices.Sorted(maps.Keys(procedureScopes)) {
		name := path.Base(procedure)
		onSocket, withToken := changeLogOf(t, procedure, ""), changeLogOf(t, procedure, "ops")
		logs := func(line string, parts ...string) bool {
			return !slices.ContainsFunc(append(parts, "procedure="+name+" "), func(part string) bool { return !strings.Contains(line, part) })
		}
		switch {
		case slices.Contains(queries, name), strings.HasPrefix(name, "List"):
		case slices.Contains(jobReports, name):
			if !logs(withToken, "token=ops", "job=") || onSocket != "" {
				t.Errorf("the report %s logs %q with a token, and %q on the socket", name, withToken, onSocket)
			}
		case !logs(withToken, "token=ops", "contents") || !logs(onSocket, "token=(socket)", "contents"):
			t.Errorf("%s logs %q with a token, and %q on the socket", name, withToken, onSocket)
		}
	}
}
