package wrapper

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"connectrpc.com/connect"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
)

// daemonWithSearch answers only GetSearch. Without a search, it is unreachable.
type daemonWithSearch struct {
	karasuv1connect.KarasuServiceClient
	search *karasuv1.SearchState
}

func (d daemonWithSearch) GetSearch(context.Context, *connect.Request[karasuv1.GetSearchRequest]) (*connect.Response[karasuv1.GetSearchResponse], error) {
	if d.search == nil {
		return nil, errors.New("connection refused")
	}
	return connect.NewResponse(&karasuv1.GetSearchResponse{State: d.search}), nil
}

func TestShortTrialsOfAnEarlierReleaseRaiseTheTimeLimit(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{"md.sh": "#SBATCH --nodes=8 --time=60", "sbatch": "", "scontrol": "echo MaxTime=UNLIMITED"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte("#!/bin/sh\n"+text+"\n"), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	points := []*karasuv1.ScalingSize{{Nodes: 2, Runs: 1, RuntimeSeconds: 9000}, {Nodes: 8, Runs: 1, RuntimeSeconds: 3000}}
	study := &karasuv1.SearchState{Scaling: &karasuv1.Scaling{Points: points, ChosenNodes: 2}}
	result := &karasuv1.Configuration{MachineType: "batch", ScaleOut: 2}

	for _, c := range []struct {
		name, plan    string
		search        *karasuv1.SearchState
		raises, warns bool
	}{
		{"short trials", "{}", study, true, false},
		{"outage", "{}", nil, false, true},
		{"whole trials", "", study, false, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			notes := ""
			j := &Job{
				Request: &karasuv1.BeginRunRequest{Job: "md"}, Command: []string{filepath.Join(dir, "sbatch"), filepath.Join(dir, "md.sh")},
				Spool: NewSpool(t.TempDir(), ""), Getenv: func(string) string { return "" },
				Note: func(format string, args ...any) { notes += fmt.Sprintf(format, args...) },
			}
			setup := &karasuv1.TrialSetup{Sizing: []byte(`{"MachineType": "batch", "Layout": {"Unit": "node", "Own": 8}}`), ShortPlan: []byte(c.plan)}
			j.Director = daemonWithSetup{setup: setup}
			j.AdoptSizing(t.Context())
			j.AdoptRuntimes(t.Context(), daemonWithSearch{search: c.search})

			line := strings.Join(j.parse().build(&karasuv1.FinishRunRequest{Configuration: result}, "").Argv, " ")
			if strings.Contains(line, "--time 180") != c.raises || strings.Contains(notes, "may exceed its --time") != c.warns {
				t.Errorf("got the command %q and the notes %q", line, notes)
			}
		})
	}
}
