package handover

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/karasu-project/karasu/node/platform/slurm"
)

var requestCount = flag.Int("requests", 0, "number of requests to submit to each partition of the test cluster")

func drawRequest(random *rand.Rand, partition string) string {
	pick := func(choices ...string) string { return choices[random.IntN(len(choices))] }
	n := 2 + random.IntN(5)
	shape := pick(fmt.Sprint("-c", n), fmt.Sprint("-N1 -n1 -c", n), fmt.Sprint("-N1 -n", n), fmt.Sprint("-N1 -c2 -n", n), fmt.Sprint("-N2 --ntasks-per-node=", n), "-N2 --exclusive")
	memory := pick("", fmt.Sprint("--mem=", 100+random.IntN(4000)), fmt.Sprint("--mem-per-cpu=", 60+random.IntN(500)))
	if partition == "billedgpu" {
		shape = pick("-n1 -c4 --gres=gpu:2", "-n2 -c3 --gpus=2", "-n1 --gres=gpu:a100:1 -c2")
		memory = pick(memory, fmt.Sprint("--mem-per-gpu=", 100+random.IntN(4000)))
	}
	return "sbatch --parsable --output=/dev/null --wrap=true -p " + partition + " " + shape + " " + memory
}

// TestTheComputedBillIsSlurms is run by make slurm, on the clusters of the end-to-end tests.
func TestTheComputedBillIsSlurms(t *testing.T) {
	if *requestCount == 0 {
		t.Skip("needs Slurm; run make slurm")
	}
	cluster, _, err := slurm.Client{}.Describe(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	run := func(words ...string) string {
		out, err := exec.Command(words[0], words[1:]...).Output()
		if err != nil {
			t.Fatalf("%s: %v", words, err)
		}
		return strings.TrimSpace(string(out))
	}
	type expectation struct {
		words []string
		rate  float64
		site  slurm.Allowance
	}
	random, submitted := rand.New(rand.NewPCG(uint64(*requestCount), 7)), map[string]expectation{}
	for _, partition := range slices.Repeat([]string{"batch", "billed", "capped", "both", "billedgpu"}, *requestCount) {
		command := slurm.Parse(strings.Fields(drawRequest(random, partition)), os.Getenv)
		m := Memory{Request: command.Memory()}
		m.Request.IsTyped = false
		m.Node, _ = cluster.Partition(partition)
		if m.Allowance, err = command.Client(nil).Allowance(t.Context(), command, partition); err != nil {
			t.Fatal(err)
		}
		if m.Layout, err = command.Layout(command.Unit(m.Node), m.Node); err != nil {
			t.Fatal(err)
		}
		size := 1 + random.IntN(m.Layout.Own)
		command = command.ScaledTo(m.Layout, size)
		if memory, isRaised := m.RequestOn(size); isRaised {
			command = command.WithMemory(memory)
		}
		submitted[run(command.Words()...)] = expectation{command.Words(), m.RateOn(size), m.Allowance}
	}
	for id, want := range submitted {
		var got string
		for range 300 {
			if got = run("sacct", "-nXP", "-o", "State,AllocTRES", "-j", id); strings.HasPrefix(got, "COMPLETED") {
				break
			}
			time.Sleep(time.Second)
		}
		// Slurm 22.05 can add fewer CPUs than its MaxMemPerCPU requires. The computed bill follows the documented rule, and is then higher.
		var billed, cpus, mib int
		_, err := fmt.Sscanf(got, "COMPLETED|billing=%d,cpu=%d,mem=%dM", &billed, &cpus, &mib)
		exceedsMaximum := err == nil && want.site.MaxMiBPerCPU > 0 && mib > cpus*want.site.MaxMiBPerCPU
		if exceedsMaximum && float64(billed) < want.rate {
			t.Logf("%s: computed %g, but Slurm has exceeded its maximum with %s", want.words[4:], want.rate, got)
			continue
		}
		if !strings.HasPrefix(got, fmt.Sprintf("COMPLETED|billing=%.0f,", want.rate)) {
			t.Errorf("%s: computed %g, but Slurm has %s", want.words[4:], want.rate, got)
		}
	}
}

func TestNoSizeThatProductionCanGetIsBilledMore(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 500 {
		billing := slurm.Billing{IsKnown: true, CPU: 1, MiB: random.Float64() / 1024, Combination: []slurm.Combination{slurm.Summed, slurm.MaxTRES}[random.IntN(2)]}
		r := Request{OwnSize: 16, Memory: Memory{
			Request: slurm.Memory{Per: slurm.PerNode, MiB: 1 + random.IntN(1<<16)}, Allowance: slurm.Allowance{Billing: billing},
			Layout: slurm.Layout{Unit: slurm.Core, CPUs: 1, OneNode: true, Own: 16},
		}}
		serial := 0.05 + 0.3*random.Float64()
		for size := 1; size <= 16; size *= 2 {
			r.Curve = append(r.Curve, Point{size, serial + (1-serial)/float64(size)})
		}
		bill := func(size int) float64 {
			return billing.Rate(slurm.Grant{CPUs: size, MiB: r.Memory.Request.MiB}) * r.Curve.SecondsOn(size)
		}
		result := 1 << random.IntN(4)
		for size := 1; size < 16; size++ {
			if r.Allows(size, result) && bill(size) > bill(16) {
				t.Fatalf("%+v: the size %d is allowed", r, size)
			}
			start := r.Size(result)
			coreHoursMislead := size < start && bill(size)/bill(start) > 1.001*float64(size)*r.Curve.SecondsOn(size)/(float64(start)*r.Curve.SecondsOn(start))
			if coreHoursMislead && !r.NeedsBill(size, result) {
				t.Fatalf("%+v: the size %d is left to its core hours", r, size)
			}
		}
		if r.Size(result) != result {
			r.Memory.Request.MiB = 16 * (1 + random.IntN(r.PayingMiB(result)/16))
			if r.Size(result) != result {
				t.Fatalf("%+v: the size %d does not pay", r, result)
			}
		}
	}
}
