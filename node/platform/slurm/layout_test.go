package slurm

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/karasu-project/karasu/optimizer/catalog"
)

var gpuNode = catalog.Partition{Name: "gpu", VCPUs: 32, GPUs: 4, MinNodes: 1, MaxNodes: 8}

func onNodes(c *Command, nodes int) *Command {
	layout, _ := c.Layout(Node, catalog.Partition{})
	return c.ScaledTo(layout, nodes)
}

func TestASizeCountsWhatTheScriptRepeats(t *testing.T) {
	t.Chdir(t.TempDir())
	for directives, want := range map[string]string{
		"--ntasks-per-node=32":                   "node [--nodes=8]",
		"--exclusive -n 64":                      "node [--nodes=8 --ntasks=256]",
		"-N2 -n4":                                "node [--nodes=8 --ntasks=16 --ntasks-per-node=2]",
		"--mem=1G":                               "node [--nodes=8]",
		"--ntasks-per-node=4 --gpus-per-node=4":  "node [--nodes=8]",
		"-n4 -c2":                                "task [--ntasks=8]",
		"-N1 --ntasks-per-node=2 -c8":            "task [--nodes=2 --ntasks=8 --ntasks-per-node=4]",
		"-N1 -n1 -c32":                           "core [--nodes=1 --cpus-per-task=8]",
		"-c4 --gres=gpu:0":                       "core [--nodes=1 --cpus-per-task=8]",
		"-c4":                                    "core [--nodes=1 --cpus-per-task=8]",
		"--gres=gpu:a100,tmp:10G -c4":            "gpu [--nodes=1 --cpus-per-task=32 --gres=tmp:10G,gpu:a100:8]",
		"--ntasks-per-node=2 --gres=gpu:2 -c4":   "gpu [--nodes=2 --ntasks=8 --ntasks-per-node=4 --gres=gpu:4]",
		"-n1 --gpus-per-task=1 --cpus-per-gpu=2": "gpu [--nodes=2 --ntasks=8]",
	} {
		c := parse(t, "sbatch md.sh", "#SBATCH "+directives)
		layout, err := c.Layout(c.Unit(gpuNode), gpuNode)
		if got := fmt.Sprint(layout.Unit, " ", layout.Options(8)); got != want || err != nil {
			t.Errorf("%s: got %s (%v), want %s", directives, got, err, want)
		}
	}
}

// Whatever the unit, a size asks for exactly that many of it.
func TestASizeAsksForItsResources(t *testing.T) {
	t.Chdir(t.TempDir())
	random, checked := rand.New(rand.NewPCG(1, 2)), 0
	for range 500 {
		script := "#SBATCH --time=5"
		for _, group := range [][]string{{"--nodes="}, {"--ntasks=", "--ntasks-per-node="}, {"-c"}, {"--gres=gpu:", "--gpus-per-node=a100:", "--gpus="}} {
			if random.IntN(2) == 0 {
				script += fmt.Sprint(" ", group[random.IntN(len(group))], 1<<random.IntN(3))
			}
		}
		c, size := parse(t, "sbatch md.sh", script), 1+random.IntN(16)
		for _, unit := range []Unit{Node, Task, Core, GPU} {
			layout, err := c.Layout(unit, gpuNode)
			if err != nil || layout.Misfit(size) != "" {
				continue
			}
			checked++
			if got := c.ScaledTo(layout, size).request(); got.tasks*got.cpusPerTask != size*layout.CPUs || got.gpus != size*layout.GPUs {
				t.Fatalf("%s: %d of %+v ask for %+v", script, size, layout, got)
			}
		}
	}
	if checked < 500 {
		t.Errorf("only %d layouts were checked", checked)
	}
}

func TestWhichCPUsReplaceAnExclusiveNode(t *testing.T) {
	t.Chdir(t.TempDir())
	node := catalog.Partition{VCPUs: 32, GPUs: 4, Threads: 2}
	for options, want := range map[string]int{
		"--gres=gpu:4": 8, "--gres=gpu:4 --hint=nomultithread": 4, "--gres=gpu:2": 0, "--gres=gpu:4 -c8": 0, "--gres=gpu:2 -N2": 0,
	} {
		if got := parse(t, "sbatch md.sh", "#SBATCH --exclusive "+options).ExclusiveCPUsPerGPU(node); got != want {
			t.Errorf("%s: got %d, want %d", options, got, want)
		}
	}
}

func TestOneProcessStaysOneOnHyperthreads(t *testing.T) {
	t.Chdir(t.TempDir())
	c, node := parse(t, "sbatch md.sh", "#SBATCH -c10"), catalog.Partition{VCPUs: 16, Threads: 2}
	layout, err := c.Layout(c.Unit(node), node)
	if layout.Misfit(1) == "" || layout.Misfit(2) != "" {
		t.Errorf("the sizes of %+v are not whole cores", layout)
	}
	if got := fmt.Sprint(layout.Options(1)); got != "[--nodes=1 --cpus-per-task=1 --ntasks=1]" || err != nil {
		t.Errorf("got %s (%v)", got, err)
	}
}
