package e2e

import (
	"encoding/json"
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
)

var (
	moneyCount = flag.Uint64("money-journeys", 4, "number of generated sequences of edits whose trials are added up")
	moneySeed  = flag.Uint64("money-seed", 0, "seed of the first of those")
)

const (
	defaultMaxCostUSD = 50
	usdPerNodeHour    = 0.768 // of m5.4xlarge
)

// nightlySearch repeats a search with the default limits. Its job's first argument is its work, and its second changes nothing.
type nightlySearch struct {
	*workplace
	isPriced bool
	versions int
	// ofVersion is what the trials of the job's present version have cost, and ofCommand those of its present command.
	ofVersion, ofCommand float64
}

func newNightlySearch(t *testing.T, o *organisation, isPriced bool) *nightlySearch {
	const script = `seconds=$(((3000 + 9000 / $1) * $2 / 100)); echo $(($1 * seconds)) >>node-seconds; echo $seconds >$KARASU_RUNTIME_FILE`
	return &nightlySearch{workplace: newWorkplace(t, o, script), isPriced: isPriced, versions: 1}
}

// call makes one call, and returns the cost that it reports. isPending is true while the call's command is being measured.
func (n *nightlySearch) call(percent, counter int, isEdit bool) (reported float64, isPending bool) {
	flags, rate := "", 1.0
	if n.isPriced {
		flags, rate = "--infrastructure aws-ec2 --framework mpi --algorithm flow --machine-types m5.4xlarge ", usdPerNodeHour
	}
	writeFile(n.t, n.folder, "node-seconds", "")
	var answer struct {
		Cost  float64 `json:"search_cost"`
		State struct{ Check struct{ Outcome string } }
	}
	line := fmt.Sprintf("search run --job etl %s--nodes 2,4,6,8,12,16 --target 100m --json -- sh md.sh {nodes} %d out-%d", flags, percent, counter)
	if err := json.Unmarshal([]byte(n.line(line)), &answer); err != nil {
		n.t.Fatal(err)
	}
	if isEdit {
		n.ofCommand = 0
	}
	ran, _ := os.ReadFile(filepath.Join(n.folder, "node-seconds"))
	for _, field := range strings.Fields(string(ran)) {
		nodeSeconds, _ := strconv.ParseFloat(field, 64)
		n.ofVersion, n.ofCommand = n.ofVersion+rate*nodeSeconds/3600, n.ofCommand+rate*nodeSeconds/3600
	}
	var job struct {
		Workloads []struct{ Versions []struct{} }
	}
	n.query(&job, "jobs", "show", "etl")
	if versions := len(job.Workloads[0].Versions); versions > n.versions {
		n.versions, n.ofVersion = versions, n.ofCommand
	}
	n.t.Logf("work %d, counter %d: version %d has cost %.1f, and the search reports %+v", percent, counter, n.versions, n.ofVersion, answer)
	return answer.Cost, answer.State.Check.Outcome == "pending"
}

func (n *nightlySearch) checkCost(reported float64) {
	n.t.Helper()
	if math.Abs(reported-n.ofVersion) > 0.01*n.ofVersion || n.isPriced && n.ofVersion > defaultMaxCostUSD {
		n.t.Fatalf("the trials of version %d have cost %.2f, and the search reports %.2f", n.versions, n.ofVersion, reported)
	}
}

// TestEditsDoNotRenewMoney checks that the trials of a version cost at most the default limit, and that the search reports their
// sum, in USD or in core hours. A change makes the job faster, because a trial that states its runtime cannot be stopped.
func TestEditsDoNotRenewMoney(t *testing.T) {
	t.Parallel()
	for i := range *moneyCount {
		seed := *moneySeed + i
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			n, random := newNightlySearch(t, newLocalHome(t, "uni", ""), seed%4 != 3), rand.New(rand.NewPCG(seed, 8))
			percent, counter := 100+random.IntN(30), 0
			for night := range 8 {
				percentBefore, counterBefore := percent, counter
				switch event := random.IntN(8); {
				case night == 0, event == 0:
				case event == 1 && percent > 20:
					percent /= 2
				case event == 2:
					counter = 0
				default:
					counter = night
				}
				if reported, isPending := n.call(percent, counter, percent != percentBefore || counter != counterBefore); !isPending {
					n.checkCost(reported)
				}
			}
		})
	}
}

// Release 0.13.0 renewed the money with each edit, and 0.12.0 did not take a counter for one.
func TestReleasedNightlySearchKeepsItsCost(t *testing.T) {
	sinceRelease(t, "0.12.0", func(t *testing.T, _ release, o *organisation) {
		n := newNightlySearch(t, o, true)
		for night := range 2 {
			n.call(100, night, true)
		}
		n.upgrade()
		for night := 2; night < 7; night++ {
			reported, _ := n.call(100, night, true)
			n.checkCost(reported)
		}
	})
}
