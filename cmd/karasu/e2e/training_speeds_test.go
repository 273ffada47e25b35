package e2e

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// reportViT reports five past jobs with a global batch of 1,536 that scale almost linearly from 1
// to 12 nodes of four GPUs. For 100,000 steps, one node takes 27.8 hours and four take 7.2.
func (o *organisation) reportViT() {
	o.t.Helper()
	speeds := []struct {
		workers        int
		stepsPerSecond float64
	}{{1, 1}, {2, 1.97}, {4, 3.85}, {8, 7.4}, {12, 10.5}}
	var lines strings.Builder
	for day, s := range speeds {
		begin := time.Now().UTC().AddDate(0, 0, day-len(speeds))
		line := func(minute int, format string, args ...any) {
			at := begin.Add(time.Duration(minute) * time.Minute).Format(time.RFC3339)
			fmt.Fprintf(&lines, `{"job":"secret-%d","time":%q,%s}`+"\n", day, at, fmt.Sprintf(format, args...))
		}
		line(0, `"kind":"start","mode":"allreduce","global_batch":1536,"machine_type":"g5.12xlarge","current":{"workers":{"replicas":%d}},`+
			`"topic":{"infrastructure":"aws-ec2","framework":"pytorch","algorithm":"vit"}`, s.workers)
		for minute := 1; minute < 59; minute++ {
			line(minute, `"step":%d,"steps_per_second":%g,"workers":%d`, int(60*float64(minute)*s.stepsPerSecond), s.stepsPerSecond, s.workers)
		}
		line(59, `"kind":"finish"`)
	}
	if _, errs, code := o.runInput(lines.String(), "elastic", "report", "-"); code != 0 {
		o.t.Fatalf("report: exit %d: %s", code, errs)
	}
}

// plansViT checks the size that a job like those of reportViT gets for 8 hours, and its reason.
func (o *organisation) plansViT(globalBatch, nodes int, says ...string) {
	o.t.Helper()
	out, reason, code := o.run("elastic", "plan", "--infrastructure", "aws-ec2", "--framework", "pytorch", "--algorithm", "vit", "--mode", "allreduce",
		"--machine-type", "g5.12xlarge", "--global-batch", fmt.Sprint(globalBatch), "--steps", "100000", "--target", "8h", "--max-workers", "12", "--format", "sbatch")
	if want := fmt.Sprintf("--nodes=%d --gpus-per-node=4\n", nodes); code != 0 || out != want {
		o.t.Errorf("batch %d: exit %d, %q, want %q: %s", globalBatch, code, out, want, reason)
	}
	for _, text := range says {
		if !strings.Contains(reason, text) {
			o.t.Errorf("batch %d: the reason lacks %q: %s", globalBatch, text, reason)
		}
	}
}

func (o *organisation) hasRecord(key string) bool {
	return strings.Contains(o.must("records", "list", "--usable", "--json"), fmt.Sprintf("%q", key))
}

func TestANewTrainingJobStartsFromAPeersSpeeds(t *testing.T) {
	t.Parallel()
	const predictors = "[share]\nruntime_models = true\nstage_models = true\nthroughput = true\n"
	peer := newOrganisation(t, "peer", predictors)
	peer.start()
	peer.reportViT()
	peer.must("share", "publish")
	peer.plansViT(1536, 4, "based on 5 own jobs", "7h12m")
	peer.plansViT(1440, 4, "with a batch of 1536", "6h4")

	// The earlier opt-ins publish no speed.
	newcomer := newOrganisation(t, "newcomer", peer.bootstrap())
	newcomer.start()
	newcomer.eventually("the summary arrives", func() bool { return newcomer.hasRecord("throughput/knee-cap-gpu/1") })
	newcomer.plansViT(1536, 1, "cannot be checked")
	if peer.hasRecord("training-speeds") {
		t.Error("speeds were published without their opt-in")
	}
	preview := peer.must("share", "preview", "--training-speeds")
	for _, text := range []string{"set training_speeds = true", "allreduce  g5.12xlarge   1,536 global     48     4        4       3.86  +1.35"} {
		if !strings.Contains(preview, text) || strings.Contains(preview, "secret") {
			t.Errorf("the preview lacks %q, or names a job:\n%s", text, preview)
		}
	}

	restart := func(policy string) {
		peer.stop()
		peer.configure("peer", newcomer.bootstrap()+policy)
		peer.start()
	}
	restart(predictors + "training_speeds = true\n")
	newcomer.eventually("the speeds arrive", func() bool { return newcomer.hasRecord("training-speeds") })
	newcomer.plansViT(1536, 4, "meets the deadline, based on speeds of vit on g5.12xlarge that 1 other organisation measured", "7h12m")
	newcomer.plansViT(1440, 4, "1 other organisation measured with a batch of 1536")

	restart(predictors)
	newcomer.eventually("the speeds are withdrawn", func() bool { return !newcomer.hasRecord("training-speeds") })
	newcomer.plansViT(1536, 1, "cannot be checked")
}
