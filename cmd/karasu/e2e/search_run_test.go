package e2e

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/httputil"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/google/go-cmp/cmp"
	"google.golang.org/protobuf/proto"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// replayingLauncher looks its configuration up in a table, and logs each run that it completes.
const replayingLauncher = `#!/bin/sh
cd "$(dirname "$0")"
set -- $(grep "^$1 " table)
trap '' TERM
echo "$2" >"$KARASU_RUNTIME_FILE"
case $3 in
failed) exit 1 ;;
timeout) exit 124 ;;
esac
echo "$1" >>completed
`

// standIn is a folder with a replayingLauncher for some rows.
type standIn struct {
	dir  string
	rows []row
}

func newStandIn(t *testing.T, rows []row) standIn {
	t.Helper()
	s, table := standIn{t.TempDir(), rows}, ""
	for _, r := range rows {
		table += fmt.Sprintf("%s %.3f %s\n", r.configuration, max(r.runtime, 1), r.outcome)
	}
	for name, text := range map[string]string{"launch": replayingLauncher, "table": table, "completed": ""} {
		if err := os.WriteFile(filepath.Join(s.dir, name), []byte(text), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	return s
}

// flags describe a search of the rows that learns from no other.
func (s standIn) flags(job string) []string {
	var configurations []string
	for _, r := range s.rows {
		configurations = append(configurations, r.configuration)
	}
	return append(strings.Fields("--solo --infrastructure aws-ec2 --framework spark --algorithm pagerank --target 25m --job "+job), "--configs", strings.Join(configurations, ","))
}

func (s standIn) searchRun(job string, more ...string) []string {
	// Starting a script that another test's child still has open for writing would fail.
	return slices.Concat([]string{"search", "run"}, s.flags(job), more, []string{"--", "sh", filepath.Join(s.dir, "launch"), "{nodes}x{machine_type}"})
}

func (s standIn) completed(t *testing.T) []string {
	t.Helper()
	log, err := os.ReadFile(filepath.Join(s.dir, "completed"))
	if err != nil {
		t.Fatal(err)
	}
	return strings.Fields(string(log))
}

// searchByHand makes up to so many trials with search next and search report.
func (s standIn) searchByHand(o *organisation, job string, trials int) {
	o.t.Helper()
	o.must(append([]string{"search", "start"}, s.flags(job)...)...)
	for range trials {
		out, _, code := o.run("search", "next", "--job", job, "--format", "env")
		if code != 0 {
			return
		}
		var nodes, machineType string
		_, _ = fmt.Sscanf(out, "KARASU_NODES=%s\nKARASU_MACHINE_TYPE=%s", &nodes, &machineType)
		configuration := nodes + "x" + machineType
		r := s.rows[slices.IndexFunc(s.rows, func(r row) bool { return r.configuration == configuration })]
		report := []string{"search", "report", "--job", job, "--config", configuration, "--runtime", fmt.Sprintf("%.3f", max(r.runtime, 1))}
		if r.outcome != "ok" {
			report = append(report, "--"+r.outcome)
		}
		o.must(report...)
	}
}

// searched is a search's runs, each as "SIZE SECONDS OUTCOME", and its number of claims.
func (o *organisation) searched(job string) (runs []string, claims int) {
	o.t.Helper()
	var status struct {
		State struct {
			Claims []any
			Steps  []struct {
				Run struct {
					Configuration struct {
						MachineType string `json:"machine_type"`
						ScaleOut    int    `json:"scale_out"`
					}
					Seconds float64 `json:"runtime_seconds"`
					Outcome string
				}
			}
		}
	}
	o.query(&status, "search", "status", "--job", job)
	for _, step := range status.State.Steps {
		r := step.Run
		runs = append(runs, fmt.Sprintf("%dx%s %.3f %s", r.Configuration.ScaleOut, r.Configuration.MachineType, r.Seconds, r.Outcome))
	}
	return runs, len(status.State.Claims)
}

func startLocal(t *testing.T) *organisation {
	t.Helper()
	if testing.Short() {
		t.Skip("the daemon is the same binary in every run")
	}
	t.Parallel()
	o := newHome(t, "acme")
	o.must("init", "--org", "acme", "--local", "--listen", "/ip4/127.0.0.1/tcp/0")
	o.start()
	return o
}

func TestSearchRunReplaysScoutLikeNextAndReport(t *testing.T) {
	table := readScout(t)
	o := startLocal(t)
	s := newStandIn(t, table.workload("spark", "pagerank", "huge"))
	s.searchByHand(o, "by-hand", 10)
	o.must(s.searchRun("automatic")...)
	want, _ := o.searched("by-hand")
	got, claims := o.searched("automatic")
	if d := cmp.Diff(want, got); d != "" || claims > 0 || len(got) < 3 {
		t.Errorf("%d runs and %d claims (-by hand +search run):\n%s", len(got), claims, d)
	}
}

// syntheticRows are those of a job that fails on two nodes.
func syntheticRows() (rows []row) {
	for i, machineType := range []string{"c4.xlarge", "m4.xlarge", "r4.xlarge"} {
		rows = append(rows, row{configuration: "2x" + machineType, runtime: 300, outcome: "failed"})
		for _, nodes := range []int{4, 6, 8, 12, 16} {
			rows = append(rows, row{configuration: fmt.Sprintf("%dx%s", nodes, machineType), runtime: 100 + float64(7000-1500*i)/float64(nodes), outcome: "ok"})
		}
	}
	return rows
}

// saboteur stands between a command and its daemon. It signals the command at the first point that it
// has not disturbed in that way before. A point is the start or the end of a request, given the one before.
type saboteur struct {
	mu                sync.Mutex
	victim            *os.Process
	previous, request string
	disturbed         map[string]bool
}

func (s *saboteur) before(r *http.Request) {
	if r.Body == nil { // an empty message
		r.Body = http.NoBody
	}
	body, _ := io.ReadAll(r.Body) // it fails if the command has been killed
	r.Body = io.NopCloser(bytes.NewReader(body))
	name, saved := path.Base(r.URL.Path), new(karasuv1.SaveTrialRequest)
	if name == "SaveTrial" && proto.Unmarshal(body, saved) == nil && saved.GetTrial().GetPhase() == karasuv1.TrialPhase_TRIAL_PHASE_WITHDRAWN {
		name = "Withdraw"
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.previous, s.request = s.request, name
	s.disturb("before", syscall.SIGKILL)
	s.disturb("before", syscall.SIGTERM)
}

func (s *saboteur) after() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.disturb("after", syscall.SIGKILL)
}

func (s *saboteur) disturb(side string, signal syscall.Signal) {
	point := fmt.Sprintf("%s %s %s, following %s", signal, side, s.request, s.previous)
	if s.victim != nil && !s.disturbed[point] {
		_ = s.victim.Signal(signal)
		s.victim, s.disturbed[point] = nil, true
	}
}

// run runs a command under sabotage.
func (s *saboteur) run(cmd *exec.Cmd) error {
	s.mu.Lock()
	err := cmd.Start()
	s.victim, s.request = cmd.Process, "the start"
	s.mu.Unlock()
	if err != nil {
		return err
	}
	return cmd.Wait()
}

// serve returns a home whose socket leads to the organisation's daemon.
func (s *saboteur) serve(o *organisation) (home string) {
	home = filepath.Dir(o.home)
	listener, err := net.Listen("unix", filepath.Join(home, "karasu.sock"))
	if err != nil {
		o.t.Fatal(err)
	}
	server := &http.Server{Handler: &httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) {
			r.Out.URL.Scheme, r.Out.URL.Host = "http", r.In.Host
			s.before(r.Out)
		},
		Transport: &http.Transport{DialContext: func(context.Context, string, string) (net.Conn, error) {
			return net.Dial("unix", filepath.Join(o.home, "karasu.sock"))
		}},
		ModifyResponse: func(*http.Response) error { s.after(); return nil },
		ErrorHandler:   func(http.ResponseWriter, *http.Request, error) {}, // the command has been killed
	}}
	go func() { _ = server.Serve(listener) }()
	o.t.Cleanup(func() { _ = server.Close() })
	return home
}

// TestSearchRunLosesAndRepeatsNoRun kills or interrupts the command around each kind of request,
// until the search has ended. It must make the trials of an undisturbed search.
func TestSearchRunLosesAndRepeatsNoRun(t *testing.T) {
	o := startLocal(t)
	limits := []string{"--min-runs", "6", "--max-runs", "6", "--exclude", "c4.xlarge"}
	calm, disturbed := newStandIn(t, syntheticRows()), newStandIn(t, syntheticRows())
	o.must(calm.searchRun("calm", limits...)...)

	proxy := saboteur{disturbed: map[string]bool{}}
	home := proxy.serve(o)
	const maxAttempts = 200
	attempts := 0
	for ; attempts < maxAttempts; attempts++ {
		var output bytes.Buffer
		cmd := exec.CommandContext(t.Context(), binary, append([]string{"--home", home}, disturbed.searchRun("disturbed", limits...)...)...)
		cmd.Stdout, cmd.Stderr = &output, &output
		if proxy.run(cmd) == nil {
			break
		}
		code := cmd.ProcessState.ExitCode()
		if code != -1 && !strings.Contains(output.String(), "interrupted") {
			t.Fatalf("attempt %d ended with code %d:\n%s", attempts, code, &output)
		}
		if code != 128+int(syscall.SIGTERM) {
			continue
		}
		if _, claims := o.searched("disturbed"); claims > 0 {
			t.Fatalf("an interrupt left %d claims:\n%s", claims, &output)
		}
	}
	points := strings.Join(slices.Sorted(maps.Keys(proxy.disturbed)), "\n")
	for _, critical := range []string{"killed after ClaimTrial", "killed after ReportRun", "killed after Withdraw", "killed after SaveTrial", "terminated before ClaimTrial"} {
		if !strings.Contains(points, critical) {
			t.Errorf("the command was never %s, only:\n%s", critical, points)
		}
	}
	want, _ := o.searched("calm")
	got, claims := o.searched("disturbed")
	if d := cmp.Diff(want, got); d != "" || claims > 0 || attempts == maxAttempts {
		t.Errorf("%d claims after %d attempts (-calm +disturbed):\n%s", claims, attempts, d)
	}
	if d := cmp.Diff(calm.completed(t), disturbed.completed(t)); d != "" {
		t.Errorf("completed runs (-calm +disturbed):\n%s", d)
	}
	if strings.Contains(strings.Join(got, " "), "c4.xlarge") {
		t.Errorf("an excluded machine type was tried: %v", got)
	}
}

// liveSearch is a search run whose output stays open for as long as any of its processes lives.
type liveSearch struct {
	*exec.Cmd
	t      *testing.T
	output *bufio.Reader
	seen   string
}

// searchScript starts a search of a shell script, which gets the number of nodes and a folder.
func (o *organisation) searchScript(flags, script, dir string) *liveSearch {
	o.t.Helper()
	read, write, err := os.Pipe()
	if err != nil {
		o.t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(o.t.Context(), waitLimit)
	o.t.Cleanup(cancel)
	context.AfterFunc(ctx, func() { _ = read.Close() })
	args := strings.Fields("search run --solo --infrastructure aws-ec2 --framework spark --algorithm sort --machine-types m5.xlarge " + flags + " -- sh -c")
	cmd := exec.CommandContext(ctx, o.program, slices.Concat([]string{"--home", o.home}, args, []string{script, "sh", "{nodes}", dir})...)
	cmd.Stdout, cmd.Stderr = write, write
	if err := cmd.Start(); err != nil {
		o.t.Fatal(err)
	}
	_ = write.Close()
	return &liveSearch{Cmd: cmd, t: o.t, output: bufio.NewReader(read)}
}

func (s *liveSearch) await(text string, times int) {
	s.t.Helper()
	for strings.Count(s.seen, text) < times {
		line, err := s.output.ReadString('\n')
		if s.seen += line; err != nil {
			s.t.Fatalf("%q did not come %d times (%v):\n%s", text, times, err, s.seen)
		}
	}
}

// end expects an exit code, and that no process of the search is left.
func (s *liveSearch) end(code int) {
	s.t.Helper()
	rest, err := io.ReadAll(s.output)
	s.seen += string(rest)
	_ = s.Wait()
	if err != nil || s.ProcessState.ExitCode() != code {
		s.t.Fatalf("exit code %d, want %d (%v):\n%s", s.ProcessState.ExitCode(), code, err, s.seen)
	}
}

// gated is a trial that ends once its folder contains "go". It fails if it is started twice.
const gated = `echo started; mkdir "$2/once" || exit; for i in $(seq 2000); do test -e "$2/go" && break; sleep .05; done; echo 60 >"$KARASU_RUNTIME_FILE"`

func TestSearchRunEndsAndResumesRunningTrials(t *testing.T) {
	o := startLocal(t)
	expect := func(job string, outcomes ...string) {
		t.Helper()
		runs, claims := o.searched(job)
		var got []string
		for _, r := range runs {
			got = append(got, r[strings.LastIndex(r, "_")+1:])
		}
		if !slices.Equal(got, outcomes) || claims > 0 {
			t.Fatalf("%s has the runs %v and %d claims, want %v", job, runs, claims, outcomes)
		}
	}
	// The sleeps outlast the test's patience. The second leaves its parent and, if it can, its process group.
	const endless = `sleep 200 & ($(command -v setsid) sleep 200 &); echo started; wait`

	t.Log("an interrupt ends every process of parallel trials, and blames no size")
	s := o.searchScript("--job interrupted --parallel 2 --target 1h", endless, "")
	s.await("started\n", 2)
	if _, claims := o.searched("interrupted"); claims != 2 {
		t.Fatalf("%d claims for two trials", claims)
	}
	second := o.searchScript("--job interrupted", "true", "")
	second.end(4)
	_ = s.Process.Signal(syscall.SIGTERM)
	s.end(128 + int(syscall.SIGTERM))
	expect("interrupted")

	t.Log("a trial that costs more than the best run is stopped, with its processes")
	const firstIsFast = `[ -e "$2/first" ] || echo $1 >"$2/first"; [ $1 = $(cat "$2/first") ] && exec echo 0.05 >"$KARASU_RUNTIME_FILE"; ` + endless
	o.searchScript("--job stopped --stoppable --min-runs 2 --max-runs 2 --nodes 4,6,8", firstIsFast, t.TempDir()).end(0)
	expect("stopped", "OK", "TIMEOUT")

	t.Log("a trial outlives a killed command, and the next command waits for it")
	dir := t.TempDir()
	killed := o.searchScript("--job killed --max-runs 1", gated, dir)
	killed.await("started\n", 1)
	_ = killed.Process.Kill()
	_ = killed.Wait()
	s = o.searchScript("--job killed --max-runs 1", gated, dir)
	s.await("which is still running", 1)

	t.Log("its result survives the daemon")
	o.kill()
	if err := os.Mkdir(filepath.Join(dir, "go"), 0o700); err != nil {
		t.Fatal(err)
	}
	s.end(3)
	o.start()
	o.searchScript("--job killed --max-runs 1", gated, dir).end(0)
	expect("killed", "OK")
}

// TestATrialThatOutlastsAnInterruptIsTimedLikeAnyOther guards the search's model, which sets a run aside if only the others state their runtimes.
func TestATrialThatOutlastsAnInterruptIsTimedLikeAnyOther(t *testing.T) {
	o := startLocal(t)
	const finishesAnyway = `trap 'echo 60 >"$KARASU_RUNTIME_FILE"; exit 0' TERM; echo started; for i in $(seq 2000); do sleep .05; done`
	s := o.searchScript("--job late --max-runs 1", finishesAnyway, "")
	s.await("started\n", 1)
	_ = s.Process.Signal(syscall.SIGTERM)
	s.end(128 + int(syscall.SIGTERM))
	var status struct {
		State struct {
			Steps []struct{ Run struct{ Timing string } }
		}
	}
	o.query(&status, "search", "status", "--job", "late")
	if steps := status.State.Steps; len(steps) != 1 || steps[0].Run.Timing != karasuv1.Timing_TIMING_STATED.String() {
		t.Errorf("the search has the steps %+v, want one with a stated runtime:\n%s", steps, s.seen)
	}
}
