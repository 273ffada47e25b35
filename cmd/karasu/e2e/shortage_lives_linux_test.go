package e2e

import (
	"bytes"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"maps"
	"math"
	"math/rand/v2"
	"net"
	"net/http"
	"net/http/httputil"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"google.golang.org/protobuf/proto"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

var (
	shortageLives = flag.Uint64("shortage-lives", 3, "number of generated lives with shortages")
	shortageSeed  = flag.Uint64("shortage-seed", 0, "seed of the first life with shortages")
)

// rentedTypes have one GPU each, and these prices in USD per hour.
var rentedTypes = map[string]float64{"g4dn.xlarge": 0.526, "g6.xlarge": 0.8048, "g5.xlarge": 1.006, "g6e.xlarge": 1.861, "g7e.2xlarge": 3.363}

// cloudLauncher finds its type in the file offers, with the seconds that it takes on one node and its exit code.
const cloudLauncher = `cd "$(dirname "$0")"
nodes=$2
set -- $(grep "^$1 " offers)
set -- $1 $(($2 * (nodes + 9) / (10 * nodes))) $3
echo "$@" >>attempts
[ -z "$KARASU_TRIAL" ] || [ $2 = 0 ] || echo $2 >"$KARASU_RUNTIME_FILE"
exit $3
`

// tenant has a job in an imitated cloud, in which no time passes.
type tenant struct {
	*organisation
	// nightly is the same home behind a proxy, which gives each report of a run the time that its attempt stands for.
	nightly *organisation
	dir     string
	seconds map[string]int
}

type cloudAttempt struct {
	machineType   string
	seconds, code int
}

func newTenant(t *testing.T, seconds map[string]int) *tenant {
	o := newHome(t, "acme")
	o.must("init", "--org", "acme", "--local", "--listen", "/ip4/127.0.0.1/tcp/0")
	o.start()
	return o.rents(seconds)
}

// rents gives a home a job that takes some seconds on each machine type. Call it only once for a home.
func (o *organisation) rents(seconds map[string]int) *tenant {
	t := o.t
	u := &tenant{organisation: o, dir: t.TempDir(), seconds: seconds}
	writeFile(t, u.dir, "launch", cloudLauncher)
	u.nightly = &organisation{t: t, home: filepath.Dir(u.home), program: u.program}
	listener, err := net.Listen("unix", filepath.Join(u.nightly.home, "karasu.sock"))
	if err != nil {
		t.Fatal(err)
	}
	server := &http.Server{Handler: &httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) {
			r.Out.URL.Scheme, r.Out.URL.Host = "http", r.In.Host
			if path.Base(r.In.URL.Path) == "FinishRun" {
				u.retime(r.Out)
			}
		},
		Transport: &http.Transport{DialContext: func(context.Context, string, string) (net.Conn, error) {
			return net.Dial("unix", filepath.Join(u.home, "karasu.sock"))
		}},
	}}
	go func() { _ = server.Serve(listener) }()
	t.Cleanup(func() { _ = server.Close() })
	return u
}

// retime replaces any runtime that a report states, including that of a refusal.
func (u *tenant) retime(r *http.Request) {
	body, _ := io.ReadAll(r.Body) // the daemon rejects a partial one
	report, attempts := new(karasuv1.FinishRunRequest), u.attempts()
	if proto.Unmarshal(body, report) == nil && report.GetRuntimeSeconds() > 0 {
		report.RuntimeSeconds = float64(attempts[len(attempts)-1].seconds)
		body, _ = proto.Marshal(report)
	}
	r.Body, r.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
}

// refuses sets the types that are unavailable, with the seconds that each refusal takes. It clears the attempts.
func (u *tenant) refuses(refusals map[string]int) {
	var offers strings.Builder
	for name, seconds := range u.seconds {
		if wait, isRefused := refusals[name]; isRefused {
			fmt.Fprintln(&offers, name, wait, 69)
		} else {
			fmt.Fprintln(&offers, name, seconds, 0)
		}
	}
	writeFile(u.t, u.dir, "offers", offers.String())
	writeFile(u.t, u.dir, "attempts", "")
}

func (u *tenant) attempts() (all []cloudAttempt) {
	text, _ := os.ReadFile(filepath.Join(u.dir, "attempts")) // refuses has written it
	for line := range strings.Lines(string(text)) {
		var a cloudAttempt
		_, _ = fmt.Sscan(line, &a.machineType, &a.seconds, &a.code)
		all = append(all, a)
	}
	return all
}

// completed returns the types of the attempts that got their machines.
func (u *tenant) completed() (names []string) {
	for _, a := range u.attempts() {
		if a.code == 0 {
			names = append(names, a.machineType)
		}
	}
	return names
}

func (u *tenant) withLauncher(line string) []string {
	return append(strings.Fields(line), "--", "sh", filepath.Join(u.dir, "launch"), "{machine_type}", "{nodes}")
}

func (u *tenant) usd(machineTypes ...string) (sum float64) {
	for _, name := range machineTypes {
		sum += rentedTypes[name] * float64(u.seconds[name]) / 3600
	}
	return sum
}

// search measures every available type, and returns the result and the cost of all trials so far.
func (u *tenant) search(targetSeconds int) (best string, usd float64) {
	line := fmt.Sprintf("search run --json --job bert --infrastructure aws-ec2 --framework pytorch --algorithm bert --nodes 1 --min-runs 10 --target %ds --machine-types %s",
		targetSeconds, strings.Join(slices.Sorted(maps.Keys(rentedTypes)), ","))
	out, notes, _ := u.run(u.withLauncher(line)...) // it fails if no available type is in time
	var result struct {
		Best string
		Cost float64 `json:"search_cost"`
	}
	if err := json.Unmarshal([]byte(out), &result); err != nil {
		u.t.Fatalf("%v: %s", err, notes)
	}
	return strings.TrimPrefix(result.Best, "1x"), result.Cost
}

func (u *tenant) night(flags string) (notes string, code int) {
	_, notes, code = u.nightly.run(u.withLauncher("run --job bert --no-detached " + flags)...)
	return notes, code
}

// answers returns what the commands say about the job's size and its next run.
func (u *tenant) answers() map[string]any {
	var advice struct{ Predictions []any }
	var tuning struct {
		Next, Baseline any
		State, Reason  string
		Harmed         int `json:"harmed_runs"`
		Excused        int `json:"excused_runs"`
	}
	var search struct{ State struct{ Incumbent any } }
	u.query(&advice, "recommend", "--job", "bert")
	u.query(&struct{ Tuning any }{&tuning}, "tune", "status", "--job", "bert")
	u.query(&search, "search", "status", "--job", "bert")
	if len(advice.Predictions) == 0 || tuning.Next == nil || search.State.Incumbent == nil {
		u.t.Fatalf("an answer is missing: %+v, %+v, %+v", advice, tuning, search)
	}
	return map[string]any{"recommend": advice, "tune status": tuning, "search status": search}
}

// TestLivesWithShortages checks these laws in a cloud that refuses machine types at random, at once or after minutes:
//
//  1. A search has the best result among the available types, and pays only for the trials that got their machines.
//  2. A night gets the cheapest available size that has met the target, and fails only if there is none.
//  3. No refusal is stored, counted or published.
//  4. Afterwards, all answers equal those of a home that had only the nights without a shortage.
//  5. A pinned or stated size never changes.
func TestLivesWithShortages(t *testing.T) {
	if testing.Short() {
		t.Skip("starts daemons")
	}
	t.Parallel()
	for seed := *shortageSeed; seed < *shortageSeed+*shortageLives; seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			live := liveWithShortages
			if seed%3 == 2 {
				live = tuneWithShortages
			}
			live(t, rand.New(rand.NewPCG(seed, 69)))
		})
	}
}

func liveWithShortages(t *testing.T, random *rand.Rand) {
	// The costs lie a quarter apart, and the target between two runtimes, so that no noise decides.
	names, seconds := slices.Sorted(maps.Keys(rentedTypes)), map[string]int{}
	random.Shuffle(len(names), func(i, k int) { names[i], names[k] = names[k], names[i] })
	for rank, name := range names {
		seconds[name] = int(math.Pow(1.25, float64(rank)) * 0.4 / rentedTypes[name] * 3600)
	}
	runtimes := slices.Sorted(maps.Values(seconds))
	target := 2 * runtimes[len(runtimes)-1]
	for i := len(runtimes) - 2; i > 0; i-- {
		if 2*runtimes[i+1] > 3*runtimes[i] && random.IntN(3) > 0 {
			target = runtimes[i] * 7 / 5
			break
		}
	}
	drawRefusals := func() map[string]int {
		refusals := map[string]int{}
		for _, name := range names {
			if random.IntN(2) == 0 {
				refusals[name] = random.IntN(2) * (120 + random.IntN(600))
			}
		}
		return refusals
	}
	bestWithout := func(refusals map[string]int) string {
		for _, name := range names {
			if _, isRefused := refusals[name]; !isRefused && seconds[name] <= target {
				return name
			}
		}
		return ""
	}
	result := bestWithout(nil)
	t.Logf("runtimes %v, target %d, result %s", seconds, target, result)

	u, twin := newTenant(t, seconds), newTenant(t, seconds)
	var tried []string
	for _, refusals := range []map[string]int{drawRefusals(), nil} {
		u.refuses(refusals)
		best, usd := u.search(target)
		tried = append(tried, u.completed()...)
		if best != bestWithout(refusals) || math.Abs(usd/u.usd(tried...)-1) > 0.001 {
			t.Fatalf("without %v, the search has found %q for $%g in %v", refusals, best, usd, u.attempts())
		}
	}
	twin.refuses(nil)
	if best, _ := twin.search(target); best != result {
		t.Fatalf("the twin has found %q", best)
	}

	const nights = 8
	completed := 0
	for night := range nights {
		refusals := drawRefusals()
		if night == nights-1 {
			refusals = nil
		}
		u.refuses(refusals)
		notes, code := u.night("")
		want := bestWithout(refusals)
		if got := strings.Join(u.completed(), " "); got != want || (code == 0) != (want != "") {
			t.Fatalf("night %d without %v ran on %q with exit code %d, want %q: %v\n%s", night, refusals, got, code, want, u.attempts(), notes)
		}
		if code == 0 {
			completed++
		}
		if want == result {
			twin.refuses(nil)
			twin.night("")
		} else if want != "" && !strings.Contains(notes, "second choice") {
			t.Errorf("the run does not say that it got a second choice:\n%s", notes)
		}
	}
	// The twin has made its trials in another order, which changes a forecast by about a thousandth.
	if d := cmp.Diff(twin.answers(), u.answers(), cmpopts.EquateApprox(0.01, 0)); d != "" {
		t.Errorf("the answers differ (-without +with shortages):\n%s", d)
	}

	var list struct{ Runs []storedRun }
	var status struct {
		Tuning struct{ Savings struct{ Runs, Failures int } }
	}
	u.query(&list, "runs", "list")
	u.query(&status, "tune", "status", "--job", "bert")
	isRefusal := func(r storedRun) bool {
		return r.Outcome != "OUTCOME_OK" || r.Seconds != float64(seconds[r.Configuration.MachineType])
	}
	if counted := status.Tuning.Savings; slices.ContainsFunc(list.Runs, isRefusal) || len(list.Runs) != len(tried)+completed || counted.Runs != completed || counted.Failures > 0 {
		t.Errorf("after %d trials and %d nights, the home has %+v and counts %+v", len(tried), completed, list.Runs, counted)
	}
	var approval struct{ Doubts []any }
	if u.query(&approval, "share", "approve", "--job", "bert", "--yes"); len(approval.Doubts) > 0 { // no peer has published that name
		t.Errorf("the job's runs were in doubt: %v", approval.Doubts)
	}
	if preview := u.must("share", "preview", "--json"); !strings.Contains(preview, result) || failedRuns.MatchString(preview) {
		t.Errorf("the job's record is missing or has a failure:\n%s", preview)
	}

	u.must("tune", "pin", "--job", "bert", "--nodes", "1")
	for _, flags := range []string{"", "--baseline 1x" + names[len(names)-1]} {
		u.refuses(map[string]int{result: 0, names[len(names)-1]: 0})
		if notes, code := u.night(flags); code != 69 || len(u.attempts()) != 1 {
			t.Errorf("a size of the user's had the attempts %v:\n%s", u.attempts(), notes)
		}
	}
}

// tuneWithShortages has an ordinary search on several nodes, which leaves sizes for tuning to try. Only laws 2 and 3 can be
// checked without knowing those sizes.
func tuneWithShortages(t *testing.T, random *rand.Rand) {
	const target, nights = 1800, 20
	names, seconds := slices.Sorted(maps.Keys(rentedTypes)), map[string]int{}
	for _, name := range names {
		seconds[name] = int((0.8 + random.Float64()) / rentedTypes[name] * 3600)
	}
	u := newTenant(t, seconds)
	u.refuses(nil)
	u.must(u.withLauncher(fmt.Sprintf("search run --job bert --infrastructure aws-ec2 --framework pytorch --algorithm bert --nodes 1,2,4,8 --min-runs 5 --target %ds --machine-types %s",
		target, strings.Join(names, ",")))...)
	attempts := u.attempts()
	for night := range nights {
		refusals := map[string]int{names[random.IntN(len(names))]: 0, names[random.IntN(len(names))]: 300}
		isAvailable := func(a cloudAttempt) bool {
			_, isRefused := refusals[a.machineType]
			return a.code == 0 && a.seconds <= target && !isRefused
		}
		u.refuses(refusals)
		if notes, code := u.night(""); code != 0 && slices.ContainsFunc(attempts, isAvailable) {
			t.Fatalf("night %d without %v has failed after %v:\n%s", night, refusals, attempts, notes)
		}
		attempts = append(attempts, u.attempts()...)
	}
	var list struct{ Runs []storedRun }
	u.query(&list, "runs", "list")
	completed := slices.DeleteFunc(attempts, func(a cloudAttempt) bool { return a.code != 0 })
	if len(list.Runs) != len(completed) || slices.ContainsFunc(list.Runs, func(r storedRun) bool { return r.Outcome != "OUTCOME_OK" }) {
		t.Errorf("the home has %+v after %v", list.Runs, completed)
	}
}

var failedRuns = regexp.MustCompile(`"failed_runs": [1-9]`)
