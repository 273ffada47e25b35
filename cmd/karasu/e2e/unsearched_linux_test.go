package e2e

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
)

// addUnsearchedUsers needs [billedPartitions]. It compares the stored sizes with real allocations, including CPUs that the script has not asked for.
func (c *slurmCluster) addUnsearchedUsers() {
	for name, job := range map[string]struct{ request, size string }{
		"no-nodes": {"-n4", "4xbatch-1cpu"},
		"one-task": {"-N1 -n1 -c2", "1xbatch-2cpu"},
		"one-gpu":  {"-p gpu --gres=gpu:1 -c2", "1xgpu-2cpu-1gpu"},
		"added":    {"-p capped -N1 -n1 --mem=1G", "1xcapped-4cpu"},
		"all-node": {"-n1 --exclusive", "1xbatch"},
	} {
		c.user("unsearched-"+name, func(t *testing.T, u *slurmUser) {
			u.script("#SBATCH "+job.request, "sleep 2")
			for range 2 {
				u.begin("run --job md -- sbatch --wait md.sh").ends(0, "run succeeded")
			}
			u.begin("recommend --job md").ends(0, job.size)
			if sizes := u.storedSizes(); !slices.Equal(sizes, []string{job.size, job.size}) {
				t.Errorf("the runs have the sizes %q, want %s", sizes, job.size)
			}
		})
	}
}

// anHour is the body of a script that takes that long.
const anHour = "\necho 3600 >$ELAPSED"

// storedSizes returns the size of each stored run, such as 1xmain-4cpu.
func (o *organisation) storedSizes() (sizes []string) {
	var list struct{ Runs []storedRun }
	o.query(&list, "runs", "list")
	for _, r := range list.Runs {
		sizes = append(sizes, fmt.Sprintf("%dx%s", r.Configuration.ScaleOut, r.Configuration.MachineType))
	}
	return sizes
}

func TestAJobThatIsNeverResizedHasTheSizeOfItsAllocation(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		request, size string
		cores         float64
	}{
		"serial":            {"--ntasks=1", "1xmain-1cpu", 1},
		"threads":           {"--cpus-per-task=4", "1xmain-4cpu", 4},
		"ranks":             {"--ntasks=4", "4xmain-1cpu", 4},
		"whole node":        {"--ntasks-per-node=8", "1xmain", 8},
		"threads on a node": {"--nodes=1 --ntasks=1 --cpus-per-task=2", "1xmain-2cpu", 2},
		"gpu on a node":     {"--nodes=1 --partition=gpu --gres=gpu:1 --cpus-per-task=2", "1xgpu-2cpu-1gpu", 2},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			const runs = 4
			w := newWorkplace(t, newLocalHome(t, "uni", ""), "#SBATCH "+c.request+anHour)
			command := w.line("run --job md --dry-run" + submitMD)
			for range runs { // tuning would enlarge a job that is this late
				if out := w.types("run --job md --target 30m"+submitMD, "", 0, "run succeeded"); strings.Contains(out, "--ntasks-per-node") {
					t.Errorf("this remedy changes nothing:\n%s", out)
				}
			}
			if sizes := w.storedSizes(); !slices.Equal(sizes, slices.Repeat([]string{c.size}, runs)) {
				t.Fatalf("the runs have the sizes %q, want %s", sizes, c.size)
			}
			var answer struct {
				Latest struct {
					CoreHours float64 `json:"core_hours"`
				}
			}
			w.query(&answer, "recommend", "--job", "md")
			if got := answer.Latest.CoreHours; math.Abs(got-c.cores) > 0.01 {
				t.Errorf("a run takes %g core hours, want an hour on %g cores", got, c.cores)
			}
			w.types("recommend --job md", "", 0, "No size is recommended", c.size, "karasu search run --job md")
			w.types("analyze --job md", "", 0, "No advice", "runs as it is written")
			if out := w.types("tune status --job md", "", 0, c.size); strings.Contains(out, "offline") {
				t.Errorf("the daemon has answered every run:\n%s", out)
			}
			if jobs := slices.Compact(w.submitted()); len(jobs) != 1 {
				t.Errorf("the job was resized: %q", jobs)
			}
			next := w.line("run --job md --dry-run" + submitMD)
			w.line("tune forget --job md")
			if afresh := w.line("run --job md --dry-run" + submitMD); next != command || afresh != command {
				t.Errorf("the command was %s, became %s, and is %s without the ledger", command, next, afresh)
			}
		})
	}
}

func TestTheScriptOutranksAnEarlierAllocation(t *testing.T) {
	t.Parallel()
	w := newWorkplace(t, newLocalHome(t, "uni", ""), "")
	for _, c := range []struct{ before, request, job, size string }{
		{"", "--nodes=1 --cpus-per-task=2", "nodes=1 tasks=1 threads=2", "1xmain-2cpu"},
		{"", "--nodes=1 --cpus-per-task=4", "nodes=1 tasks=1 threads=4", "1xmain-4cpu"},
		{"", "--partition=gpu --cpus-per-task=2", "nodes=1 tasks=1 threads=2", "1xgpu-2cpu"},
		{"", "--nodes=1 --cpus-per-task=4", "nodes=1 tasks=1 threads=4", "1xmain-4cpu"},
		{"tune pin --job md --nodes 2", "--nodes=1 --cpus-per-task=4", "nodes=2 tasks=2 threads=4", "2xmain"},
		{"tune resume --job md", "--nodes=1 --ntasks-per-node=8", "nodes=1 tasks=8 threads=1", "1xmain"},
		// Runs on whole nodes are all that earlier releases have stored, so such a job keeps that unit.
		{"", "--nodes=1 --cpus-per-task=3", "nodes=1 tasks=1 threads=3", "1xmain"},
	} {
		if c.before != "" {
			w.line(c.before)
		}
		writeFile(t, w.folder, "md.sh", "#!/bin/bash\n#SBATCH "+c.request+anHour)
		w.line(productionOfMD)
		if job, sizes := w.submitted()[0], w.storedSizes(); !strings.HasPrefix(job, c.job) || sizes[len(sizes)-1] != c.size {
			t.Errorf("%s was submitted with %s, and the runs have the sizes %q; want %s and %s", c.request, job, sizes, c.job, c.size)
		}
	}
}

func TestAnAllocationIsNeverRecommended(t *testing.T) {
	t.Parallel()
	const body = "\necho $((200 + 6400 / (SLURM_NTASKS * SLURM_CPUS_PER_TASK))) >$ELAPSED"
	for name, c := range map[string]struct{ request, variables string }{
		"threads":           {"--cpus-per-task=", "KARASU_MACHINE_TYPE=main-4cpu\nKARASU_UNITS=1"},
		"ranks":             {"--ntasks=", "KARASU_UNITS=4"},
		"threads on a node": {"--nodes=1 --cpus-per-task=", "KARASU_NODES=1\nKARASU_MACHINE_TYPE=main\nKARASU_UNITS=1"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorkplace(t, newLocalHome(t, "uni", ""), "")
			for _, count := range []string{"2", "4"} {
				writeFile(t, w.folder, "md.sh", "#!/bin/bash\n#SBATCH "+c.request+count+body)
				w.line("run --job md --framework mpi --algorithm flow" + submitMD)
			}
			for _, goal := range []string{"", " --objective runtime", " --target 10m", " --efficiency 70%"} {
				if options := w.line(optionsOfMD + goal); options != "" {
					t.Errorf("%s prints %s", optionsOfMD+goal, options)
				}
				if variables := w.line("recommend --job md --format env" + goal); !strings.HasSuffix(strings.TrimSpace(variables), c.variables) {
					t.Errorf("the variables for the goal %q are %q, want %q", goal, variables, c.variables)
				}
			}
		})
	}
}

func TestAnEarlierAllocationIsNoCandidate(t *testing.T) {
	t.Parallel()
	w := newWorkplace(t, newLocalHome(t, "uni", ""), "#SBATCH --ntasks=1 --cpus-per-task=2"+anHour)
	w.line(productionOfMD)
	w.editScript("--ntasks=1 --cpus-per-task=2", "--nodes=1 --ntasks=4")
	w.line(productionOfMD)
	if options := w.line(optionsOfMD); strings.Contains(options, "--cpus-per-task") || !strings.Contains(options, "--nodes=1") {
		t.Errorf("%s prints %s", optionsOfMD, options)
	}
}

func TestAJobWithoutASizeStillGetsTheResultOfItsSearch(t *testing.T) {
	t.Parallel()
	const body = "\necho $((400 + 3200 / (SLURM_NTASKS * SLURM_CPUS_PER_TASK))) >$ELAPSED"
	for name, c := range map[string]struct{ request, flags, want string }{
		"threads": {"--cpus-per-task=2", "--efficiency 70%", "4xmain-1cpu"},
		"ranks":   {"--ntasks=2", "--target 25m", "4xmain-1cpu"},
		"serial":  {"--ntasks=1", "--efficiency 70%", "4xmain-1cpu"},
		"nodes":   {"--ntasks-per-node=8", "--target 13m", "2xmain"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorkplace(t, newLocalHome(t, "uni", ""), "#SBATCH "+c.request+body)
			w.types(productionOfMD, "", 0, "karasu search run")
			w.types("search run --job md --algorithm flow "+c.flags+submitMD, "", 0, "Result: "+c.want)
			w.types("tune status --job md", "", 0, "next run on "+c.want)
			w.types(productionOfMD, "", 0, "md on "+c.want)
		})
	}
}

func TestEarlierRunsOfASingleProcessDoNotLimitItsSearch(t *testing.T) {
	t.Parallel()
	w := newWorkplace(t, newLocalHome(t, "uni", ""), "#SBATCH --nodes=1 --ntasks=1\necho $((400 + 3200 / SLURM_NTASKS)) >$ELAPSED")
	w.line(productionOfMD)
	w.types("search run --job md --efficiency 70%"+submitMD, "", 0, "Result: 4xmain")
	w.types("recommend --job md", "", 0, "Use 4xmain")
}

// Earlier releases stored no such run, so an approval of future jobs cannot have meant it.
func TestRunsWithoutASizeNeedTheirOwnApproval(t *testing.T) {
	t.Parallel()
	w := newWorkplace(t, newLocalHome(t, "uni", ""), "#SBATCH --ntasks=4"+anHour)
	w.line("share approve --future --yes")
	for range 3 {
		w.line("run --job md --framework mpi --algorithm flow" + submitMD)
	}
	w.line("share publish")
	if records := w.status().OwnRecords; records != 0 {
		t.Errorf("%d records are published", records)
	}
	w.types("recommend --job md", "", 0, "are private", "karasu share approve --job md")
	w.line("share approve --job md --yes")
	w.line("share publish")
	if w.status().OwnRecords == 0 {
		t.Error("the approval has published nothing")
	}
}

func TestAJobWithoutPricesOrASearchAimsForCoreHours(t *testing.T) {
	t.Parallel()
	w := newWorkplace(t, newLocalHome(t, "uni", ""), "#SBATCH --nodes=2 --ntasks-per-node=8"+anHour)
	w.line("run --job md --target 2h" + submitMD)
	for _, query := range []string{"recommend", "analyze", "predict sweep"} {
		w.types(query+" --job md", "", 0, "lowest core hours within 2h")
	}
}
