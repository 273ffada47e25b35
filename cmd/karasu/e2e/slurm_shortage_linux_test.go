package e2e

import (
	"fmt"
	"slices"
	"strings"
	"syscall"
	"testing"
)

// fullCluster shares no node between jobs. Each kind of shortage has partitions and an A100 node of its own, so that they
// can be tested at once. Everywhere, the A100 is the best value, then the V100 and then the T4.
func fullCluster(shortages []shortage) (conf, devices string, nodes []string) {
	conf = "MinJobAge=600\nSchedulerType=sched/backfill\nSchedulerParameters=sched_interval=1,batch_sched_delay=0,bf_interval=1,bf_window=4320\n"
	add := func(node, gpuType string) {
		conf += fmt.Sprintf("NodeName=%s NodeHostname=localhost NodeAddr=127.0.0.1 Port=%d CPUs=16 RealMemory=64000 Gres=gpu:%s:4\n", node, 17101+len(nodes), gpuType)
		for _, file := range []string{"null", "zero", "full", "urandom"} {
			devices += fmt.Sprintf("NodeName=%s Name=gpu Type=%s File=/dev/%s\n", node, gpuType, file)
		}
		nodes = append(nodes, node)
	}
	add("t1", "t4")
	add("v1", "v100")
	for i, s := range shortages {
		add(fmt.Sprint("a", i), "a100")
		const partition = "PartitionName=%s Nodes=%s OverSubscribe=NO TRESBillingWeights=GRES/gpu:t4=10,GRES/gpu:v100=15,GRES/gpu:a100=20\n"
		conf += fmt.Sprintf(partition, s.name, fmt.Sprint("t1,v1,a", i)) + fmt.Sprintf(partition, s.name+"-a100", fmt.Sprint("a", i))
	}
	conf += "PartitionName=p-t4 Nodes=t1 OverSubscribe=NO TRESBillingWeights=GRES/gpu:t4=10\n"
	conf += "PartitionName=p-v100 Nodes=v1 OverSubscribe=NO TRESBillingWeights=GRES/gpu:v100=15\n"
	return conf + "AccountingStorageTRES=gres/gpu,gres/gpu:t4,gres/gpu:v100,gres/gpu:a100", devices, nodes
}

// shortage is a way in which a cluster's A100s become unavailable.
type shortage struct {
	name string
	// begin and end are commands of the administrator. NODE is the A100 node, and NAME the name of the shortage.
	begin, end string
	// isOfPartition is true if the search compares partitions, and not the types within one.
	isOfPartition bool
	// waits is true if jobs stay in the queue, and isKnown if Karasu can know that the A100s are not merely busy.
	waits, isKnown bool
	isInCI         bool
}

var shortages = []shortage{
	{
		name: "taken", waits: true, isInCI: true, end: "scancel --name=other",
		begin: "sbatch -J other -p NAME -o /dev/null --gres=gpu:a100:4 --time=2-0 --wrap='sleep 600'; " +
			"for i in $(seq 100); do squeue -h -n other -t R | grep -q . && break; sleep .2; done",
	},
	{name: "drained", waits: true, begin: "scontrol update NodeName=NODE State=DRAIN Reason=repair", end: "scontrol update NodeName=NODE State=RESUME"},
	{name: "closed", isOfPartition: true, isKnown: true, begin: "scontrol update PartitionName=NAME-a100 State=DRAIN", end: "scontrol update PartitionName=NAME-a100 State=UP"},
	{
		name: "forbidden", isOfPartition: true, isKnown: true, isInCI: true,
		begin: "scontrol update PartitionName=NAME-a100 AllowGroups=root", end: "scontrol update PartitionName=NAME-a100 AllowGroups=ALL",
	},
	{name: "removed", isKnown: true, begin: "scontrol update PartitionName=NAME Nodes=t1,v1", end: "scontrol update PartitionName=NAME Nodes=t1,v1,NODE"},
	{
		name: "deleted", isOfPartition: true, isKnown: true, begin: "scontrol delete PartitionName=NAME-a100",
		end: "scontrol create PartitionName=NAME-a100 Nodes=NODE OverSubscribe=NO TRESBillingWeights=GRES/gpu:a100=20",
	},
}

// TestSlurmShortage makes the best type of GPU unavailable, to a new search and to a job in production.
func TestSlurmShortage(t *testing.T) {
	t.Parallel()
	var tested []shortage
	for _, s := range shortages {
		if s.isInCI || *allSlurmCases {
			tested = append(tested, s)
		}
	}
	conf, devices, nodes := fullCluster(tested)
	c := startSlurm(t, "full", 1, conf, true)
	c.unprivileged = true
	writeFile(t, c.dir, "gres.conf", devices)
	c.must("chmod", "a+rx", writeFile(t, c.dir, "bin/torchrun", torchrun+"sleep 1\n"))
	for _, node := range nodes {
		c.serve("slurmd", "-D", "-N", node)
	}
	c.await("sh", "-c", fmt.Sprintf(`test "$(sinfo -h -N -t idle -n %s -o %%N | sort -u | wc -l)" = %d`, strings.Join(nodes, ","), len(nodes)))
	for i, s := range tested {
		c.user(s.name, func(t *testing.T, u *slurmUser) { s.test(t, u, fmt.Sprint("a", i)) })
	}
}

func (s shortage) test(t *testing.T, u *slurmUser, node string) {
	administer := func(command string) {
		u.slurm.must("sh", "-c", strings.NewReplacer("NODE", node, "NAME", s.name).Replace(command))
	}
	own, t4, v100, a100 := s.name, s.name+".t4", s.name+".v100", s.name+".a100"
	if s.isOfPartition {
		own, t4, v100, a100 = "p-t4", "p-t4", "p-v100", s.name+"-a100"
	}
	lastGot := func(model string) {
		t.Helper()
		if jobs := u.gpusGot(); jobs[len(jobs)-1][1] != "1x"+model {
			t.Fatalf("the jobs got %q, want one %s last", jobs, model)
		}
	}
	// A job must start within 12 seconds to end by this deadline.
	deadline := ""
	if s.waits {
		deadline = "--deadline=now+7212 "
	}
	u.script("#SBATCH -p "+own+" --ntasks=1 --cpus-per-task=2 --gres=gpu:1 --time=120", "torchrun")
	compare := fmt.Sprintf(" --algorithm gromacs --unit gpu --nodes 1 --machine-types %s,%s,%s ", t4, v100, a100)
	u.begin("search run --job md"+compare+"--min-runs 3 -- sbatch md.sh").ends(0, "Result: 1x"+a100)

	administer(s.begin)
	t.Cleanup(func() { _, _ = u.slurm.output("scancel", "--name=other", "--partition="+s.name) })
	u.begin("search run --job new"+compare+"--solo --min-runs 3 -- sbatch "+deadline+"md.sh").ends(0, "Result: 1x"+v100, "ranked by Slurm's bill", a100)
	jobs := len(u.slurm.ended(u.name))
	u.begin("search run --job new"+compare+"--min-runs 3 --exclude "+a100+" -- sbatch md.sh").ends(0, "Result: 1x"+v100)
	if got := len(u.slurm.ended(u.name)); got != jobs {
		t.Errorf("the search has submitted %d further jobs despite --exclude", got-jobs)
	}
	if s.name == "taken" {
		u.begin("search run --job new"+compare+"--min-runs 3 -- sbatch md.sh").awaits("Slurm estimates a wait of 4").signal(syscall.SIGINT).ends(130, "--exclude "+a100)
	}

	t.Log(u.begin("run --job md -- sbatch "+deadline+"md.sh").ends(0, "md on 1x"+v100, "second choice", "run succeeded"))
	lastGot("v100")
	options := u.must("recommend", "--job", "md", "--format", "sbatch")
	if strings.Contains(options, "a100") == s.isKnown {
		t.Errorf("recommend prints %s", options)
	}
	if s.isKnown {
		u.slurm.must(slices.Concat(u.inside, strings.Fields("sbatch --wait "+options+" md.sh"))...)
		lastGot("v100")
	}
	if s.name == "forbidden" { // Slurm chooses from a list
		if out := u.begin("run --job md -- sbatch --partition="+a100+",p-t4 md.sh").ends(0, "run succeeded"); strings.Contains(out, "second choice") {
			t.Errorf("the list was not kept:\n%s", out)
		}
		lastGot("t4")
	}

	administer(s.end)
	u.begin("run --job md -- sbatch md.sh").ends(0, "md on 1x"+a100, "run succeeded")
	lastGot("a100")
	if options := u.must("recommend", "--job", "md", "--format", "sbatch"); !strings.Contains(options, "a100") {
		t.Errorf("after the shortage, recommend prints %s", options)
	}
}
