package e2e

import (
	"encoding/json"
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

var (
	answerHomes = flag.Uint64("answer-homes", 1, "number of generated homes whose answers are compared across outlets")
	answerSeed  = flag.Uint64("answer-seed", 0, "seed of the first of those")
)

// inquiry is a question that the command, Python and, without an efficiency, a job's page can all ask.
type inquiry struct {
	Job        string  `json:"job"`
	Target     float64 `json:"target"`
	InputBytes float64 `json:"input_bytes"`
	Efficiency float64 `json:"efficiency"`
}

func (q inquiry) command(more ...string) []string {
	words := []string{"recommend", "--job", q.Job}
	for flag, value := range map[string]string{"--target": fmt.Sprint(q.Target, "s"), "--input": fmt.Sprint(q.InputBytes/1e9, "GB"), "--efficiency": fmt.Sprint(100*q.Efficiency, "%")} {
		if !strings.HasPrefix(value, "0") {
			words = append(words, flag, value)
		}
	}
	return append(words, more...)
}

func (q inquiry) page() string {
	form := url.Values{"name": {q.Job}}
	if q.Target > 0 {
		form.Set("deadline", fmt.Sprint(q.Target, "s"))
	}
	if q.InputBytes > 0 {
		form.Set("input", fmt.Sprint(q.InputBytes/1e9, "GB"))
	}
	return "job?" + form.Encode()
}

// TestEveryOutletNamesOneSize checks, for jobs from logs, tables, searches and tuning, that the JSON, the text, a format,
// Python and the job's page name the same size and cost, or that none of them does.
func TestEveryOutletNamesOneSize(t *testing.T) {
	if testing.Short() {
		t.Skip("starts daemons")
	}
	t.Parallel()
	for seed := *answerSeed; seed < *answerSeed+*answerHomes; seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			o := newLocalHome(t, "acme", "[naming]\nautomatic = true\n")
			o.start()
			random := rand.New(rand.NewPCG(seed, 153))
			questions := slices.Concat(o.addLoggedJobs(random), o.addTables(random), o.addSearchedJobs(random))
			inPython, seen := o.bestInPython(questions), map[string]bool{}
			for i, q := range questions {
				r := &karasuv1.RecommendResponse{}
				if err := protojson.Unmarshal([]byte(o.must(q.command("--json")...)), r); err != nil {
					t.Fatal(err)
				}
				t.Log(q, r.GetAnswer().GetAction(), r.GetAnswer().GetReason(), report.Configuration(report.SizeForScripts(r.GetAnswer())))
				seen[r.GetAnswer().GetAction().String()], seen[r.GetAnswer().GetReason().String()] = true, true
				for _, fault := range []string{o.faultOfScripts(q, r, inPython[i]), o.faultOfText(q, r), o.faultOfPage(q, r)} {
					if fault != "" {
						t.Errorf("karasu %s answers %v, but %s", strings.Join(q.command(), " "), r.GetAnswer(), fault)
					}
				}
			}
			for _, kind := range []string{"ACTION_USE", "ACTION_KEEP", "ACTION_RELEASE_IDLE", "REASON_ANALYSIS", "REASON_RANKING", "REASON_EFFICIENCY", "REASON_SEARCH_RESULT", "REASON_IN_DOUBT", "REASON_OBJECTION"} {
				if !seen["ANSWER_"+kind] {
					t.Errorf("no answer has %s", kind)
				}
			}
		})
	}
}

// addLoggedJobs imports Spark's logs, and asks for each job as it is, and with a target that may be impossible.
func (o *organisation) addLoggedJobs(random *rand.Rand) (questions []inquiry) {
	o.must("import", "spark", manualRoot+"/scripts/sparklogs/simulated")
	var fleet struct {
		Jobs []struct {
			Job            string  `json:"job"`
			RuntimeSeconds float64 `json:"runtime_seconds"`
			InputBytes     float64 `json:"input_bytes"`
		}
	}
	o.query(&fleet, "analyze")
	for _, j := range fleet.Jobs {
		tight := inquiry{Job: j.Job, Target: math.Ceil(j.RuntimeSeconds*[]float64{0.02, 0.1, 0.7}[random.IntN(3)]) + 1}
		if j.InputBytes > 0 {
			tight.InputBytes = 1e9 * math.Ceil(j.InputBytes/1e9*(1+9*random.Float64()))
		}
		questions = append(questions, inquiry{Job: j.Job}, tight)
	}
	return questions
}

// drawCurve returns the runtimes of a job that scales, or that ends early on the smallest size.
func drawCurve(random *rand.Rand, crashes bool) func(nodes int) float64 {
	work, serial := 8000+24000*random.Float64(), 0.02+0.1*random.Float64()
	return func(nodes int) float64 {
		if crashes && nodes <= 2 {
			return math.Round(work / 20)
		}
		return math.Round(work * (serial + 1/float64(nodes)))
	}
}

// addTables imports sound and doubtful curves, each as a dated history and as an undated benchmark.
func (o *organisation) addTables(random *rand.Rand) (questions []inquiry) {
	for i := range 4 {
		job, seconds, isDated := fmt.Sprint("table-", i), drawCurve(random, i%2 == 1), i < 2
		table := "job,infrastructure,framework,algorithm,machine_type,nodes,runtime_seconds,start\n"
		sizes := []int{2, 4, 8, 16}
		if isDated {
			sizes = append(sizes, 16, 16, 16)
		}
		for day, nodes := range sizes {
			start := ""
			if isDated {
				start = time.Now().AddDate(0, 0, day-8).UTC().Format(time.RFC3339)
			}
			table += fmt.Sprintf("%s,aws-ec2,mpi,gromacs,m5.xlarge,%d,%g,%s\n", job, nodes, seconds(nodes)+float64(day), start)
		}
		o.must("import", "csv", writeFile(o.t, o.t.TempDir(), "runs.csv", table))
		questions = append(questions, inquiry{Job: job}, inquiry{Job: job, Target: math.Round(1.2 * seconds(8))}, inquiry{Job: job, Target: 5}, inquiry{Job: job, Efficiency: 0.7})
	}
	return questions
}

// addSearchedJobs searches sound and doubtful jobs, with and without a baseline, and runs them in production. One loses its first run there.
func (o *organisation) addSearchedJobs(random *rand.Rand) (questions []inquiry) {
	for i := range 5 {
		job, seconds, folder := fmt.Sprint("searched-", i), drawCurve(random, i >= 3), o.t.TempDir()
		script := "#!/bin/sh\n[ ! -e \"${0%/*}/broken\" ] || exit 1\ncase $1 in\n"
		for _, nodes := range []int{2, 4, 8, 16} {
			script += fmt.Sprintf("%d) seconds=%g;;\n", nodes, seconds(nodes))
		}
		script += "*) seconds=9999;;\nesac\n[ -z \"$KARASU_RUNTIME_FILE\" ] || echo $seconds >\"$KARASU_RUNTIME_FILE\"\n"
		command := []string{"--", "sh", writeFile(o.t, folder, "job.sh", script), "{nodes}"}
		search := []string{"search", "run", "--job", job, "--infrastructure", "aws-ec2", "--framework", "mpi", "--algorithm", "lammps", "--machine-types", "m5.xlarge", "--nodes", "2,4,8,16", "--min-runs", "4", "--max-cost", "1000", "--no-stoppable"}
		if hasBaseline := i != 0 && i != 3; hasBaseline {
			search = append(search, "--baseline", "16xm5.xlarge")
		}
		o.must(append(search, command...)...)
		if i == 2 {
			writeFile(o.t, folder, "broken", "")
		}
		if runsInProduction := i == 1 || i == 2; runsInProduction {
			o.run(append([]string{"run", "--job", job}, command...)...)
		}
		questions = append(questions, inquiry{Job: job}, inquiry{Job: job, Target: 5})
	}
	return questions
}

// pythonsBest is Recommendation.best, or zero if that raises LookupError.
type pythonsBest struct {
	Size    string
	CostUSD float64
}

func (o *organisation) bestInPython(questions []inquiry) (answers []pythonsBest) {
	const program = `
import json, sys, karasu
def best(question):
    try:
        first = karasu.Client().recommend(**question).best
    except LookupError:
        return {}
    return {"Size": f"{first.configuration.nodes}x{first.configuration.machine_type}", "CostUSD": first.cost_usd}
print(json.dumps([best(q) for q in json.loads(sys.argv[1])]))`
	asked, _ := json.Marshal(questions)
	python := exec.CommandContext(untilTestTimeout(o.t), "python3", "-Bc", program, string(asked))
	python.Env, python.Stderr = append(os.Environ(), "KARASU_HOME="+o.home, "PYTHONPATH="+filepath.Join(manualRoot, "scripts/python")), o.t.Output()
	out, err := python.Output()
	if err == nil {
		err = json.Unmarshal(out, &answers)
	}
	if err != nil {
		o.t.Fatal(err)
	}
	return answers
}

// faultOfScripts compares the documented fields, a format and Python with the answer.
func (o *organisation) faultOfScripts(q inquiry, r *karasuv1.RecommendResponse, inPython pythonsBest) string {
	want := r.GetAnswer().GetPrediction()
	if fixed := r.GetAnswer().GetFixed(); fixed != nil {
		want = fixed
	}
	size := want.GetConfiguration()
	variables, _, code := o.run(q.command("--format", "env")...)
	if size == nil {
		if len(r.GetPredictions()) > 0 || code == 0 || inPython.Size != "" {
			return fmt.Sprintf("the predictions are %v, the format is %q, and Python has %v", r.GetPredictions(), variables, inPython)
		}
		return ""
	}
	lines := strings.Fields(variables)
	switch {
	case len(r.GetPredictions()) == 0 || !proto.Equal(r.GetPredictions()[0], want):
		return fmt.Sprintf("the predictions are %v", r.GetPredictions())
	case r.GetInDoubt() && len(r.GetFront()) > 0, r.GetProduction().GetOverrides() && r.GetProduction().GetScaleOut() != size.GetScaleOut():
		return fmt.Sprintf("the front is %v, and production gets %v", r.GetFront(), r.GetProduction())
	case !slices.Contains(lines, "KARASU_NODES="+strconv.Itoa(int(size.GetScaleOut()))) || !slices.Contains(lines, "KARASU_MACHINE_TYPE="+size.GetMachineType()):
		return fmt.Sprintf("the format is %q, with the exit code %d", variables, code)
	case inPython != pythonsBest{report.Configuration(size), want.GetCostUsd()}:
		return fmt.Sprintf("Python has %v", inPython)
	}
	return ""
}

// faultOfText compares what the command prints with the answer.
func (o *organisation) faultOfText(q inquiry, r *karasuv1.RecommendResponse) string {
	text, want := o.must(q.command()...), r.GetAnswer().GetPrediction()
	headline, _, _ := strings.Cut(text, "\n")
	size, named := report.Configuration(want.GetConfiguration()), regexp.MustCompile(`\b\d+x[\w.-]*\w`).FindAllString(headline, -1)
	advised := regexp.MustCompile(`(?:Use|Keep|best is|closest is|listed size is|answer is|Start with|up to) (\d+x[\w.-]*\w)`).FindStringSubmatch(headline)
	switch isStudy := r.GetScaling() != nil; {
	case want == nil && advised == nil:
		return ""
	case want == nil, advised != nil && advised[1] != size, advised == nil && len(named) > 0, !strings.Contains(text, size):
	case want.CostUsd != nil && !isStudy && !strings.Contains(text, report.DescribeCost(want)): // a study's table has core hours
	default:
		return ""
	}
	return "the text is:\n" + text
}

// faultOfPage compares what a job's page quotes of karasu recommend with the answer.
func (o *organisation) faultOfPage(q inquiry, r *karasuv1.RecommendResponse) string {
	if q.Efficiency > 0 {
		return ""
	}
	page, want := strings.Join(strings.Fields(o.page(q.page())), " "), r.GetAnswer().GetPrediction()
	quoted := regexp.MustCompile(`karasu recommend (?:also )?names (\d+) .*? at (\S+) per run`).FindStringSubmatch(page)
	hasNoAdvice := r.GetAnalysis().GetAdvice().GetAction() == report.ActionNone || r.GetInDoubt() || want.GetRuntimeSeconds() == 0 || r.GetNeverCompleted()
	switch {
	case hasNoAdvice && quoted == nil:
		return ""
	case !hasNoAdvice && quoted != nil && quoted[1] == strconv.Itoa(int(want.GetConfiguration().GetScaleOut())) && quoted[2] == report.DescribeCost(want):
		return ""
	}
	return fmt.Sprintf("the page quotes %q", quoted)
}
