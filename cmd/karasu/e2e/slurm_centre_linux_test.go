package e2e

import (
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"
)

// statesRuntime is the line of a job that scales perfectly with a variable up to 4, and gets slower beyond.
func statesRuntime(variable string) string {
	return "n=$" + variable + "; echo $((2400 / (n <= 4 ? n : 3))) >$KARASU_RUNTIME_FILE"
}

const (
	wholeNodes = "#SBATCH --ntasks-per-node=2 --cpus-per-task=32"
	plainStudy = "--efficiency 70% -- sbatch md.sh"
	allAtOnce  = "--nodes 1,2,4 --min-runs 3 --parallel 3 " + plainStudy
)

// TestSlurmAtACentre runs ordinary scripts as a user without privileges, with accounting and limits.
func TestSlurmAtACentre(t *testing.T) {
	t.Parallel()
	c := startSlurm(t, "policies", 4, "MinJobAge=600\nAccountingStorageEnforce=limits,qos\nPartitionName=all Nodes=ALL\nPartitionName=granted Nodes=ALL DefCpuPerGPU=4\nPartitionName=debug MaxTime=1\nPartitionName=later State=DOWN", true)
	c.unprivileged = true
	for _, line := range []string{
		"add qos capped MaxTRESPerUser=node=2", "add qos once MaxSubmitJobsPerUser=1", "add account lab", "add user nobody account=lab qos=normal,capped,once",
	} {
		c.must(strings.Fields("sacctmgr --immediate " + line)...)
	}
	for name, s := range map[string]struct{ directives, variable, flags, best, options string }{
		"tasks":   {"#SBATCH --nodes=1 --ntasks=2 -c4", "SLURM_NTASKS", plainStudy, "4xbatch-4cpu", "--nodes=1 --ntasks=4 --partition=batch"},
		"cores":   {"#SBATCH -c2 --export=NONE", "SLURM_CPUS_PER_TASK", plainStudy, "4xbatch-1cpu", "--nodes=1 --cpus-per-task=4 --partition=batch"},
		"gpus":    {"#SBATCH -p all --gres=gpu:1 -c2", "SLURM_GPUS_ON_NODE", plainStudy, "2xall.32c2g-2cpu-1gpu", "--nodes=1 --cpus-per-task=4 --gres=gpu:2 --partition=all"},
		"granted": {"#SBATCH -p granted --gres=gpu:1", "SLURM_GPUS_ON_NODE", plainStudy, "2xgranted.32c2g-4cpu-1gpu", "--nodes=1 --mincpus=2 --gres=gpu:2 --partition=granted"},
		"bare":    {"#SBATCH -p gpu --gres=gpu:1", "SLURM_CPUS_ON_NODE", plainStudy, "2xgpu-1cpu-1gpu", "--nodes=1 --mincpus=2 --gres=gpu:2 --partition=gpu"},
		"totals":  {"#SBATCH --nodes=1 --ntasks=64", "SLURM_NNODES", allAtOnce, "4xbatch", "--nodes=4 --ntasks=256 --partition=batch"},
		"capped":  {wholeNodes + " --qos=capped", "SLURM_NNODES", allAtOnce, "2xbatch", "--nodes=2 --partition=batch"},
		"submits": {wholeNodes + " --qos=once", "SLURM_NNODES", allAtOnce, "4xbatch", "--nodes=4 --partition=batch"},
	} {
		c.user(name, func(t *testing.T, u *slurmUser) {
			u.script(s.directives, statesRuntime(s.variable))
			u.search(s.flags).ends(0, "Result: "+s.best+",")
			if got := u.must("recommend", "--job", "md", "--format", "sbatch"); got != s.options+"\n" {
				t.Errorf("the options are %s, want %s", got, s.options)
			}
			u.begin("run --job md --dry-run -- sbatch md.sh").ends(0, strings.ReplaceAll(strings.Split(s.options, " --partition")[0], "=", " "))
		})
	}
	for name, s := range map[string]struct {
		body, cause   string
		code, maxJobs int
	}{
		"fixed":   {"srun -N1 -n2 sleep 15", "longest step has 2 tasks on any size", 0, 3},
		"masked":  {"sleep 2; srun test $SLURM_NNODES = 1; date", "ran only on 1xbatch", 0, 5}, // 4 nodes would be a square, and one is the closing run
		"missing": {"sleep 2; srun no-such-program; date", "failed on every size", 1, 3},
	} {
		c.user(name, func(t *testing.T, u *slurmUser) {
			u.script(wholeNodes+" --output=slurm-%J.out", s.body)
			if out := u.search(plainStudy).ends(s.code, s.cause, "see "+u.dir+"/slurm-", "If you correct it, start again"); strings.Contains(out, "%J") {
				t.Errorf("the output file is not named:\n%s", out)
			}
			if jobs, records := len(u.slurm.ended(name)), u.status().OwnRecords; jobs > s.maxJobs || records > 0 {
				t.Errorf("the study took %d jobs and published %d records", jobs, records)
			}
		})
	}
	for name, s := range map[string]struct{ directives, cause string }{
		"threads": {"-N1 -n4", "exactly at the script's own size, 4"},
		"unasked": {"-N1 -n1", "stops changing at some size"},
		"filled":  {"-N1 -n4 -c16", "a second node does not change"},
		"spilled": {"-N1 -n1 -c16", "a second node does not change"},
	} {
		c.user(name, func(t *testing.T, u *slurmUser) {
			u.script("#SBATCH "+s.directives, "n=$SLURM_NTASKS; echo $((2400 / (n < 4 ? n : 4))) >$KARASU_RUNTIME_FILE")
			u.search("--unit task --nodes 1,2,4,8 --min-runs 4 "+plainStudy).ends(0, s.cause)
			if records := u.status().OwnRecords; records > 0 {
				t.Errorf("the study published %d records", records)
			}
		})
	}
	for name, s := range map[string]struct{ directives, variable, cause, best string }{
		"lonely":  {"-N2 --ntasks-per-node=1 --exclusive", "SLURM_NNODES", "less than a quarter of the cores", "4xbatch"},
		"loaders": {"-p gpu --gres=gpu:1 -c2", "SLURM_CPUS_PER_TASK", "may come from the CPUs", "2xgpu-2cpu-1gpu"},
	} {
		c.user(name, func(t *testing.T, u *slurmUser) { // the user gets an answer, and peers get nothing
			u.script("#SBATCH "+s.directives, statesRuntime(s.variable))
			u.search(plainStudy).ends(0, "Result: "+s.best+",", s.cause, "held from publication")
			u.must("recommend", "--job", "md", "--format", "sbatch")
			u.begin("run --job md --dry-run -- sbatch md.sh").ends(0, "md on "+s.best)
			if records := u.status().OwnRecords; records > 0 {
				t.Errorf("the study published %d records", records)
			}
		})
	}
	c.user("process", func(t *testing.T, u *slurmUser) {
		u.script("#SBATCH -p gpu -c2", "echo $((6400 / SLURM_CPUS_PER_TASK)) >$KARASU_RUNTIME_FILE")
		u.search(plainStudy).ends(0, "Result: 32xgpu-1cpu,")
		beyondOneNode := regexp.MustCompile(`(3[3-9]|[4-9]\d|\d{3})xgpu-1cpu|\dx(batch|all|debug|granted|later)`)
		for _, command := range []string{"recommend", "predict sweep", "analyze"} {
			if out := u.begin(command+" --job md --target 150s").ends(0, "units of gpu-1cpu"); beyondOneNode.MatchString(out) {
				t.Errorf("%s offers one process more than its node:\n%s", command, out)
			}
		}
		u.search(plainStudy).ends(0, "Result: 32xgpu-1cpu,")
	})
	c.user("serial", func(_ *testing.T, u *slurmUser) {
		// The loop ends after six seconds of CPU time, however busy this machine is.
		u.script(wholeNodes, "(ulimit -t 6; while :; do :; done)", "echo 6 >$KARASU_RUNTIME_FILE")
		u.search("--nodes 1 -- sbatch md.sh").ends(0, "less than a quarter of the cores")
	})
	c.user("unseen", func(_ *testing.T, u *slurmUser) {
		u.script("#SBATCH -N1 -n4", "if [ $SLURM_NTASKS = 4 ]; then sleep 8; else echo 2 >$KARASU_RUNTIME_FILE; fi") // any other size crashes unseen
		u.search(plainStudy).ends(0, "but it is in doubt")
		u.begin("recommend --job md --format sbatch").ends(0, "warning: The runs of md are in doubt", "--ntasks=")
		for range 3 {
			u.begin("run --job md -- sbatch md.sh").ends(0, "md on 4xbatch-1cpu")
		}
	})
	c.user("workers", func(_ *testing.T, u *slurmUser) {
		u.script("#SBATCH -n4", "test $SLURM_NTASKS -gt 1 || exit 1", statesRuntime("SLURM_NTASKS"))
		u.search(plainStudy).ends(0, "Result: 4xbatch-1cpu,")
	})
	c.user("domains", func(_ *testing.T, u *slurmUser) {
		u.script("#SBATCH -n8", "test $SLURM_NTASKS = 8 && sleep 3")
		u.search(plainStudy).ends(1, "fixed number of ranks")
		u.begin("recommend --job md --format sbatch").ends(0, "the size in its script", "--ntasks=8 ")
		u.begin("run --job md -- sbatch md.sh").ends(0, "md on 8xbatch-1cpu")
		u.begin("jobs").ends(0, "slurm/mpi/gromacs")
	})
	c.user("broken", func(_ *testing.T, u *slurmUser) {
		u.script(wholeNodes+" --nodes=2", "false")
		u.search(plainStudy).ends(1, "did not start on 1xbatch", "did not start on 2xbatch", "correct the command")
	})
	c.user("colliding", func(_ *testing.T, u *slurmUser) {
		u.script(wholeNodes+" --nodes=2", statesRuntime("SLURM_NNODES"), "test $SLURM_NNODES = 4")
		u.search("--nodes 1,2,4,8 --min-runs 4 --parallel 4 "+plainStudy).ends(0, "trials that share files", "but it is in doubt", "held from publication", "closing run on 4xbatch")
		u.begin("run --job md --dry-run -- sbatch md.sh").ends(0, "md on 4xbatch") // it has failed on its own size
	})
	c.user("exclusive", func(_ *testing.T, u *slurmUser) {
		u.script("#SBATCH -p gpu -N1 -n2 --gres=gpu:1 --exclusive", "sleep 2")
		u.search("--unit node --nodes 1 -- sbatch md.sh").ends(0, "Result: 1xgpu-32cpu-1gpu,")
	})
	c.user("crashed", func(_ *testing.T, u *slurmUser) {
		u.script(wholeNodes, "test $SLURM_NNODES = 1 && echo 600 >$KARASU_RUNTIME_FILE")
		u.search(plainStudy).ends(0, "ran only on 1xbatch")
		u.begin("recommend --job md --format sbatch").ends(0, "--nodes=1 ")
	})
	c.user("routed", func(_ *testing.T, u *slurmUser) {
		u.script("#SBATCH --ntasks-per-node=32", statesRuntime("SLURM_NNODES"))
		u.siteCommand("sbatch", `SBATCH_PARTITION=gpu exec sbatch "$@"`)
		u.search("--nodes 1 -- ./sbatch md.sh").ends(0, "Result: 1xgpu,", "in 1 trial")
	})
	c.user("unconfirmed", func(_ *testing.T, u *slurmUser) {
		u.script(wholeNodes, "sleep 2")
		u.siteCommand("sbatch", `sbatch "$@" >/dev/null; echo "sbatch: error: Socket timed out on send/recv operation" >&2; exit 1`)
		u.search("--nodes 2 -- ./sbatch md.sh").ends(0, "Result: 2xbatch")
		u.hasJobs("COMPLETED")
	})
	c.user("private", func(_ *testing.T, u *slurmUser) {
		u.script(wholeNodes, statesRuntime("SLURM_NNODES"))
		u.siteCommand("sbatch", `exec sbatch "$@"`)
		u.siteCommand("sinfo", `echo "slurm_load_node: Access/permission denied" >&2; exit 1`)
		u.search(strings.Replace(allAtOnce, "sbatch", "./sbatch", 1)).ends(0, "Result: 4xbatch.64c,", "in 3 trials")
	})
	c.user("either", func(_ *testing.T, u *slurmUser) {
		u.script(wholeNodes+" --time=5 --partition=later,debug", "sleep 2")
		search := u.search("--nodes 1 -- sbatch md.sh").awaits("is pending: Partition")
		u.slurm.must("scontrol", "update", "PartitionName=later", "State=UP")
		search.ends(0, "Result: 1xlater")
	})
	c.user("logout", func(_ *testing.T, u *slurmUser) {
		u.script(wholeNodes, untilReleased)
		search := u.search("--nodes 2 -- sbatch md.sh").awaits("is running")
		search.signalSupervisor(syscall.SIGTERM) // as systemd ends a session
		search.signal(syscall.SIGTERM)
		time.Sleep(200 * time.Millisecond) // so that the signals arrive in this order
		search.signal(syscall.SIGHUP).ends(129, "stays with Slurm")
		u.release()
		u.search("--nodes 2 -- sbatch md.sh").ends(0, "Result: 2xbatch")
		u.hasJobs("COMPLETED")
	})
}

// siteCommand puts a site's own version of one of Slurm's commands in the working folder.
func (u *slurmUser) siteCommand(name, body string) {
	u.slurm.must("chmod", "a+rx", writeFile(u.t, u.dir, name, "#!/bin/sh\n"+body+"\n"))
}
