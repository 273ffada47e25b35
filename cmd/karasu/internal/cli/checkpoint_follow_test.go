package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/cmd/karasu/internal/clitest"
	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/checkpoint"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
	"github.com/karasu-project/karasu/store/ingest/spark/sparktest"
	"github.com/karasu-project/karasu/store/private"
)

// deciding is a daemon that only follows.
type deciding struct {
	bareDaemon
	advisor *checkpoint.Advisor
	asked   atomic.Int64
}

func (d *deciding) FollowCheckpoint(ctx context.Context, req *connect.Request[karasuv1.FollowCheckpointRequest]) (*connect.Response[karasuv1.FollowCheckpointResponse], error) {
	d.asked.Add(1)
	res, err := d.advisor.Follow(ctx, req.Msg)
	if err != nil {
		return nil, err
	}
	return connect.NewResponse(res), nil
}

// threeStages are the events of an application of three stages in a row that takes 300 s.
func threeStages(app string, day int) []string { return logLines(app, day, 50e9, 1e9, 0) }

// logLines are the events of an application of stages in a row that write so many bytes in
// 100 s each, a step each: its start and first stage, then the end of each stage.
func logLines(app string, day int, written ...int64) []string {
	start := time.Date(2026, 3, day, 0, 0, 0, 0, time.UTC).UnixMilli()
	info := func(id int) string {
		parents := ""
		if id > 0 {
			parents = fmt.Sprint(id - 1)
		}
		return fmt.Sprintf(`"Stage ID":%d,"Stage Attempt ID":0,"Stage Name":"map at Job.scala:%d","Number of Tasks":1,"RDD Info":[],"Parent IDs":[%s],"Details":"","Submission Time":%d`, id, id, parents, start+int64(id)*100_000)
	}
	submitted := func(id int) string {
		return fmt.Sprintf(`{"Event":"SparkListenerStageSubmitted","Stage Info":{%s},"Properties":{}}`+"\n", info(id))
	}
	steps := []string{fmt.Sprintf(`{"Event":"SparkListenerLogStart","Spark Version":"3.5.3"}
{"Event":"SparkListenerApplicationStart","App Name":"nightly","App ID":"%s","Timestamp":%d,"User":"etl"}
`, app, start) + submitted(0)}
	for id, bytes := range written {
		end := start + int64(id+1)*100_000
		step := fmt.Sprintf(`{"Event":"SparkListenerTaskEnd","Stage ID":%d,"Stage Attempt ID":0,"Task Type":"ShuffleMapTask","Task End Reason":{"Reason":"Success"},"Task Info":{"Task ID":%d,"Index":0,"Attempt":0,"Launch Time":%d,"Executor ID":"1","Host":"h","Finish Time":%d,"Failed":false,"Killed":false},"Task Metrics":{"Executor Run Time":100000,"Shuffle Write Metrics":{"Shuffle Bytes Written":%d}}}
{"Event":"SparkListenerStageCompleted","Stage Info":{%s,"Completion Time":%d}}
`, id, id, end-100_000, end, bytes, info(id), end)
		if id+1 < len(written) {
			step += submitted(id + 1)
		} else {
			step += fmt.Sprintf(`{"Event":"SparkListenerApplicationEnd","Timestamp":%d}`+"\n", end)
		}
		steps = append(steps, step)
	}
	return steps
}

// decidingDaemon knows one earlier run.
func decidingDaemon(t *testing.T, steps ...string) (env func(string) string, d *deciding) {
	t.Helper()
	earlier, err := sparktest.Read(t, "earlier", []byte(strings.Join(steps, "")))
	if err != nil {
		t.Fatal(err)
	}
	db, err := private.Open(t.TempDir(), private.Options{})
	if err != nil {
		t.Fatal(err)
	}
	a := checkpoint.New(checkpoint.Options{Executions: db})
	t.Cleanup(func() {
		a.Close()
		if err := db.Close(); err != nil {
			t.Error(err)
		}
	})
	if _, err := db.PutExecution(t.Context(), *earlier, private.Hints{}, func(model.Execution, private.Hints) *model.Run { return nil }); err != nil {
		t.Fatal(err)
	}
	d = &deciding{advisor: a}
	mux := http.NewServeMux()
	mux.Handle(karasuv1connect.NewKarasuServiceHandler(d))
	return serve(t, mux), d
}

// TestFollowAGrowingLog appends to a log, with a cut last line each time, and renames it at
// the end as Spark does; a rolling log grows in its parts.
func TestFollowAGrowingLog(t *testing.T) {
	env, _ := decidingDaemon(t, threeStages("app-1", 1)...)
	for _, rolling := range []bool{false, true} {
		t.Run(fmt.Sprintf("rolling=%t", rolling), func(t *testing.T) {
			dir := t.TempDir()
			log := filepath.Join(dir, "app-2.inprogress")
			part := func(int) string { return log }
			if rolling {
				log = filepath.Join(dir, "eventlog_v2_app-2")
				if err := os.Mkdir(log, 0o700); err != nil {
					t.Fatal(err)
				}
				write(t, filepath.Join(log, "appstatus_app-2.inprogress"), "")
				part = func(step int) string { return filepath.Join(log, fmt.Sprintf("events_%d_app-2", 1+step/2)) }
			}
			steps := threeStages("app-2", 2)
			whole := map[string]string{}
			grow := func(step int) {
				name := part(step)
				whole[name] += steps[step]
				text := whole[name]
				if step+1 < len(steps) && part(step+1) == name {
					text += steps[step+1][:40] // a line that is not whole yet
				}
				write(t, name, text)
			}
			grow(0)
			var out clitest.Growing
			done := make(chan int)
			go func() {
				var stderr bytes.Buffer
				code := run(t.Context(), []string{"checkpoint", "follow", log, "--interval", "10ms"}, strings.NewReader(""), &out, &stderr, env)
				if stderr.Len() > 0 {
					t.Errorf("standard error: %s", stderr.String())
				}
				done <- code
			}()
			out.Await(t, "0/3 stages  plan: persist stage 1 (1.0 GB) at the end of stages 0, 1;")
			grow(1)
			out.Await(t, "1/3 stages  plan: persist stage 1")
			grow(2)
			out.Await(t, "2/3 stages  PERSIST NOW stage 1 (1.0 GB)")
			grow(3)
			if !rolling {
				if err := os.Rename(log, strings.TrimSuffix(log, ".inprogress")); err != nil {
					t.Fatal(err)
				}
			}
			if code := <-done; code != cmdutil.ExitOK || !strings.Contains(out.String(), "The application has ended: 5 decisions, 1 cut to persist.") {
				t.Errorf("exit code %d:\n%s", code, out.String())
			}
		})
	}
}

// TestFollowIsInterrupted: what was decided stays, and it is no error.
func TestFollowIsInterrupted(t *testing.T) {
	env, _ := decidingDaemon(t, threeStages("app-1", 1)...)
	log := filepath.Join(t.TempDir(), "app-3.inprogress")
	write(t, log, threeStages("app-3", 3)[0])
	ctx, cancel := context.WithCancel(t.Context())
	var out, stderr clitest.Growing
	done := make(chan int)
	go func() {
		done <- run(ctx, []string{"checkpoint", "follow", log, "--interval", "10ms", "--json"}, strings.NewReader(""), &out, &stderr, env)
	}()
	out.Await(t, "\n")
	cancel()
	if code := <-done; code != cmdutil.ExitOK || stderr.String() != "" {
		t.Errorf("exit code %d, %q", code, stderr.String())
	}
	var decision struct {
		Stages int  `json:"stages"`
		Commit bool `json:"commit"`
	}
	if err := json.Unmarshal([]byte(out.String()), &decision); err != nil || decision.Stages != 3 || decision.Commit {
		t.Errorf("%v: %s", err, out.String())
	}
}

// TestFollowALogThatWasCut says why nothing comes.
func TestFollowALogThatWasCut(t *testing.T) {
	env, _ := decidingDaemon(t, threeStages("app-1", 1)...)
	log := filepath.Join(t.TempDir(), "app-4")
	write(t, log, threeStages("app-4", 4)[0])
	ctx, cancel := context.WithCancel(t.Context())
	var out, stderr clitest.Growing
	done := make(chan int)
	go func() {
		done <- run(ctx, []string{"checkpoint", "follow", log, "--interval", "10ms"}, strings.NewReader(""), &out, &stderr, env)
	}()
	out.Await(t, "0/3 stages")
	cancel()
	if code := <-done; code != cmdutil.ExitOK || strings.Count(stderr.String(), "the end event is missing: the log may be truncated; waiting for more") != 1 {
		t.Errorf("exit code %d, %q", code, stderr.String())
	}
}

// TestReplayIsBounded: a log of many stages that has ended is not decided on at every end,
// yet as soon as what was planned has ended, and no more once all cuts are committed to.
func TestReplayIsBounded(t *testing.T) {
	const stages, cut = 500, 252 // between two looks
	written := make([]int64, stages)
	for i := range written {
		written[i] = 2e12 // more than may be written
	}
	written[cut], written[stages-1] = 1e9, 0
	env, d := decidingDaemon(t, logLines("app-1", 1, written...)...)
	log := filepath.Join(t.TempDir(), "app-2")
	write(t, log, strings.Join(logLines("app-2", 2, written...), ""))
	var out, stderr bytes.Buffer
	code := run(t.Context(), []string{"checkpoint", "follow", log}, strings.NewReader(""), &out, &stderr, env)
	if code != cmdutil.ExitOK || !strings.Contains(out.String(), fmt.Sprintf("%d/%d stages  PERSIST NOW stage %d (1.0 GB)", cut+1, stages, cut)) {
		t.Errorf("exit code %d, %s\n%s", code, stderr.String(), out.String())
	}
	if !strings.Contains(stderr.String(), "at every 8th stage completion and when planned stages completed") {
		t.Errorf("standard error: %s", stderr.String())
	}
	if n := d.asked.Load(); n > cut/8+4 {
		t.Errorf("asked %d times", n)
	}
}

// TestReplayAgreesWithTheLiveCommand follows jobs without history, whose logs show no stage before its
// submission. However many events a poll finds, the decisions are those of the replay.
func TestReplayAgreesWithTheLiveCommand(t *testing.T) {
	env, _ := decidingDaemon(t, strings.ReplaceAll(strings.Join(threeStages("app-1", 1), ""), "nightly", "other"))
	follow := func(log string, out io.Writer) int {
		args := []string{"checkpoint", "follow", log, "--expect", "600s", "--interval", "10ms", "--json"}
		return run(t.Context(), args, strings.NewReader(""), out, io.Discard, env)
	}
	for seed := range uint64(3) {
		random := rand.New(rand.NewPCG(seed, 1))
		written := []int64{200e9, 100e9, 1e9 * (1 + random.Int64N(9)), 1e9 * (1 + random.Int64N(9)), 1e9, 0}
		steps := logLines("app-2", 2, written...)
		log := filepath.Join(t.TempDir(), "app-2.inprogress")
		write(t, log, steps[0])
		var live clitest.Growing
		done := make(chan int)
		go func() { done <- follow(log, &live) }()
		live.Await(t, "\n")
		finished := 1 + random.IntN(3)
		appendTo(t, log, steps[1:finished+1])
		live.Await(t, fmt.Sprintf(`"finished":%d`, finished))
		appendTo(t, log, steps[finished+1:])
		var replay bytes.Buffer
		if liveCode, replayCode := <-done, follow(log, &replay); liveCode != cmdutil.ExitOK || replayCode != cmdutil.ExitOK {
			t.Fatalf("seed %d: exit codes %d and %d", seed, liveCode, replayCode)
		}
		_, afterFirstEnd, _ := strings.Cut(live.String(), "\n")
		if afterFirstEnd != replay.String() || !strings.Contains(replay.String(), `"commit":true`) {
			t.Errorf("seed %d: want the same cut; live:\n%s\nreplay:\n%s", seed, live.String(), replay.String())
		}
	}
}

func appendTo(t *testing.T, log string, steps []string) {
	t.Helper()
	f, err := os.OpenFile(log, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		t.Fatal(err)
	}
	_, err = f.WriteString(strings.Join(steps, ""))
	if err := errors.Join(err, f.Close()); err != nil {
		t.Fatal(err)
	}
}
