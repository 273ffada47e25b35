package runtable_test

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/store/ingest/runtable"
)

// accountedRun is a row of a generated dump of sacct. A run without GPUs has no model.
type accountedRun struct {
	job, spelling, model string
	gpus, cpus           int
}

// generateDump returns a dump of jobs on one to three models of GPU or on CPUs, and its runs by their seconds.
func generateDump(seed int) (string, map[float64]accountedRun) {
	rng := rand.New(rand.NewPCG(uint64(seed), 3))
	types := [][2]string{{"a100", "a100"}, {"tesla_v100", "v100"}, {"nvidia_l40s", "l40s"}, {"a100_3g.20gb", "other-a100-3g-20gb"}}
	var runs []accountedRun
	for _, job := range []string{"train", "tune", "embed"}[:1+rng.IntN(3)] {
		for _, at := range rng.Perm(len(types))[:1+rng.IntN(3)] {
			for _, gpus := range oneOf(rng, []int{1}, []int{2}, []int{1, 2}, []int{1, 4, 8}) {
				runs = append(runs, accountedRun{job, types[at][0], types[at][1], gpus, 8 * gpus})
			}
		}
	}
	if rng.IntN(3) == 0 {
		runs = append(runs, accountedRun{job: "prepare", cpus: 8}, accountedRun{job: "prepare", cpus: 16})
	}
	rng.Shuffle(len(runs), func(i, j int) { runs[i], runs[j] = runs[j], runs[i] })
	text, bySeconds := "JobID|JobName|Partition|State|Start|Elapsed|NNodes|NCPUS|AllocTRES\n", map[float64]accountedRun{}
	for i, r := range runs {
		minutes, nodes, gres := 1600/r.cpus+i, max((r.gpus+3)/4, 1), ""
		for bySeconds[float64(60*minutes)].job != "" {
			minutes++
		}
		if r.gpus > 0 {
			gres = fmt.Sprintf("gres/gpu:%s=%d,gres/gpu=%[2]d,", r.spelling, r.gpus)
		}
		bySeconds[float64(60*minutes)] = r
		text += fmt.Sprintf("%d|%s|accel|COMPLETED|2026-03-%02dT10:00:00|%02d:%02d:00|%d|%d|cpu=%[7]d,%snode=%[6]d\n",
			i+1, r.job, i%28+1, minutes/60, minutes%60, nodes, r.cpus, gres)
	}
	return text, bySeconds
}

// TestADumpNeverMergesModelsOfGPUSilently reads dumps on stand-ins, which keep the models and their numbers apart, and on a machine
// type that cannot.
func TestADumpNeverMergesModelsOfGPUSilently(t *testing.T) {
	for seed := *firstTableSeed; seed < *firstTableSeed+*generatedTables; seed++ {
		dump, truth := generateDump(seed)
		hasSeveralModels := func(job string) bool {
			var models []string
			for _, r := range truth {
				if r.job == job {
					models = append(models, r.model)
				}
			}
			return len(slices.Compact(models)) > 1
		}
		// Nodes are enough for a job whose runs all have the same GPUs on each.
		needsGPUs := func(r accountedRun) bool {
			for _, other := range truth {
				if other.job == r.job && (other.model != r.model || min(other.gpus, 4) != min(r.gpus, 4)) {
					return true
				}
			}
			return false
		}
		onStandIns := readGPUs(t, dump, runtable.Options{Defaults: map[string]string{}})
		if onStandIns.err != nil || len(onStandIns.runs) != len(truth) {
			t.Fatalf("seed %d: got %d runs and the error %v:\n%s", seed, len(onStandIns.runs), onStandIns.err, dump)
		}
		for _, run := range onStandIns.runs {
			r := truth[run.RuntimeSeconds]
			isOnItsModel := run.Workload.Job == r.job && run.Configuration == model.Configuration{MachineType: r.model, ScaleOut: r.gpus}
			if needsGPUs(r) && !isOnItsModel {
				t.Fatalf("seed %d: %+v is stored as %s on %s:\n%s", seed, r, run.Workload.Job, run.Configuration, dump)
			}
		}
		labelled := inLab("machine_type", "a100")
		delete(labelled.Defaults, "job")
		onOneType := readGPUs(t, dump, labelled)
		if onOneType.err != nil {
			t.Fatalf("seed %d: %v:\n%s", seed, onOneType.err, dump)
		}
		// The command that confirms a dump may name its cores, for the sake of a job without GPUs.
		labelled.Reading = runtable.Reading{Size: "NCPUS", SizeUnit: "cores"}
		for _, run := range readGPUs(t, dump, labelled).runs {
			if r := truth[run.RuntimeSeconds]; r.gpus > 0 && run.Configuration != (model.Configuration{MachineType: "a100-8cpu-1gpu", ScaleOut: r.gpus}) {
				t.Fatalf("seed %d: beside cores, %+v is stored on %s:\n%s", seed, r, run.Configuration, dump)
			}
		}
		for _, run := range onOneType.runs {
			r := truth[run.RuntimeSeconds]
			if hasSeveralModels(r.job) && !onOneType.held[run.Workload.Job] {
				t.Fatalf("seed %d: the job %s is not held:\n%s", seed, run.Workload.Job, dump)
			}
			if want := strings.TrimPrefix(r.model, "other-"); run.GPUModel != want {
				t.Fatalf("seed %d: a run on %q has the model %q:\n%s", seed, want, run.GPUModel, dump)
			}
		}
	}
}

// TestARunThatCountsGPUsKeepsItsOtherSize compares each run on a stand-in with the reading of its dump that ignores the GPUs.
func TestARunThatCountsGPUsKeepsItsOtherSize(t *testing.T) {
	for seed := *firstTableSeed; seed < *firstTableSeed+*generatedTables; seed++ {
		dump, _ := generateDump(seed)
		uncounted := map[float64]model.Configuration{}
		for _, run := range readGPUs(t, dump, runtable.Options{Defaults: map[string]string{}, Ignore: []string{"AllocTRES"}}).runs {
			uncounted[run.RuntimeSeconds] = run.Configuration
		}
		for _, run := range readGPUs(t, dump, runtable.Options{Defaults: map[string]string{}}).runs {
			if got, want := cmp.Or(run.SizeWithoutGPUs, run.Configuration), uncounted[run.RuntimeSeconds]; got != want {
				t.Fatalf("seed %d: without GPUs, the run on %s has the size %s, want %s:\n%s", seed, run.Configuration, got, want, dump)
			}
		}
	}
}

// TestARunWithoutGPUsIsNeverGivenThoseOfItsNode adds a run that asked for no GPU to a job that ran on some of a node's.
func TestARunWithoutGPUsIsNeverGivenThoseOfItsNode(t *testing.T) {
	checked := 0
	for seed := *firstTableSeed; seed < *firstTableSeed+*generatedTables; seed++ {
		dump, truth := generateDump(seed)
		if !slices.ContainsFunc(slices.Collect(maps.Values(truth)), func(r accountedRun) bool { return r.job == "train" && r.gpus < 4 }) {
			continue
		}
		rng := rand.New(rand.NewPCG(uint64(seed), 4))
		const seconds = 11
		cpus := oneOf(rng, 1, 8, 64)
		dump += fmt.Sprintf("99|train|accel|%s|2026-04-01T10:00:00|00:00:%d|1|%d|cpu=%[3]d,node=1\n", oneOf(rng, "FAILED", "COMPLETED"), seconds, cpus)
		labelled := inLab("machine_type", "a100")
		delete(labelled.Defaults, "job")
		for _, run := range readGPUs(t, dump, labelled).runs {
			if run.RuntimeSeconds != seconds {
				continue
			}
			if checked++; run.Configuration != (model.Configuration{MachineType: "a100-1cpu", ScaleOut: cpus}) {
				t.Fatalf("seed %d: the run on %d CPUs is stored on %s:\n%s", seed, cpus, run.Configuration, dump)
			}
		}
	}
	if checked == 0 {
		t.Error("no run was checked")
	}
}

// TestCountingGPUsRenamesNoJob has a slow run in another partition, which passes for a series once the GPUs explain all other runs.
func TestCountingGPUsRenamesNoJob(t *testing.T) {
	dump := "JobName|Partition|State|Elapsed|NNodes|NCPUS|AllocTRES\n"
	for round := range 2 {
		for _, size := range []int{1, 2, 4} {
			row := func(job string, minutes, nodes, cpus, gpus int) {
				dump += fmt.Sprintf("%s|accel|COMPLETED|%02d:%02d:%d0|%d|%d|cpu=%[6]d,gres/gpu:a100=%d,node=%[5]d\n", job, minutes/60, minutes%60, round+size, nodes, cpus, gpus)
			}
			row("parts", 10+108/size, 1, 16*size, size)
			row("nodes", 10+124/size, size, 64*size, 4*size)
			row("steady", 50, 1, 8, 1)
		}
	}
	dump += "steady|plain|COMPLETED|02:30:00|1|128|cpu=128,node=1\n"
	g := readGPUs(t, dump, runtable.Options{Defaults: map[string]string{}})
	if g.err != nil || len(g.runs) != 19 || len(g.account.Series) > 0 {
		t.Errorf("got %d runs, the series %v and the error %v; want 19 runs and no series", len(g.runs), g.account.Series, g.err)
	}
}
