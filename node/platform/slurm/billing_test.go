package slurm

import (
	"math"
	"strings"
	"testing"
)

func TestRate(t *testing.T) {
	command := Parse([]string{"sbatch", "--gres=gpu:a100:2", "--wrap=true"}, func(string) string { return "" })
	const weights = "PartitionName=p TRESBillingWeights=CPU=1.0,Mem=0.25G,GRES/gpu=2,GRES/gpu:a100=5,GRES/gpu:h100=99"
	for _, c := range []struct {
		partition, flags string
		want             float64
	}{
		{"", "", 0},
		{"PartitionName=p", "MAX_TRES", 4},
		{weights, "", 34},
		{weights, "NO_FAIR_TREE,MAX_TRES", 16},
		{weights, "MAX_TRES_GRES", 30},
		{"PartitionName=p TRESBillingWeights=CPU=nan", "", 0},
	} {
		billing := readBilling(command, []string{c.partition}, []string{"PriorityFlags = " + c.flags})
		if got := billing.Rate(Grant{Nodes: 1, CPUs: 4, MiB: 66000, GPUs: 2}); got != c.want {
			t.Errorf("%+v: got %g", c, got)
		}
	}
}

func TestMemoryIsBilledOnlyWhereItIsAllocated(t *testing.T) {
	for _, c := range []struct {
		ofCluster, ofPartition string
		want                   float64
	}{
		{"CR_CORE_MEMORY,CR_ONE_TASK_PER_CORE", "NONE", 12},
		{"CR_MEMORY", "NONE", 12},
		{"", "", 12},
		{"CR_CORE", "NONE", 4},
		{"CR_CPU", "", 4},
		{"NONE", "NONE", 4},
		{"CR_CORE", "CR_CORE_MEMORY", 12},
		{"CR_SOCKET_MEMORY", "CR_CORE", 4},
		{"CR_CPU_MEMORY", "CR_CORE", 12},
	} {
		partition := "PartitionName=p TRESBillingWeights=CPU=1,Mem=0.5G SelectTypeParameters=" + c.ofPartition
		billing := readBilling(new(Command), []string{partition}, []string{"SelectTypeParameters = " + c.ofCluster})
		if got := billing.Rate(Grant{Nodes: 1, CPUs: 4, MiB: 16384}); got != c.want {
			t.Errorf("%+v: got %g", c, got)
		}
	}
}

func FuzzBillingAndPeaks(f *testing.F) {
	f.Add("CPU=1,Mem=4G", "7_1.0|00:01:00|4|2|0:0||mem=431M|COMPLETED|2027-01-01T00:01:00|2027-01-01T00:00:00|110592K")
	f.Fuzz(func(t *testing.T, weights, steps string) {
		rate := readBilling(new(Command), []string{"PartitionName=p TRESBillingWeights=" + weights}, nil).Rate(Grant{1, 2, 3, 4})
		if peak := peakMiB(parseSteps(strings.Split(steps, "\n"))); !(rate >= 0) || math.IsInf(rate, 0) || peak < 0 {
			t.Errorf("got the rate %g and the peak %d", rate, peak)
		}
	})
}
