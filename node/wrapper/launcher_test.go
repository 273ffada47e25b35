package wrapper

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

func TestOnlyCommandsThatHoldTheirJobAreStoppable(t *testing.T) {
	for line, want := range map[string]bool{
		"spark-submit --master yarn a.py":                       true,
		"timeout 1h spark-submit --master k8s://api a.py":       true,
		"spark-submit --master yarn --deploy-mode cluster a.py": false,
		"sbatch --wait --nodes {nodes} md.sh":                   true,
		"qsub -sync y -pe mpi {ranks} md.sh":                    false,
		"./launch.sh {nodes}":                                   false,
	} {
		l, err := NewLauncher(strings.Fields(line), nil, nil, withDefaults(t, ""))
		if err != nil || l.Stoppable != want {
			t.Errorf("%s: got %+v and %v, want stoppable = %t", line, l, err, want)
		}
	}
}

func TestLauncherRejectsSparkThatCannotBeMeasured(t *testing.T) {
	for line, want := range map[string]string{
		"spark-submit --master local[4] a.py":                        "runs locally",
		"spark-submit --master k8s://api --deploy-mode cluster a.py": "does not return its job's result",
		"spark-submit --master yarn --novel a.py":                    "--novel is not understood",
	} {
		if _, err := NewLauncher(strings.Fields(line), nil, nil, withDefaults(t, "")); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", line, err, want)
		}
	}
}

// TestSparkCommandAsksForItsConfiguration reads the command line that a launcher builds, as a log of it would be read.
func TestSparkCommandAsksForItsConfiguration(t *testing.T) {
	random, getenv := rand.New(rand.NewPCG(1, 1)), withDefaults(t, "")
	pick := func(choices ...string) string { return choices[random.IntN(len(choices))] }
	for range 300 {
		line := strings.Join([]string{
			"spark-submit --master", pick("yarn", "k8s://api", "spark://master:7077"),
			pick("", "--executor-cores 2", "--executor-cores 4 --executor-memory 10g"),
			pick("", "--num-executors 9 --total-executor-cores 36", "--conf spark.dynamicAllocation.enabled=true"),
			pick("", "--conf spark.executor.memoryOverhead=1g", "--conf spark.executor.memoryOverheadFactor=0.4", "--conf spark.executor.pyspark.memory=1g"),
			"a.py",
		}, " ")
		want := model.Configuration{MachineType: pick("exec-1c-3.5g", "exec-4c-11g", "exec-8c-64g"), ScaleOut: 1 + random.IntN(40)}
		l, err := NewLauncher(strings.Fields(line), nil, nil, getenv)
		if err != nil {
			t.Fatal(err)
		}
		built := l.Command(wire.FromConfiguration(want))
		if got, err := NewLauncher(built, nil, nil, getenv); err != nil || got.Own != want {
			t.Fatalf("%s on %s is %s, which asks for %+v (%v)", line, want, built, got, err)
		}
	}
}

func TestExecutorMemoryIncludesOverhead(t *testing.T) {
	const heap, overhead = "--conf spark.executor.memory=", " --conf spark.executor.memoryOverhead="
	for options, want := range map[string]string{
		"--master yarn": heap + "9309m" + overhead + "931m",
		"--master yarn --conf spark.driver.memoryOverhead=2g":               heap + "9309m" + overhead + "931m",
		"--master yarn --conf spark.executor.pyspark.memory=2g":             heap + "7447m" + overhead + "745m",
		"--master yarn --conf spark.executor.memoryOverhead=1g":             heap + "9216m" + overhead + "1024m",
		"--master yarn --conf spark.executor.minMemoryOverhead=2g":          heap + "8192m" + overhead + "2048m",
		"--master k8s://api --conf spark.executor.memoryOverheadFactor=0.4": heap + "6144m" + overhead + "4096m",
		"--master spark://master:7077":                                      heap + "10240m",
	} {
		l, err := NewLauncher(strings.Fields("spark-submit "+options+" a.py"), nil, nil, withDefaults(t, ""))
		if err != nil {
			t.Fatal(err)
		}
		got := strings.Join(l.Command(&karasuv1.Configuration{MachineType: "exec-4c-10g", ScaleOut: 3}), " ")
		if !strings.HasSuffix(got, want+" a.py") {
			t.Errorf("%s:\ngot  %s\nwant %s", options, got, want)
		}
	}
}

func TestTrialAsksForThePrintedMemory(t *testing.T) {
	l, err := NewLauncher(strings.Fields("spark-submit --master yarn a.py"), nil, nil, withDefaults(t, ""))
	if err != nil {
		t.Fatal(err)
	}
	for _, memoryGiB := range []float64{1, 3.5, 10, 64} {
		shape := model.ExecutorShape{Cores: 4, MemoryGiB: memoryGiB}
		heapMiB, overheadMiB := cluster.PlatformOf("on-premises").SplitMemory(shape)
		want := fmt.Sprintf("spark-submit --master yarn --conf spark.executor.cores=4 --conf spark.executor.instances=3 "+
			"--conf spark.executor.memory=%dm --conf spark.executor.memoryOverhead=%dm a.py", heapMiB, overheadMiB)
		if got := strings.Join(l.Command(&karasuv1.Configuration{MachineType: shape.MachineType(), ScaleOut: 3}), " "); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}
