//go:build unix

package cli

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// After whichever request the command loses its daemon, repeating it leaves what one whole import leaves.
func TestARepeatCompletesAnInterruptedImport(t *testing.T) {
	app, home := startNode(t)
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: "karasu"})
	proxy.Transport = &http.Transport{DisableKeepAlives: true, DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "unix", home.Socket())
	}}
	load := func(getenv func(string) string, job, table string) bool {
		args := strings.Fields("import csv - --infrastructure aws-ec2 --framework mpi --algorithm gromacs --machine-type p4d.24xlarge --job " + job)
		if strings.HasPrefix(job, "correction") {
			args = append(args, "--replace")
		}
		return run(t.Context(), args, strings.NewReader(table), io.Discard, io.Discard, getenv) == cmdutil.ExitOK
	}
	state := func(job string) (lines []string) {
		stored, err := app.Runs().List(t.Context(), &karasuv1.ListRunsRequest{Job: job})
		if err != nil {
			t.Fatal(err)
		}
		for _, r := range stored.GetRuns() {
			lines = append(lines, fmt.Sprintln(r.GetConfiguration().GetScaleOut(), r.GetConfiguration().GetMachineType(), r.GetRuntimeSeconds(), r.GetIgnored()))
		}
		return slices.Sorted(slices.Values(lines))
	}
	const study, dump = "nodes,runtime_s\n1,4000\n2,2100\n4,1200\n8,700\n", "JobID|State|Start|Elapsed|AllocTRES\n"
	for name, c := range map[string]struct{ before, table, effect string }{
		"version":    {study, "nodes,runtime_s\n1,1500\n2,900\n4,600\n8,450\n", "8 p4d.24xlarge 700 earlier-version\n"},
		"correction": {study, strings.Replace(study, "1200", "1500", 1), "4 p4d.24xlarge 1200 replaced\n"},
		"unit": {
			dump + "1|COMPLETED|2026-03-01T10:00:00|00:20:00|cpu=96,gres/gpu=8,node=1\n",
			dump + "2|REQUEUED|2026-03-02T10:00:00|00:10:00|cpu=12,gres/gpu=1,node=1\n2|COMPLETED|2026-03-02T11:00:00|01:00:00|cpu=12,gres/gpu=1,node=1\n",
			"8 p4d.24xlarge-12cpu-1gpu 1200 \n",
		},
	} {
		if !load(homeVariable(home), name, c.before) || !load(homeVariable(home), name, c.table) || !slices.Contains(state(name), c.effect) {
			t.Fatalf("%s: the whole import leaves %q", name, state(name))
		}
		const maxRequests = 25
		for requests, isWhole := 0, false; !isWhole; requests++ {
			job := fmt.Sprint(name, requests)
			load(homeVariable(home), job, c.before)
			isWhole = load(serve(t, &dying{proxy, requests}), job, c.table)
			if !load(homeVariable(home), job, c.table) || !slices.Equal(state(job), state(name)) || requests == maxRequests {
				t.Fatalf("%s: after %d requests, a repeat leaves %q, want %q", name, requests, state(job), state(name))
			}
		}
	}
}
