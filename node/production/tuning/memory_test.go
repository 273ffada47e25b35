package tuning

import (
	"cmp"
	"crypto/rand"
	mathrand "math/rand/v2"
	"strconv"
	"strings"
	"testing"
	"time"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

const gib = 1 << 30

// heapJob is a simulated job whose client applies memory. It needs a heap of some GiB.
type heapJob struct {
	*simulated
	needs float64
	// ignores is true of a program that sets its own memory.
	ignores bool
	offHeap bool
}

func newHeapJob(t *testing.T, needs float64) *heapJob {
	h := &heapJob{simulated: newSimulated(t, 1, 12, 0, steady), needs: needs}
	h.request.CanSetMemory = true
	return h
}

func (h *heapJob) next() (*karasuv1.BeginRunResponse, *karasuv1.TunedRun) {
	r := proto.CloneOf(h.request)
	r.RunId, h.now = rand.Text(), h.now.Add(24*time.Hour)
	a := must(h.BeginRun(h.t.Context(), connect.NewRequest(r))).Msg
	report := &karasuv1.FinishRunRequest{Run: r, Configuration: a.GetConfiguration(), Result: succeeded}
	x := h.execution(report, a.GetConfiguration().GetScaleOut(), 3)
	m := &x.Cluster.ExecutorMemory
	if h.offHeap {
		m.HeapBytes, m.OffHeapBytes = 12*gib, 2*gib
	}
	for key, pool := range map[string]*float64{"spark.executor.memory": &m.HeapBytes, "spark.executor.memoryOverhead": &m.OverheadBytes, "spark.memory.offHeap.size": &m.OffHeapBytes} {
		if value := a.GetMemory()[key]; value != "" && !h.ignores {
			if *pool = must(strconv.ParseFloat(value[:len(value)-1], 64)) * gib; strings.HasSuffix(value, "m") {
				*pool /= 1024
			}
		}
	}
	x.Cluster.ExecutorMemoryBytes, x.PeakMemory.HeapBytes = m.TotalBytes(), min(h.needs*gib, m.HeapBytes)
	switch {
	case h.offHeap && m.OffHeapBytes < h.needs*gib:
		x.Outcome, x.OOM.OffHeap, report.Result = model.Failed, 1, failed
	case !h.offHeap && m.HeapBytes < h.needs*gib:
		x.Outcome, x.OOM.Heap, report.Result = model.Failed, 1, failed
	}
	report.RuntimeSeconds = x.RuntimeSeconds()
	report.Execution, _ = wire.FromExecution(x)
	return a, h.finish(report).GetRun()
}

// heaps runs the job and returns the heaps that it was given, with - for its own.
func (h *heapJob) heaps(runs int) (out []string) {
	for range runs {
		a, _ := h.next()
		out = append(out, cmp.Or(a.GetMemory()["spark.executor.memory"], "-"))
	}
	return out
}

func TestMemoryFollowsMeasuredPeaks(t *testing.T) {
	h := newHeapJob(t, 3)
	tried := map[model.Configuration]bool{{MachineType: "exec-4c-16g", ScaleOut: 12}: true}
	for range 30 {
		a, _ := h.next()
		c, single := must(wire.ToConfiguration(a.GetConfiguration())), false
		for from := range tried {
			single = single || from.MachineType == c.MachineType || from.ScaleOut == c.ScaleOut
		}
		if tried[c] = true; !single {
			t.Errorf("%s changes both size and memory", c)
		}
	}
	s := h.get()
	if !tried[model.Configuration{MachineType: "exec-4c-6g", ScaleOut: 12}] || s.GetBaseline().GetMachineType() != "exec-4c-16g" || s.GetSavings().GetFailures() > 0 || s.GetExpectedSaving() < 0.1 {
		t.Fatalf("want a heap of 4 GiB:\n%s", table(s))
	}
	h.needs = 8
	if got := strings.Join(h.heaps(20), ""); strings.Count(got, "g") != 1 || h.get().GetSavings().GetFailures() != 1 {
		t.Errorf("after the job outgrew its heap: %s\n%s", got, table(h.get()))
	}
}

func TestMemoryIsLeftAlone(t *testing.T) {
	for name, prepare := range map[string]func(*heapJob){
		"an old client": func(h *heapJob) { h.request.CanSetMemory = false },
		"switched off":  func(h *heapJob) { h.request.TuneMemory = new(false) },
		"no peaks":      func(h *heapJob) { h.needs = 0 },
		"a full heap":   func(h *heapJob) { h.needs = 11 },
		"tuned by the last release": func(h *heapJob) {
			h.next()
			state := must(h.db.GetTuning(t.Context(), "orders"))
			state.Settings.TuneMemory = nil
			must(0, h.db.PutTuning(t.Context(), state, nil, nil))
		},
	} {
		h := newHeapJob(t, 3)
		if prepare(h); strings.Trim(strings.Join(h.heaps(14), ""), "-") != "" {
			t.Errorf("%s:\n%s", name, table(h.get()))
		}
	}
	h := newHeapJob(t, 3)
	if h.ignores = true; strings.Trim(strings.Join(h.heaps(20), ""), "-") != "7g" {
		t.Errorf("want one attempt at a program that sets its own memory:\n%s", table(h.get()))
	}
}

func TestRunningOutRaisesTheRightPool(t *testing.T) {
	for name, c := range map[string]struct {
		needs, bound float64
		want         string
	}{
		"for good":         {20, 0, "- 28g 28g 28g 28g 28g"},
		"within the bound": {20, 24, "- 21g 21g 21g 21g 21g"},
		"no room":          {20, 16, "- - - - - -"},
		"never enough":     {99, 0, "- 28g - - - - - - - -"},
	} {
		h := newHeapJob(t, 12)
		h.next()
		h.change(&karasuv1.UpdateTuningRequest{Bounds: &karasuv1.TuningBounds{MinNodes: 12, MaxNodes: 12, MaxMemoryBytes: c.bound * gib}})
		h.needs = c.needs
		if got := strings.Join(h.heaps(len(strings.Fields(c.want))), " "); got != c.want || h.get().GetHarmedRuns() > 3 {
			t.Errorf("%s: got %s, want %s\n%s", name, got, c.want, table(h.get()))
		}
	}
	h := newHeapJob(t, 3)
	h.offHeap = true
	h.next()
	if a, run := h.next(); a.GetMemory()["spark.memory.offHeap.size"] != "4g" || a.GetMemory()["spark.executor.memory"] != "12g" || run.GetResult() != succeeded {
		t.Errorf("off-heap: %v, %v", a, run)
	}
}

func TestAPinHasTheJobsOwnMemory(t *testing.T) {
	h := newHeapJob(t, 3)
	if h.heaps(12); h.get().GetLastGood().GetMachineType() == "exec-4c-16g" {
		t.Fatal(table(h.get()))
	}
	h.change(&karasuv1.UpdateTuningRequest{Pin: &karasuv1.Configuration{ScaleOut: 20}})
	if a, _ := h.next(); a.GetConfiguration().GetMachineType() != "exec-4c-16g" || a.GetConfiguration().GetScaleOut() != 20 || len(a.GetMemory()) > 0 {
		t.Errorf("got %v", a)
	}
}

func TestHarmIsBoundedWhileMemoryNeedsChange(t *testing.T) {
	lost := 0
	for seed := range uint64(4) {
		h, random, record := newHeapJob(t, 3), mathrand.New(mathrand.NewPCG(seed, 4)), ""
		for range 70 {
			if random.IntN(6) == 0 {
				h.needs = []float64{2, 3, 6, 20, 40}[random.IntN(5)]
			}
			if _, run := h.next(); !run.GetOnBaseline() && run.GetResult() != succeeded {
				record, lost = record+"x", lost+1
			} else {
				record += "."
			}
			if strings.Count(record[max(0, len(record)-60):], "x") > 3 {
				t.Fatalf("%s\n%s", record, table(h.get()))
			}
		}
	}
	if lost < 4 {
		t.Errorf("only %d runs were lost", lost)
	}
}

func TestOnlyHeavyDaysKeepTheExtraMemory(t *testing.T) {
	h, failures := newHeapJob(t, 12), 0
	h.gib, h.request.TargetSeconds = sundays, 20000
	h.next()
	h.change(&karasuv1.UpdateTuningRequest{Bounds: &karasuv1.TuningBounds{MinNodes: 12, MaxNodes: 12}})
	for day := range 35 {
		sunday := h.now.Add(24*time.Hour).Weekday() == time.Sunday
		if h.needs = 12; sunday {
			h.needs = 20
		}
		a, run := h.next()
		if run.GetResult() != succeeded { // the scheduler retries
			failures, h.now = failures+1, h.now.Add(-23*time.Hour)
			h.next()
			h.now = h.now.Add(-time.Hour)
		}
		if day > 14 && sunday != (len(a.GetMemory()) > 0) {
			t.Fatalf("day %d: %v\n%s", day, a, table(h.get()))
		}
	}
	if failures != 2 { // a peak is known once it has repeated
		t.Errorf("%d failures:\n%s", failures, table(h.get()))
	}
}

func TestTuningNamesTheMemoryBoundThatStopsIt(t *testing.T) {
	h := newHeapJob(t, 12)
	h.next()
	h.change(&karasuv1.UpdateTuningRequest{Bounds: &karasuv1.TuningBounds{MinNodes: 12, MaxNodes: 12}})
	h.needs = 40
	h.heaps(3)
	if a, _ := h.next(); !strings.Contains(a.GetReason(), "32 GiB") || !strings.Contains(a.GetReason(), "--max-memory") {
		t.Errorf("the reason names no bound: %s", a.GetReason())
	}
	h.change(&karasuv1.UpdateTuningRequest{Bounds: &karasuv1.TuningBounds{MinNodes: 12, MaxNodes: 12, MaxMemoryBytes: 64 * gib}})
	if got := strings.Join(h.heaps(2), " "); got != "56g 56g" {
		t.Errorf("within the raised bound: %s\n%s", got, table(h.get()))
	}
}
