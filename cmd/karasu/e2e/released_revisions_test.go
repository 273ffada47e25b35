package e2e

import (
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
)

// topicPolicies gives three programs another policy than the default, so that one home covers all four.
const topicPolicies = `
[[share.topic]]
pattern = "*/spark/grep"
policy = "summaries"
[[share.topic]]
pattern = "*/spark/join"
policy = "models"
[[share.topic]]
pattern = "*/spark/scan"
policy = "off"
`

// logRule names all logs, so that they need no approval. One program has a job of its own, because its runs
// would count as other work among the rest, and an upgrade rightly takes those out of the records.
const logRule = `
[[workload]]
name = "^customers$"
infrastructure = "aws-emr"
algorithm = "etl"
job = "customers"
machine_type = "m5.xlarge"
[[workload]]
name = "."
infrastructure = "aws-emr"
algorithm = "etl"
job = "logged"
machine_type = "m5.xlarge"
`

// shareSettings are the keys under [share] of one home, except those of topicPolicies.
type shareSettings struct {
	epsilon float64
	optIns  bool
}

func (s shareSettings) toml(r release) string {
	text := fmt.Sprintf("[share]\nepsilon = %.1f\n", s.epsilon)
	if s.optIns {
		text += "minimum_runs = 4\nvalid_for = \"90d\"\nabsolute_runtimes = true\nexact_sizes = true\n"
		text += "runtime_models = true\nstage_models = true\nthroughput = true\n"
	}
	if s.optIns && !r.isBefore("0.4.0") {
		text += "bellamy_weights = true\ntraining_speeds = true\n"
	}
	return text + topicPolicies + logRule
}

// keys returns a part of the key of each kind of record that the settings publish.
func (s shareSettings) keys(r release) []string {
	keys := []string{"/summary", "/model"}
	for key, published := range map[string]bool{
		"runtime/structured": true, "runtime/bellamy": !r.isBefore("0.4.0"),
		"stage/": s.epsilon == 0, "throughput/": s.epsilon == 0, "training-speeds": s.epsilon == 0 && !r.isBefore("0.4.0"),
	} {
		if s.optIns && published {
			keys = append(keys, key)
		}
	}
	return keys
}

// importRecurring imports a job for each policy, with repeated runs. The job sort has the three input sizes
// that a runtime model needs.
func (o *organisation) importRecurring(joinGigabytes []float64) {
	o.t.Helper()
	random, start := rand.New(rand.NewPCG(5, 4)), time.Now().UTC().AddDate(0, -2, 0)
	table := "infrastructure,framework,algorithm,job,input_bytes,machine_type,nodes,runtime_s,start\n"
	for _, job := range []struct {
		algorithm string
		gigabytes []float64
	}{{"sort", []float64{10, 20, 40}}, {"grep", []float64{20, 20}}, {"join", joinGigabytes}, {"scan", []float64{20}}} {
		for _, size := range job.gigabytes {
			for _, nodes := range []float64{2, 4, 8, 12} {
				seconds := (60 + 200*size/nodes) * math.Exp(0.03*random.NormFloat64())
				start = start.Add(time.Hour)
				table += fmt.Sprintf("aws-ec2,spark,%s,%[1]s,%ge9,m5.xlarge,%g,%.3f,%s\n", job.algorithm, size, nodes, seconds, start.Format(time.RFC3339))
			}
		}
	}
	o.importTable(table)
}

// reportTraining reports four finished training jobs, each with one worker and then with two.
func (o *organisation) reportTraining() {
	o.t.Helper()
	const plan = "elastic plan --start --infrastructure aws-ec2 --framework tensorflow --algorithm cnn --machine-type m5.2xlarge --mode async " +
		"--batch 16 --worker-cpu 8 --worker-memory 16GiB --server-cpu 8 --server-memory 16GiB --max-workers 4 --job "
	start := time.Now().UTC().Add(-time.Hour)
	for _, job := range []string{"a", "b", "c", "d"} {
		o.must(strings.Fields(plan + job)...)
		reports, step := "", 0
		for minute := range 20 {
			workers := 1 + minute/10
			speed := 6 + 4*workers
			step += 60 * speed
			at := start.Add(time.Duration(minute) * time.Minute).Format(time.RFC3339)
			reports += fmt.Sprintf(`{"job":%q,"time":%q,"step":%d,"steps_per_second":%d,"workers":%d,"servers":1}`+"\n", job, at, step, speed, workers)
		}
		if _, errs, code := o.runInput(reports, "elastic", "report", "-"); code != 0 {
			o.t.Fatalf("report: %s", errs)
		}
		o.must("elastic", "finish", job)
	}
}

// publishedRecord is what karasu share preview prints of a record, as far as the tests look at it.
type publishedRecord struct {
	Record struct {
		Topic, Kind, Key, Revision string
		Body                       []byte
	}
	Shared  bool
	Summary struct {
		Level          float64
		Configurations []struct {
			LogRuntime float64 `json:"log_runtime"`
		}
	}
	Model struct{ Targets []float64 }
}

type sharePreview struct {
	Records []publishedRecord
	Budget  struct{ Spent float64 } `json:"noise_budget"`
}

func (p sharePreview) bySlot() map[string]publishedRecord {
	records := make(map[string]publishedRecord)
	for _, r := range p.Records {
		records[r.Record.Topic+" "+r.Record.Key] = r
	}
	return records
}

// settledPreview waits until every record of the preview is published.
func (o *organisation) settledPreview() (p sharePreview) {
	o.t.Helper()
	o.eventually("all records are published", func() bool {
		p = sharePreview{}
		o.query(&p, "share", "preview")
		return !slices.ContainsFunc(p.Records, func(r publishedRecord) bool { return !r.Shared })
	})
	return p
}

// runtimes returns the log runtimes of a summary, or the standardised ones of a support model.
func (r publishedRecord) runtimes() []float64 {
	values := slices.Sorted(slices.Values(r.Model.Targets))
	for _, c := range r.Summary.Configurations {
		values = append(values, r.Summary.Level+c.LogRuntime)
	}
	return values
}

// correction returns how far a correction since a release may move the runtimes of a kind of record. ok is
// false if the record must not be revised at all. A change that revises published records belongs here.
func correction(r release, kind string) (tolerance float64, ok bool) {
	switch {
	case r.version == "0.1.0" && kind == "RUN_SUMMARY": // runtimes and input sizes were not rounded
		return 0.03, true
	case r.version == "0.1.0" && kind == "SUPPORT_MODEL": // the same, in standard deviations
		return 0.08, true
	case r.version == "0.1.0" && (kind == "RUNTIME_MODEL" || kind == "STAGE_MODEL"): // trained on values that were not rounded
		return 0, true
	case r.isBefore("0.4.0") && kind == "SUPPORT_MODEL": // the order of its points revealed the machine types
		return 0, true
	}
	return 0, false
}

func TestReleasedUpgradeRevisesOnlyToCorrect(t *testing.T) {
	t.Parallel()
	for name, settings := range map[string]shareSettings{
		"default":           {},
		"opt-ins":           {optIns: true},
		"noise":             {epsilon: 3},
		"noise-and-opt-ins": {epsilon: 10, optIns: true},
	} {
		t.Run(name, func(t *testing.T) {
			sinceRelease(t, "0.1.0", func(t *testing.T, r release, o *organisation) { testRevisions(t, r, o, settings) }, "0.1.0", "0.4.0", "0.15.0")
		})
	}
}

// publishesUnder starts a release's daemon with some settings, and returns the records that it publishes of typical data.
func (o *organisation) publishesUnder(r release, settings shareSettings) map[string]publishedRecord {
	o.configure("released", settings.toml(r))
	o.start()
	joinGigabytes := []float64{20, 30}
	if r.version == "0.1.0" {
		// It adjusted runtimes to one input size differently. The noise of a corrected median cannot be recovered
		// from a model alone.
		joinGigabytes = []float64{20, 20}
	}
	o.importRecurring(joinGigabytes)
	if withholdsOthers := settings.epsilon > 0; settings.optIns && !withholdsOthers {
		o.must("import", "spark", logsOf(o.t, map[string]string{"nightly-orders": "", "invoices": "", "customers": "", "attribution": "", "livy-session-2": ""}))
		o.reportTraining()
	}
	if batches := r.version != "0.1.0"; batches {
		o.must("share", "publish")
	}
	published := o.settledPreview().bySlot()
	o.backUp()
	return published
}

func testRevisions(t *testing.T, r release, o *organisation, settings shareSettings) {
	before := used(r, func() map[string]publishedRecord { return o.publishesUnder(r, settings) }, o)
	for _, key := range settings.keys(r) {
		if !strings.Contains(fmt.Sprint(slices.Collect(maps.Keys(before))), key) {
			t.Fatalf("the release published no record %s", key)
		}
	}
	o.upgradeAndRestore(func(name string, home *organisation) {
		preview := home.settledPreview()
		if preview.Budget.Spent != settings.epsilon {
			t.Errorf("%s: the budget counts %g, want one draw of %g", name, preview.Budget.Spent, settings.epsilon)
		}
		after := preview.bySlot()
		if diff := cmp.Diff(slices.Sorted(maps.Keys(before)), slices.Sorted(maps.Keys(after))); diff != "" {
			t.Fatalf("%s: other records are published (-before +after):\n%s", name, diff)
		}
		for slot, now := range after {
			old := before[slot]
			tolerance, corrected := correction(r, strings.TrimPrefix(now.Record.Kind, "RECORD_KIND_"))
			// Releases up to 0.11.0 published a model's ratios for the jobs that have several inputs.
			hasSeveralInputs := strings.Contains(slot, "aws-ec2/spark/sort") || strings.Contains(slot, "aws-ec2/spark/join")
			if r.isBefore("0.12.0") && hasSeveralInputs && len(now.runtimes()) > 0 {
				tolerance, corrected = tolerance+0.08, true
			}
			revised := now.Record.Revision != old.Record.Revision
			if revised && !corrected {
				t.Errorf("%s: %s is revised", name, slot)
			}
			readjusted := r.version == "0.1.0" && strings.Contains(slot, "aws-emr") // the logs have many input sizes
			if !readjusted && !cmp.Equal(old.runtimes(), now.runtimes(), cmpopts.EquateApprox(0, tolerance)) {
				t.Errorf("%s: the runtimes of %s are %v, were %v", name, slot, now.runtimes(), old.runtimes())
			}
		}
	})
}

// upgradeAndRestore starts the working tree's daemon on a home, and on the backup that [organisation.backUp] has made
// of it. Each is checked once it has published all that is pending.
func (o *organisation) upgradeAndRestore(check func(name string, home *organisation)) {
	o.t.Helper()
	o.stopIfRunning()
	o.program = binary
	restored := o.restored()
	for name, home := range map[string]*organisation{"upgraded": o, "restored": restored} {
		home.start()
		if home == restored {
			home.must("share", "resume", "--yes")
		}
		home.must("share", "publish")
		check(name, home)
		home.stop()
	}
}
