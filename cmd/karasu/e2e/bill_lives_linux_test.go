package e2e

import (
	"cmp"
	"encoding/json"
	"flag"
	"fmt"
	"html"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protojson"

	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

var (
	billedLives = flag.Uint64("billed-lives", 3, "number of generated lives of a job that Slurm bills")
	billedSeed  = flag.Uint64("billed-seed", 0, "seed of the first of those lives")
)

// billingHours returns those of a line of [billedJob.billed].
func billingHours(line string) float64 {
	var partition string
	var billing, seconds float64
	_, _ = fmt.Sscan(line, &partition, &billing, &seconds)
	return billing * (seconds / 3600)
}

// decide runs a command that submits jobs, and notes their sizes.
func (j *billedJob) decide(command string) (output string) {
	j.t.Helper()
	before := len(j.billed())
	stdout, stderr, code := j.run(strings.Fields(command + submitMD)...)
	if output = stdout + stderr; code != 0 && !strings.Contains(output, "has no answer") {
		j.t.Fatalf("karasu %s: exit code %d:\n%s", command, code, output)
	}
	j.t.Logf("karasu %s\n%s", command, output)
	j.statesOneUnit(command, output)
	if slices.ContainsFunc(j.billed()[before:], j.isDearerThanOwnCores) {
		j.shrankAtALoss = append(j.shrankAtALoss, len(j.decisions))
	}
	j.decisions = append(j.decisions, fmt.Sprint(command, j.billed()[before:]))
	return output
}

// isDearerThanOwnCores judges a line of [billedJob.billed]. It is false unless the job counts cores.
func (j *billedJob) isDearerThanOwnCores(line string) bool {
	const own = 8
	p := j.partitions[0]
	ownSeconds := float64(j.inputMB * (10 + 90/own) / p.speed)
	var billing, seconds float64
	_, _ = fmt.Sscanf(line, p.name+" %g %g", &billing, &seconds)
	return j.unit == "core" && seconds > ownSeconds && billing*seconds > j.rate(p.name, own)*ownSeconds
}

// billed returns the partition, the billing and the seconds of each job so far.
func (j *billedJob) billed() []string {
	text, _ := os.ReadFile(filepath.Join(j.slurm, "billed")) // it is missing until a job has run
	return slices.Collect(strings.Lines(string(text)))
}

var otherUnit = regexp.MustCompile(`(?i)[\d.]+ (core|GPU) hours|lowest core hours|CORE HOURS  |\$\d`)

func (j *billedJob) statesOneUnit(source, text string) {
	j.t.Helper()
	if found := otherUnit.FindString(text); found != "" && !j.isPriced && !j.hasAnyUnit {
		j.t.Errorf("%s states %q:\n%s", source, found, text)
	}
}

// answers returns the size that recommend names for the job's own target and for two others. It checks the cost of
// every size in every answer.
func (j *billedJob) answers() (sizes []string) {
	j.t.Helper()
	for _, command := range []string{"recommend", "recommend --target 12m", "recommend --target 2h", "predict", "predict sweep", "search status", "analyze"} {
		isRecommendation := strings.HasPrefix(command, "recommend")
		if j.isPriced && !isRecommendation {
			continue
		}
		text := j.line(command + " --job md --json")
		if isRecommendation {
			var answer struct{ Predictions []struct{ Configuration any } }
			if err := json.Unmarshal([]byte(text), &answer); err != nil {
				j.t.Fatal(err)
			}
			sizes = append(sizes, fmt.Sprint(answer.Predictions[0]))
		}
		if j.isPriced {
			continue
		}
		var answer any
		if err := json.Unmarshal([]byte(text), &answer); err != nil || j.checkCosts(command, answer) == 0 || !strings.Contains(text, `"billing-hours"`) {
			j.t.Errorf("%s has no billing hours (%v):\n%s", command, err, text)
		}
	}
	return sizes
}

// checkCosts compares each cost in some JSON with Slurm's, and returns their number.
func (j *billedJob) checkCosts(command string, value any) (checked int) {
	switch v := value.(type) {
	case []any:
		for _, item := range v {
			checked += j.checkCosts(command, item)
		}
	case map[string]any:
		for key, item := range v {
			// The first two name no machine type, the third has no runtime, and past runs keep the rates of their time.
			if !slices.Contains([]string{"scaling", "spending", "ruled_out", "history"}, key) {
				checked += j.checkCosts(command, item)
			}
		}
		hours, isBilled := v["billing_hours"].(float64)
		if _, hasCores := v["core_hours"]; !isBilled && !hasCores {
			return checked
		}
		run, size := v, v
		if nested, isStep := v["run"].(map[string]any); isStep {
			run = nested
		}
		if nested, hasConfiguration := run["configuration"].(map[string]any); hasConfiguration {
			size = nested
		}
		scaleOut := cmp.Or(size["scale_out"], size["nodes"]).(float64)
		want := j.rate(size["machine_type"].(string), int(scaleOut)) * run["runtime_seconds"].(float64) / 3600
		if math.Abs(hours-want) > 1e-3*want {
			j.t.Errorf("%s states %g billing hours instead of %g: %v", command, hours, want, v)
		}
		checked++
	}
	return checked
}

// texts checks that all commands and pages state billing hours, and that they agree on those of the next run.
func (j *billedJob) texts() {
	j.t.Helper()
	if j.isPriced {
		return
	}
	texts := map[string]string{"the search's page": j.page("search?name=md"), "the job's page": j.page("job?name=md")}
	for _, command := range []string{"recommend --job md --explain", "predict sweep --job md", "search status --job md", "analyze --job md", "search list"} {
		texts[command] = j.line(command)
	}
	for source, text := range texts {
		if j.statesOneUnit(source, text); !strings.Contains(strings.ToLower(text), "billing hours") {
			j.t.Errorf("%s states no billing hours:\n%s", source, text)
		}
	}
	if len(j.nights) == 0 {
		return
	}
	texts["tune status --job md"] = j.line("tune status --job md")
	for _, source := range []string{"tune status --job md", "analyze --job md", "the job's page"} {
		for _, hours := range j.nights[max(0, len(j.nights)-2):] {
			if want := report.InBillingHours.Amount(hours); !strings.Contains(texts[source], want) {
				j.t.Errorf("%s lacks a run of %s:\n%s", source, want, texts[source])
			}
		}
	}
	texts["tune status"], texts["the page of jobs"] = j.line("tune status"), j.page("jobs")
	savings := j.tuning().GetSavings()
	for _, source := range []string{"tune status", "tune status --job md", "analyze --job md", "the job's page"} {
		text := html.UnescapeString(texts[source])
		if !strings.Contains(text, report.SavingsHeadline(savings)) || strings.Contains(text, "no price for") {
			j.t.Errorf("%s has another saving than %v:\n%s", source, savings, text)
		}
	}
	for source, text := range texts {
		j.statesOneUnit(source, text)
	}
}

func (j *billedJob) tuning() *karasuv1.TuningStatus {
	j.t.Helper()
	var answer karasuv1.GetTuningResponse
	if err := protojson.Unmarshal([]byte(j.line("tune status --job md --json")), &answer); err != nil {
		j.t.Fatal(err)
	}
	return answer.GetTuning()
}

// savings checks that each production run has cost what Slurm billed. It returns the amounts that the twin must share,
// in billing hours. The twin applies new prices to earlier runs, so these are left out after an edit.
func (j *billedJob) savings() string {
	j.t.Helper()
	if len(j.nights) == 0 {
		return ""
	}
	status, scale := j.tuning(), 1.0
	s, total := status.GetSavings(), &karasuv1.SavedHours{}
	var runs []*karasuv1.RunCost
	for _, e := range status.GetHistory() {
		if j.isPriced {
			e.Hours = &karasuv1.RunCost{Cost: e.CostUsd, BaselineCost: e.BaselineCostUsd, Margin: e.GetMarginUsd()}
		}
		runs = append(runs, e.GetHours())
	}
	switch {
	case len(runs) != len(j.nights):
		j.t.Fatalf("%d nights have left %v", len(j.nights), status)
	case j.isPriced:
		scale = hoursPerDollar
		total = &karasuv1.SavedHours{ComparedRuns: s.GetRuns() - s.GetUnpricedRuns(), BaselineCost: s.GetBaselineCostUsd(), Saved: s.GetSavedUsd(), Margin: s.GetMarginUsd()}
	case len(s.GetHours()) != 1 || s.GetHours()[0].GetCostUnit() != "billing-hours" || s.GetCostUsd() != 0:
		j.t.Errorf("the savings are not in billing hours alone: %v", s)
	default:
		total = s.GetHours()[0]
	}
	text := "savings:"
	for i, run := range runs {
		if !j.isPriced && math.Abs(run.GetCost()-j.nights[i]) > 1e-9 {
			j.t.Errorf("night %d was billed %g hours, and has %v", i, j.nights[i], run)
		}
		if i >= j.nightsBeforeEdit {
			text += fmt.Sprintf(" %.5f for %.5f ± %.5f,", scale*run.GetCost(), scale*run.GetBaselineCost(), scale*run.GetMargin())
		}
	}
	if j.nightsBeforeEdit == 0 {
		text += fmt.Sprintf(" %.5f of %.5f ± %.5f in %d runs", scale*total.GetSaved(), scale*total.GetBaselineCost(), scale*total.GetMargin(), total.GetComparedRuns())
	}
	j.t.Log(text)
	return text
}

// leaveBaseline measures the baseline, and then runs on another size, so that a saving or a loss must be stated.
func (j *billedJob) leaveBaseline() {
	j.t.Helper()
	baseline := j.tuning().GetBaseline()
	other := baseline.GetScaleOut() / 2
	if other < 2 {
		other = 2 * baseline.GetScaleOut()
	}
	for _, size := range []uint32{baseline.GetScaleOut(), baseline.GetScaleOut(), baseline.GetScaleOut(), other} {
		j.line(fmt.Sprintf("tune pin --job md --machine-type %s --nodes %d", baseline.GetMachineType(), size))
		j.night()
	}
	if status := j.line("tune status --job md"); !j.isPriced && !statedEffect.MatchString(status) {
		j.t.Errorf("another size has no effect:\n%s", status)
	}
}

var statedEffect = regexp.MustCompile(`Tuning has (saved \S+ of|cost) \S+ billing hours`)

// whileBusy lets some of Slurm's commands time out.
func (j *billedJob) whileBusy(pattern string, do func()) {
	path := writeFile(j.t, j.slurm, "busy", pattern)
	do()
	if err := os.Remove(path); err != nil {
		j.t.Fatal(err)
	}
}

func (j *billedJob) live(random *rand.Rand) {
	var total float64
	output := j.search("")
	for _, line := range j.billed() {
		total += billingHours(line)
	}
	if want := fmt.Sprintf("The search cost %.3g billing hours", total); !j.isPriced && total < 999 && !strings.Contains(output, want) {
		j.t.Errorf("the search does not say %q", want)
	}
	searchedMB := j.inputMB
	busy := func() string { return []string{"show partition .", "scontrol", "sinfo", "oneliner"}[random.IntN(4)] }
	events := []func(){
		j.night,
		func() { j.whileBusy(busy(), j.night) },
		func() {
			j.inputMB += j.inputMB / 2
			j.writeScript()
			j.night()
			j.night()
		},
		func() {
			j.gib, j.nightsBeforeEdit = 4*j.gib, len(j.nights)
			j.writeScript()
			j.night()
		},
		func() {
			searchedMB = j.inputMB
			j.search("--restart")
		},
		func() {
			presentMB := j.inputMB
			j.inputMB = searchedMB
			j.writeScript()
			j.search("")
			before, jobs := j.answers(), len(j.billed())
			j.whileBusy(busy(), func() { j.search("") })
			if after := j.answers(); !slices.Equal(before, after) || len(j.billed()) != jobs {
				j.t.Errorf("a failed question has changed %q to %q, with %d trials", before, after, len(j.billed())-jobs)
			}
			j.inputMB = presentMB
			j.writeScript()
		},
	}
	check := func() {
		j.decisions = append(append(j.decisions, j.answers()...), j.savings())
		j.texts()
	}
	for _, i := range random.Perm(len(events)) {
		check()
		events[i]()
	}
	check()
	j.leaveBaseline()
	check()
}

// TestLivesOfABilledJob checks these laws through searches, restarts, growing inputs, edits and failing questions:
//
//  1. All commands and pages state billing hours, and those of each size are Slurm's.
//  2. A question that Slurm does not answer changes no answer.
//  3. The job gets the same sizes as a twin with prices in proportion to its rates, and savings in that proportion. A fixed
//     price for each cluster stands for the memory of a job that counts cores.
//  4. Each production run keeps the cost that Slurm has billed for it.
func TestLivesOfABilledJob(t *testing.T) {
	t.Parallel()
	for i := range *billedLives {
		seed := *billedSeed + i
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			live := func(isPriced bool) billedJob {
				random := rand.New(rand.NewPCG(seed, 7))
				j := drawBilledJob(seed, random)
				j.isPriced = isPriced
				t.Logf("%+v", j)
				j.install(t, newLocalHome(t, "uni", ""))
				j.live(random)
				j.stop()
				return j
			}
			billed, twin := live(false).decisions, live(true)
			for step, priced := range twin.decisions {
				switch {
				case billed[step] == priced:
				// Production never gets a smaller size that is billed more than the script's own. The twin's Slurm does
				// not show the weight of its memory, so it lacks that guard, and has other runs from then on.
				case slices.Contains(twin.shrankAtALoss, step):
					t.Logf("the twin has left the job at step %d of %d", step, len(billed))
					return
				default:
					t.Fatalf("at step %d, the weights lead to\n%s\nand the prices to\n%s", step, billed[step], priced)
				}
			}
		})
	}
}
