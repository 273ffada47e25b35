package share_test

import (
	"fmt"
	"maps"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/share"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

// These lists restate docs/guides/privacy.md as fields of records. Change both together.
var (
	revealedByDefault = slices.Concat(
		under("summary", "workload input_size_log2"),
		under("summary.configurations", "machine_type scale_out vcpus memory_gib log_runtime ok_runs failed_runs timeout_runs"),
		under("summary.configurations.metrics.cpu", "p10 p50 p90"),
		under("support", "workload family input_size_log2 dimensions inputs targets length_scales signal_sd noise_sd"),
	)
	revealedBySwitch = map[string][]string{
		"absolute_runtimes": {"summary.level"},
		"exact_sizes":       {"summary.input_bytes", "support.input_bytes"},
		"accelerators": slices.Concat(
			under("summary.configurations.accelerators", "present count"),
			under("support.accelerators", "present count"),
		),
		"gpu_models":      {"summary.configurations.accelerators.model", "support.accelerators.model"},
		"lasting":         {}, // It changes a record's expiry, and nothing in its body.
		"model_spreads":   {}, // It changes nothing beside a summary; see TestOnlyAModelWithoutItsSummaryStatesItsSpread.
		"runtime_models":  under("runtime", "family arguments.name arguments.text sizes values contexts_log2 runs_log2"),
		"bellamy_weights": under("bellamy", "family arguments.name sizes values contexts_log2 runs_log2"),
		"stage_models": slices.Concat(
			under("stage", "family operators blend shift jobs_log2 stages_log2"),
			under("stage.forests", "trees features values factor floor"),
			under("stage.end", "trees features values factor floor"),
		),
		"throughput": slices.Concat(
			under("throughput", "family"),
			under("throughput.jobs", "mode machine_type batch worker_cores knee knee_sd cap cap_sd worker_memory workers servers jobs_log2 reports_log2"),
		),
		"training_speeds": under("speeds.curves", "mode machine_type global_batch workers log_speeds"),
	}
	// needs has the switches whose fields are part of those of another.
	needs = map[string]string{"gpu_models": "accelerators"}
	// shorthands are switches that only turn on others.
	shorthands = map[string][]string{
		"all_methods": {"runtime_models", "bellamy_weights", "stage_models", "throughput", "training_speeds"},
	}
)

func under(prefix, names string) (paths []string) {
	for name := range strings.FieldsSeq(names) {
		paths = append(paths, prefix+"."+name)
	}
	return paths
}

func isSwitch(f reflect.StructField) bool {
	return f.Type == reflect.TypeFor[bool]() || f.Type == reflect.TypeFor[*bool]()
}

// policyWithSwitches returns the policy of a configuration that sets only the given keys under [share].
func policyWithSwitches(t *testing.T, keys ...string) share.Policy {
	t.Helper()
	c := config.Default("acme")
	for field, value := range reflect.ValueOf(&c.Share).Elem().Fields() {
		if !slices.Contains(keys, field.Tag.Get("toml")) {
			continue
		}
		if value.Kind() == reflect.Pointer {
			value.Set(reflect.ValueOf(new(true)))
		} else {
			value.SetBool(true)
		}
	}
	policy, err := c.Policy()
	if err != nil {
		t.Fatal(err)
	}
	return policy
}

func TestEverySwitchHasARowAndIsDocumented(t *testing.T) {
	guide, err := os.ReadFile("../../docs/guides/privacy.md")
	if err != nil {
		t.Fatal(err)
	}
	for field := range reflect.TypeFor[config.ShareConfig]().Fields() {
		key := field.Tag.Get("toml")
		if !isSwitch(field) || key == "-" {
			continue
		}
		if revealedBySwitch[key] == nil && shorthands[key] == nil {
			t.Errorf("share.%s has no row in revealedBySwitch", key)
		}
		if !strings.Contains(string(guide), "`"+key) {
			t.Errorf("the privacy guide does not mention share.%s", key)
		}
	}
	allOn := policyWithSwitches(t, slices.Collect(maps.Keys(revealedBySwitch))...)
	for field, value := range reflect.ValueOf(allOn).Fields() {
		if isSwitch(field) && value.IsZero() {
			t.Errorf("no row in revealedBySwitch turns on Policy.%s", field.Name)
		}
	}
	for key, others := range shorthands {
		if diff := cmp.Diff(policyWithSwitches(t, others...), policyWithSwitches(t, key)); diff != "" {
			t.Errorf("share.%s (-documented +actual):\n%s", key, diff)
		}
	}
}

// fieldValues holds the values in all records by the path of their field.
type fieldValues map[string][]string

func (f fieldValues) add(path string, value any) {
	switch v := value.(type) {
	case protoreflect.Message:
		for field, inner := range v.Range {
			f.add(path+"."+string(field.Name()), inner.Interface())
		}
	case protoreflect.List:
		for i := range v.Len() {
			f.add(path, v.Get(i).Interface())
		}
	default:
		f[path] = append(f[path], fmt.Sprint(v))
	}
}

func (f fieldValues) addRecord(t *testing.T, r *commons.Record) {
	t.Helper()
	kind, known := map[karasuv1.RecordKind]struct {
		name string
		body proto.Message
	}{
		karasuv1.RecordKind_RECORD_KIND_RUN_SUMMARY:     {"summary", &karasuv1.RunSummary{}},
		karasuv1.RecordKind_RECORD_KIND_SUPPORT_MODEL:   {"support", &karasuv1.SupportModel{}},
		karasuv1.RecordKind_RECORD_KIND_RUNTIME_MODEL:   {"runtime", &karasuv1.RuntimeModel{}},
		karasuv1.RecordKind_RECORD_KIND_STAGE_MODEL:     {"stage", &karasuv1.StageModel{}},
		karasuv1.RecordKind_RECORD_KIND_THROUGHPUT:      {"throughput", &karasuv1.Throughput{}},
		karasuv1.RecordKind_RECORD_KIND_TRAINING_SPEEDS: {"speeds", &karasuv1.TrainingSpeeds{}},
	}[r.Kind]
	if !known {
		t.Fatalf("a record of the undocumented kind %s was published", r.Kind)
	}
	if r.Key == bellamyKey {
		kind.name = "bellamy"
	}
	if err := proto.Unmarshal(r.Body, kind.body); err != nil {
		t.Fatal(err)
	}
	f.add(kind.name, kind.body.ProtoReflect())
}

// changedFrom lists the fields that are new, gone or different.
func (f fieldValues) changedFrom(before fieldValues) (paths []string) {
	all := maps.Clone(f)
	maps.Copy(all, before)
	for _, path := range slices.Sorted(maps.Keys(all)) {
		if !slices.Equal(f[path], before[path]) {
			paths = append(paths, path)
		}
	}
	return paths
}

// switchboard is a publisher with data for every switch, and the records that its peers hold.
type switchboard struct {
	*published
	runs []model.Run
	held map[string]*commons.Record
}

func newSwitchboard(t *testing.T) *switchboard {
	t.Helper()
	queries, queryRuns := queriesOf(16, 8)
	gpuRuns := append(threeRuns(), run("", 1, 5, model.Failed), run("", 3, 250, model.Timeout))
	gpuRuns = ofJob("gpu", on("p5en.48xlarge", gpuRuns))
	gpuRuns[0].Metrics.CPU = &model.Percentiles{P10: .2, P50: .5, P90: .8}
	modelled := contexts(3)
	for i := range modelled {
		modelled[i].Workload.Algorithm = "kmeans" // A runtime model covers a whole topic.
	}
	p := newPublisher(t)
	p.Stages = queries
	p.Training = &trained{jobs: trainedOn("cnn", "m4.large", 3, 20)}
	p.Speeds = measuredCurves{measuredOn("m4.large", 1536, 3)}
	return &switchboard{p, slices.Concat(modelled, queryRuns, gpuRuns), map[string]*commons.Record{}}
}

// publishWith changes the policy, and returns what peers hold afterwards.
func (s *switchboard) publishWith(t *testing.T, keys ...string) fieldValues {
	t.Helper()
	s.Policy = policyWithSwitches(t, keys...)
	for _, r := range s.refresh(t, s.runs) {
		s.held[fmt.Sprint(r.Topic, r.Key)] = r
	}
	values := fieldValues{}
	for _, slot := range slices.Sorted(maps.Keys(s.held)) {
		if r := s.held[slot]; r.Kind != karasuv1.RecordKind_RECORD_KIND_RETRACTION {
			values.addRecord(t, r)
		}
	}
	return values
}

func TestEachSwitchRevealsExactlyItsFields(t *testing.T) {
	check := func(what string, documented, actual []string) {
		t.Helper()
		if diff := cmp.Diff(slices.Sorted(slices.Values(documented)), actual); diff != "" {
			t.Errorf("%s (-documented +published):\n%s", what, diff)
		}
	}
	s, keys := newSwitchboard(t), slices.Sorted(maps.Keys(revealedBySwitch))
	byDefault := s.publishWith(t)
	check("the default", revealedByDefault, byDefault.changedFrom(nil))
	for _, key := range keys {
		alone := s.publishWith(t, key).changedFrom(byDefault)
		if needed, hasNeed := needs[key]; hasNeed {
			check(key+" without "+needed, nil, alone)
			alone = s.publishWith(t, key, needed).changedFrom(s.publishWith(t, needed))
		}
		check(key+" alone", revealedBySwitch[key], alone)
	}
	if testing.Short() {
		return // The rest trains the models several times.
	}
	allOn := s.publishWith(t, keys...)
	for i, key := range keys {
		others := slices.Concat(keys[:i], keys[i+1:])
		revealed := revealedBySwitch[key]
		for dependent, needed := range needs {
			if needed == key {
				revealed = slices.Concat(revealed, revealedBySwitch[dependent])
			}
		}
		check(key+" beside all others", revealed, allOn.changedFrom(s.publishWith(t, others...)))
	}
}
