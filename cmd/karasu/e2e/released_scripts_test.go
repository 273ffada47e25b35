package e2e

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
)

func TestReleasedScriptsKeepTheirMeaning(t *testing.T) {
	sinceRelease(t, "0.1.0", testClaimsAfterAStop)
}

// testClaimsAfterAStop runs two scripts on searches that a release has started. Each script also runs with the
// release if it was written for it, which shows that the test expects what that release did.
func testClaimsAfterAStop(_ *testing.T, r release, o *organisation) {
	o.configure("released", "[share]\npolicy = \"off\"\n")
	o.start()
	for _, job := range []string{"released", "ignoring", "obeying"} {
		o.startStoppedSearch(job)
	}
	if r.isBefore("0.5.0") {
		o.claimIgnoringTheStop("released")
	} else {
		o.claimObeyingTheStop("released")
	}
	o.stop()

	o.program = binary
	o.start()
	o.claimIgnoringTheStop("ignoring")
	o.claimObeyingTheStop("obeying")
}

// startStoppedSearch starts a search whose runs leave three sizes that cannot be the cheapest.
func (o *organisation) startStoppedSearch(job string) {
	o.t.Helper()
	table := "infrastructure,framework,algorithm,job,machine_type,nodes,runtime_s\n"
	for _, nodes := range []int{2, 3, 4, 5, 6, 8, 10, 12} {
		table += fmt.Sprintf("aws-ec2,spark,kmeans,%s,m5.xlarge,%d,%d\n", job, nodes, 90+5000/nodes)
	}
	o.importTable(table)
	const flags = " --solo --infrastructure aws-ec2 --framework spark --algorithm kmeans --target 30m --machine-types m5.xlarge --scale-outs 2,3,4,5,6,7,8,9,10,11,12"
	o.must(strings.Fields("search start --job " + job + flags)...)
}

// claim returns the number of nodes that search next --claim prints, and whether it advises to stop.
func (o *organisation) claim(job string) (nodes int, stop bool) {
	o.t.Helper()
	var next struct {
		Suggestion struct {
			Stop       bool
			Prediction struct {
				Configuration struct {
					ScaleOut int `json:"scale_out"`
				}
			}
		}
	}
	o.query(&next, "search", "next", "--job", job, "--claim")
	return next.Suggestion.Prediction.Configuration.ScaleOut, next.Suggestion.Stop
}

// claimIgnoringTheStop starts a fixed number of parallel trials, which must all get a size of their own.
func (o *organisation) claimIgnoringTheStop(job string) {
	o.t.Helper()
	var sizes []int
	for range 3 {
		nodes, _ := o.claim(job)
		sizes = append(sizes, nodes)
	}
	slices.Sort(sizes)
	if untried := []int{7, 9, 11}; !slices.Equal(sizes, untried) {
		o.t.Errorf("%s: three claims got %v nodes, want %v", job, sizes, untried)
	}
}

// claimObeyingTheStop ends at the first stop, and neither reports nor releases its claim.
func (o *organisation) claimObeyingTheStop(job string) {
	o.t.Helper()
	answers := func() object {
		return object{"search next": o.answer("search next --job " + job), "recommend": o.answer("recommend --job " + job)}
	}
	before := answers()
	if _, stop := o.claim(job); !stop {
		o.t.Fatalf("%s: the search has not stopped", job)
	}
	computationTimes := cmpopts.IgnoreMapEntries(func(key string, _ any) bool { return key == "milliseconds" })
	if diff := cmp.Diff(before, answers(), computationTimes); diff != "" {
		o.t.Errorf("%s: a claim that was not used changed an answer (-before +after):\n%s", job, diff)
	}
}
