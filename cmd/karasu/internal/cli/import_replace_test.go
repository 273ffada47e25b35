//go:build unix

package cli

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/node"
	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/network/p2p"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// startNode runs a daemon in this process.
func startNode(tb testing.TB) (*node.App, config.Home) {
	tb.Helper()
	dir, err := os.MkdirTemp("", "k-") // short enough for a socket
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() { _ = os.RemoveAll(dir) })
	home := config.Home{ConfigDir: dir, DataDir: dir, RuntimeDir: dir}
	if err := home.Init("acme", config.InitOptions{}); err != nil {
		tb.Fatal(err)
	}
	config := config.Default("acme")
	config.Share.Policy = "off" // publishing would be counted for whichever command runs next
	app, err := node.New(tb.Context(), home, config, node.Options{Network: new(p2p.Loopback())})
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() { _ = app.Stop(context.Background()) })
	if err := app.Start(tb.Context()); err != nil {
		tb.Fatal(err)
	}
	return app, home
}

func homeVariable(home config.Home) func(string) string {
	return func(name string) string { return map[string]string{"KARASU_HOME": home.DataDir}[name] }
}

// replaceWith imports a job's table with --replace. Every other row has an application ID.
func replaceWith(tb testing.TB, getenv func(string) string, job string, rows, seconds int) (code int, stderr string) {
	var table, errs bytes.Buffer
	table.WriteString("infrastructure,framework,algorithm,job,machine_type,nodes,runtime_s,start,execution_origin\n")
	for i := range rows {
		origin := []string{"", fmt.Sprintf("spark/%s-%d", job, i)}[i%2]
		fmt.Fprintf(&table, "aws-ec2,spark,sort,%s,m5.xlarge,%d,%d,%d,%s\n", job, 2+i%30, seconds, 1_700_000_000+60*i, origin)
	}
	code = run(tb.Context(), []string{"import", "csv", "-", "--replace"}, &table, io.Discard, &errs, getenv)
	return code, errs.String()
}

// After whichever request the daemon goes away, each run is stored once, in its old or its new version.
func TestAnInterruptedCorrectionKeepsEveryRunOnce(t *testing.T) {
	const rows = 4
	app, home := startNode(t)
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: "karasu"})
	proxy.Transport = &http.Transport{DisableKeepAlives: true, DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "unix", home.Socket())
	}}
	for requests := range 20 {
		job := fmt.Sprint("job", requests)
		if code, stderr := replaceWith(t, homeVariable(home), job, rows, 100); code != cmdutil.ExitOK {
			t.Fatal(stderr)
		}
		code, _ := replaceWith(t, serve(t, &dying{proxy, requests}), job, rows, 200)
		stored, err := app.Runs().List(t.Context(), &karasuv1.ListRunsRequest{Job: job})
		if err != nil {
			t.Fatal(err)
		}
		starts, corrected := map[float64]bool{}, 0
		for _, r := range stored.GetRuns() {
			starts[r.GetStartUnixMillis()] = true
			if r.GetRuntimeSeconds() == 200 {
				corrected++
			}
		}
		if len(starts) != rows || stored.GetTotal() != rows {
			t.Errorf("after %d requests, %d of %d runs are left, in %d versions", requests, len(starts), rows, stored.GetTotal())
		}
		if code == cmdutil.ExitOK {
			if corrected != rows {
				t.Errorf("the command succeeded, but corrected %d of %d runs", corrected, rows)
			}
			return
		}
	}
	t.Error("the correction never succeeded")
}

// BenchmarkReplace compares the CPU time of replacing 5,000 rows with that of importing them into
// a new home. It counts the command and the daemon together.
func BenchmarkReplace(b *testing.B) {
	const rows = 5000
	var importing, replacing time.Duration
	for b.Loop() {
		_, home := startNode(b)
		importing += cpuTimeOf(b, func() (int, string) { return replaceWith(b, homeVariable(home), "orders", rows, 100) }, "")
		replacing += cpuTimeOf(b, func() (int, string) { return replaceWith(b, homeVariable(home), "orders", rows, 200) }, "replaced 5,000 ")
	}
	b.ReportMetric(importing.Seconds()/float64(b.N), "import-cpu-s")
	b.ReportMetric(replacing.Seconds()/float64(b.N), "replace-cpu-s")
	b.ReportMetric(replacing.Seconds()/importing.Seconds(), "ratio")
}

// cpuTimeOf returns the CPU time of the process during a command, which must print a note.
func cpuTimeOf(b *testing.B, command func() (code int, stderr string), note string) time.Duration {
	b.Helper()
	used := func() time.Duration {
		var usage syscall.Rusage
		if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
			b.Fatal(err)
		}
		return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
	}
	before := used()
	if code, stderr := command(); code != cmdutil.ExitOK || !strings.Contains(stderr, note) {
		b.Fatalf("code %d: %s", code, stderr)
	}
	return used() - before
}
