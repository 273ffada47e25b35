package wrapper

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/karasu-project/karasu/node/platform/slurm"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func TestOnlyAJobThatRanToItsEndHasARuntime(t *testing.T) {
	for _, c := range []struct {
		state    slurm.State
		seconds  float64
		exitCode int
		nodes    int
		want     EndingKind
	}{
		{"COMPLETED", 34, 0, 4, Completed}, {"FAILED", 34, 1, 4, Failed}, {"OUT_OF_MEMORY", 1, 0, 4, Failed},
		{"TIMEOUT", 60, 0, 4, Stopped}, {"DEADLINE", 60, 0, 4, Stopped}, {"FAILED", 60, 124, 4, Stopped},
		{"CANCELLED", 0, 0, 4, Interrupted}, {"CANCELLED", 34, 143, 4, Interrupted},
		{"NODE_FAIL", 34, 0, 4, Disrupted}, {"PREEMPTED", 34, 0, 4, Disrupted}, {"BOOT_FAIL", 0, 0, 4, Disrupted},
		{"DEADLINE", 0, 0, 4, NotStarted}, {"FAILED", 0, 129, 4, NotStarted}, {"FAILED", 2, 127, 4, NotStarted},
		{"COMPLETED", 34, 0, 2, Unmeasured},
	} {
		status := slurm.Status{State: c.state, ElapsedSeconds: c.seconds, ExitCode: c.exitCode, Nodes: c.nodes, GotNodes: c.seconds > 0}
		end := (&follower{job: &slurmJob{Nodes: 4}, status: status}).result()
		wantSeconds := 0.0
		if c.want.isRun() {
			wantSeconds = c.seconds
		}
		if !status.Ended() || end.Kind != c.want || end.WallSeconds != wantSeconds {
			t.Errorf("%+v: got %+v", c, end)
		}
	}
	for _, status := range []slurm.Status{{ElapsedSeconds: 34, Partition: "fat"}, {Partition: "batch"}} {
		status.State, status.GotNodes = "COMPLETED", true
		if end := (&follower{job: &slurmJob{Partitions: []string{"batch"}}, status: status}).result(); end.Kind != Unmeasured {
			t.Errorf("%+v: got %+v", status, end)
		}
	}
}

func TestADayInTheQueueTakesAboutOneQueryAMinute(t *testing.T) {
	f := &follower{job: &slurmJob{Retention: 300 * time.Second}, pause: firstPause, limitSeconds: 1, status: slurm.Status{State: slurm.Pending}}
	queries := 0
	for waited := time.Duration(0); waited < 24*time.Hour; queries++ {
		waited += f.nextPause()
	}
	if queries < 24*60 || queries > 24*60+10 {
		t.Errorf("got %d queries", queries)
	}
}

func TestReceiptIsFoundInAnyChunks(t *testing.T) {
	output := strings.Repeat("-", 1000) + "\n3 allocations\nSubmitted batch job 4711\n12\n"
	random := rand.New(rand.NewPCG(1, 1))
	for range 200 {
		ids, shown := make(chan string, 1), new(bytes.Buffer)
		w := &receiptWriter{next: shown, ids: ids}
		for rest := []byte(output); len(rest) > 0; {
			n, _ := w.Write(rest[:1+random.IntN(len(rest))])
			rest = rest[n:]
		}
		if len(ids) != 1 || <-ids != "4711" || shown.String() != output {
			t.Fatalf("the ID was not found in, or is missing from:\n%s", shown)
		}
	}
}

func TestPartitionIsSetOnlyIfItIsTheMachineType(t *testing.T) {
	cluster := catalog.Cluster{Infrastructure: "uni"}
	for name, vcpus := range map[string]int{"batch": 64, "long": 64, "fat": 128} {
		cluster.Partitions = append(cluster.Partitions, catalog.Partition{Name: name, Default: name == "batch", VCPUs: vcpus, MemoryGiB: 250, MinNodes: 1, MaxNodes: 8})
	}
	machines, err := catalog.Builtin().WithCluster("sinfo", cluster)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ line, infrastructure, machineType, want string }{
		{"srun a", "uni", "batch", "srun --nodes 2 a"},
		{"nice srun -p long a", "uni", "fat", "nice srun --nodes 2 --partition fat a"},
		{"srun -p batch,long a", "uni", "batch", "srun -p batch,long --nodes 2 a"},
		{"srun -p batch,fat a", "uni", "batch", "srun --nodes 2 --partition batch a"},
		{"srun -p {machine_type} -n {ranks} a", "uni", "fat", "srun -p fat -n 256 --nodes 2 a"},
		{"srun -n {ranks} a", "aws-ec2", "c5.xlarge", "srun -n 8 --nodes 2 a"},
		{"srun --jobid 3 -N {nodes} a", "uni", "fat", "srun --jobid 3 -N 2 a"},
		{"mpirun -np {ranks} a out-{trial} ${ranks}", "", "fat", "mpirun -np 256 a out-manual ${ranks}"},
	} {
		l, err := NewLauncher(strings.Fields(c.line), nil, nil, withDefaults(t, ""))
		if err == nil {
			l, err = l.At(Site{Cluster: &cluster, Catalog: machines, Infrastructure: c.infrastructure})
		}
		if err != nil {
			t.Fatal(c.line, err)
		}
		if got := strings.Join(l.Command(&karasuv1.Configuration{MachineType: c.machineType, ScaleOut: 2}), " "); got != c.want {
			t.Errorf("got  %s\nwant %s", got, c.want)
		}
	}
}

func TestARunStatesTheSizesThatItsCommandCanRequest(t *testing.T) {
	node := catalog.Partition{Name: "gpu", Default: true, VCPUs: 32, MemoryGiB: 250, GPUs: 4, MinNodes: 1, MaxNodes: 3}
	cluster := catalog.Cluster{Infrastructure: "uni", Partitions: []catalog.Partition{node}}
	machines, err := catalog.Builtin().WithCluster("sinfo", cluster)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		line, machineType string
		want              []uint32
	}{
		{"srun -N2 a", "gpu", nil},
		{"srun --gres=gpu:1 -c2 a", "gpu-2cpu-1gpu", []uint32{1, 2, 3, 4}},
		{"srun --gres=gpu:2 --ntasks-per-node=2 -c2 a", "gpu-2cpu-1gpu", []uint32{1, 2, 3, 4, 6, 8, 9, 12}},
	} {
		l, err := NewLauncher(strings.Fields(c.line), nil, nil, withDefaults(t, ""))
		if err == nil {
			l, err = l.At(Site{Cluster: &cluster, Catalog: machines, Infrastructure: "uni"})
		}
		if err != nil {
			t.Fatal(c.line, err)
		}
		r := &karasuv1.BeginRunRequest{Baseline: &karasuv1.Configuration{MachineType: c.machineType, ScaleOut: 2}}
		l.command.describe(r)
		if got := r.GetPossibleSizes().GetScaleOuts(); !slices.Equal(got, c.want) {
			t.Errorf("%s can request %v, want %v", c.line, got, c.want)
		}
	}
}
