package cli

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
	"github.com/karasu-project/karasu/store/wire"
)

// levelledDaemon has a given API level, and tunes every job to two nodes.
type levelledDaemon struct {
	karasuv1connect.UnimplementedKarasuServiceHandler
	karasuv1connect.UnimplementedTuneServiceHandler
	level atomic.Uint32

	mu      sync.Mutex
	methods []string
}

var twoNodes = &karasuv1.Configuration{MachineType: "m5.xlarge", ScaleOut: 2}

// serveAtLevel returns the daemon, and the environment of its commands.
func serveAtLevel(t *testing.T, level uint32) (*levelledDaemon, func(string) string) {
	t.Helper()
	d, mux := new(levelledDaemon), http.NewServeMux()
	d.level.Store(level)
	mux.Handle(karasuv1connect.NewKarasuServiceHandler(d))
	mux.Handle(karasuv1connect.NewTuneServiceHandler(d))
	return d, serve(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		d.mu.Lock()
		d.methods = append(d.methods, path.Base(r.URL.Path))
		d.mu.Unlock()
		mux.ServeHTTP(w, r)
	}))
}

// takeMethods returns those that were called since the last time.
func (d *levelledDaemon) takeMethods() (methods []string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	methods, d.methods = d.methods, nil
	return methods
}

func (d *levelledDaemon) Status(context.Context, *connect.Request[karasuv1.StatusRequest]) (*connect.Response[karasuv1.StatusResponse], error) {
	return connect.NewResponse(&karasuv1.StatusResponse{Version: "v0.15.0", Organisation: "acme", ApiLevel: d.level.Load()}), nil
}

func (*levelledDaemon) Diagnose(context.Context, *connect.Request[karasuv1.DiagnoseRequest]) (*connect.Response[karasuv1.DiagnoseResponse], error) {
	return connect.NewResponse(&karasuv1.DiagnoseResponse{Checks: []*karasuv1.Check{{Name: "peers", Finding: "all are connected"}}}), nil
}

func (*levelledDaemon) Backup(_ context.Context, _ *connect.Request[karasuv1.BackupRequest], stream *connect.ServerStream[karasuv1.BackupResponse]) error {
	archive := []byte("an archive")
	if err := stream.Send(&karasuv1.BackupResponse{Chunk: archive}); err != nil {
		return err
	}
	sum := sha256.Sum256(archive)
	return stream.Send(&karasuv1.BackupResponse{Sha256: hex.EncodeToString(sum[:])})
}

func (*levelledDaemon) BeginRun(_ context.Context, r *connect.Request[karasuv1.BeginRunRequest]) (*connect.Response[karasuv1.BeginRunResponse], error) {
	return connect.NewResponse(&karasuv1.BeginRunResponse{Configuration: twoNodes, LastGood: twoNodes, Baseline: r.Msg.GetBaseline(), State: "settled"}), nil
}

func (*levelledDaemon) FinishRun(_ context.Context, r *connect.Request[karasuv1.FinishRunRequest]) (*connect.Response[karasuv1.FinishRunResponse], error) {
	return connect.NewResponse(&karasuv1.FinishRunResponse{Tuning: &karasuv1.TuningStatus{Baseline: r.Msg.GetRun().GetBaseline(), LastGood: twoNodes}}), nil
}

func TestCommandsRefuseADaemonWithoutALevel(t *testing.T) {
	d, env := serveAtLevel(t, 0)
	for _, command := range []string{
		"recommend --job j", "runs list", "tune pause --job j", "search run --job j --restart -- true {nodes}", "share preview",
		"peers reset", // without a daemon, this would edit the home's files
	} {
		out, errs, code := karasu(env, strings.Fields(command)...)
		if code != cmdutil.ExitUnreachable || out != "" || !strings.Contains(errs, "v0.15.0, is too old") || strings.Count(errs, "\n") != 1 {
			t.Errorf("%s exits with %d, and prints %q and %q", command, code, out, errs)
		}
		if methods := slices.Compact(d.takeMethods()); !slices.Equal(methods, []string{"Status"}) {
			t.Errorf("%s has called %q", command, methods)
		}
	}
}

func TestTheCommandsOfAnUpgradeWorkWithoutALevel(t *testing.T) {
	_, env := serveAtLevel(t, 0)
	if out, errs, code := karasu(env, "status"); code != 0 || !strings.Contains(out, "acme") || !strings.Contains(errs, "is too old") {
		t.Errorf("status exits with %d, and prints %q and %q", code, out, errs)
	}
	if out, errs, code := karasu(env, "backup", "-"); code != 0 || out != "an archive" {
		t.Errorf("backup exits with %d, and prints %q and %q", code, out, errs)
	}
	// Its checks of the home fail, because that has only a socket.
	if out, _, _ := karasu(env, "doctor"); !strings.Contains(out, "all are connected") || !strings.Contains(out, "is too old") {
		t.Errorf("doctor prints %q", out)
	}
}

func TestRunTakesADaemonWithoutALevelForAnOutage(t *testing.T) {
	d, env := serveAtLevel(t, 0)
	for _, night := range []struct {
		level          uint32
		state, methods string
	}{
		{wire.APILevel, "(settled)", "Status BeginRun FinishRun"},
		{0, "(offline): the daemon's release, v0.15.0, is too old", "Status Status"},
		{wire.APILevel + 1, "(settled)", "Status FinishRun BeginRun FinishRun"}, // the report has waited
	} {
		d.level.Store(night.level)
		// A limit for a loaded machine also covers the report that has waited.
		out, errs, code := karasu(env, "run", "--job", "j", "--baseline", "8xm5.xlarge", "--daemon-timeout", "1m", "--", "echo", "{nodes}")
		if code != 0 || out != "2\n" || !strings.Contains(errs, night.state) {
			t.Errorf("at level %d, the job exits with %d, and prints %q and %q", night.level, code, out, errs)
		}
		if methods := strings.Join(d.takeMethods(), " "); methods != night.methods {
			t.Errorf("at level %d, the daemon got %s, want %s", night.level, methods, night.methods)
		}
	}
}

func TestAFailedMigrationOfTheSpoolCostsNoRun(t *testing.T) {
	d, env := serveAtLevel(t, wire.APILevel)
	job := []string{"run", "--job", "j", "--baseline", "8xm5.xlarge", "--", "echo", "{nodes}"}
	karasu(env, job...) // it leaves a last good size, in a spool without a stamp
	journal := filepath.Join(env("KARASU_HOME"), "spool", "local", "searches", "0")
	if err := os.MkdirAll(journal, 0o700); err != nil {
		t.Fatal(err)
	}
	write(t, filepath.Join(journal, "logbook"), "damaged")
	d.level.Store(0)
	if out, errs, code := karasu(env, job...); code != 0 || out != "2\n" || !strings.Contains(errs, "logbook cannot be read") {
		t.Errorf("the job exits with %d, and prints %q and %q", code, out, errs)
	}
}
