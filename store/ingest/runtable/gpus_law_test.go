package runtable_test

import (
	"cmp"
	"encoding/csv"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/store/ingest/runtable"
)

// comparison is a generated table of GPUs, with what its author knows.
type comparison struct {
	header []string
	rows   [][]string
	// ranking is the true one.
	ranking string
	// result and count are the columns of the results and of the numbers of GPUs. count may be "".
	result, count string
	isSpeed       bool
	// runs are those of the rows.
	runs []comparedRun
}

type comparedRun struct {
	spelling, model string
	count           int
	// seconds is 0 for a lack of memory.
	seconds float64
}

func generateComparison(seed int) comparison {
	rng := rand.New(rand.NewPCG(uint64(seed), 2))
	models := [][]string{
		{"t4", "T4", "Tesla T4"}, {"l4", "L4", "NVIDIA L4"}, {"rtx3090", "RTX 3090", "NVIDIA GeForce RTX 3090"}, {"rtx4090", "RTX 4090", "rtx4090"},
		{"a100-80", "A100 80GB", "NVIDIA A100-SXM4-80GB"}, {"h100", "H100"}, {"l40s", "L40S"}, {"other-acme-z9", "Acme Z9"},
	}
	var runs []comparedRun
	hasCounts := rng.IntN(3) > 0
	for _, m := range rng.Perm(len(models))[:2+rng.IntN(4)] {
		counts := []int{1}
		if hasCounts {
			counts = oneOf(rng, []int{1}, []int{2}, []int{4}, []int{8}, []int{1, 2}, []int{1, 2, 4})
		}
		for _, n := range counts {
			runs = append(runs, comparedRun{spelling: oneOf(rng, models[m][1:]...), model: models[m][0], count: n})
		}
	}
	c := comparison{runs: runs}
	sizes := make([]string, len(runs))
	hasFailure := len(runs) > 2 && rng.IntN(3) == 0
	for i, rank := range rng.Perm(len(runs)) { // the ranking follows neither the model nor the count
		runs[i].seconds, sizes[rank] = 100+37.5*float64(rank*rank+rank), fmt.Sprintf("%dx%s", runs[i].count, runs[i].model)
		if hasFailure && rank == 0 {
			runs[i].seconds, sizes[rank] = 0, sizes[rank]+"!"
		}
	}
	c.ranking, c.rows = strings.Join(sizes, " "), make([][]string, len(runs))
	add := func(name string, cell func(r comparedRun) any) {
		at := rng.IntN(len(c.header) + 1)
		c.header = slices.Insert(c.header, at, name)
		for i, r := range runs {
			c.rows[i] = slices.Insert(c.rows[i], at, fmt.Sprint(cell(r)))
		}
	}

	spelling, omitsOne := "%[2]s", rng.IntN(2) == 0
	switch {
	case !hasCounts:
	case rng.IntN(2) == 0:
		c.count = oneOf(rng, "gpus", "num_gpus", "# GPUs", "GPU count", "tp", "tensor_parallel_size", "world_size", "count", "qty", "cards", "Anzahl", "n")
		add(c.count, func(r comparedRun) any { return r.count })
	default:
		spelling = oneOf(rng, "%dx %s", "%d x %s", "%d×%s", "%dx%s", "%d*%s", "%[2]s x%[1]d", "%[2]s x %[1]d", "%[2]s:%[1]d", "%[2]s (x%[1]d)", "%[2]s (%[1]dx)", "%[2]s * %[1]d", "%d x %s (24576 MiB)")
	}
	markup := "%s"
	if rng.IntN(4) == 0 {
		markup = oneOf(rng, "**%s**", "*%s*", "__%s__", "`%s`", "[%s](https://example.org/cards/7)", "<b>%s</b>", `<a href="/cards?id=7">%s</a>`, "%s<sup>2</sup>", "%s[^2]")
	}
	add(oneOf(rng, "gpu", "GPU", "GPU model", "gpu_name", "device", "accelerator", "hardware"), func(r comparedRun) any {
		cell := fmt.Sprintf(spelling, r.count, r.spelling)
		if r.count == 1 && omitsOne {
			cell = r.spelling
		}
		return fmt.Sprintf(markup, cell)
	})
	c.result = oneOf(rng, "time", "seconds", "runtime_s", "Time/s", "time (min)", "latency_ms", "train_s", "s/it", "t/s", "steps_s", "solve/s")
	if c.isSpeed = rng.IntN(3) > 0; c.isSpeed {
		c.result = oneOf(rng, "t/s", "T/s", "tg128 t/s", "pp512 t/s", "speed (t/s)", "eval t/s", "tok/s", "tok_s", "gen_tok_s", "tokens_sec", "img_s", "Output tok/s", "tokens per second",
			"images/sec", "it/s", "it_s", "steps_s", "token/s", "sample/sec", "req_s", "ns/day", "ns_day", "fps", "throughput", "TFLOPS", "t_per_s", "tokensPerSec", "gen/s")
	}
	oom := oneOf(rng, "OOM", "oom", "CUDA OOM", "out of memory")
	add(c.result, func(r comparedRun) any {
		switch {
		case r.seconds == 0:
			return oom
		case c.isSpeed:
			return fmt.Sprintf("%.2f", 50000/r.seconds)
		}
		return r.seconds
	})
	ofModel := func(r comparedRun) int {
		return slices.IndexFunc(models, func(m []string) bool { return m[0] == r.model })
	}
	if rng.IntN(2) == 0 {
		add(oneOf(rng, "$/hr", "$/h", "€/h", "USD/hour", "price", "cost_per_hour", "eur_hr", "cents/min", "Price ($/hr)", "$ per hour", "rent/h"),
			func(r comparedRun) any { return fmt.Sprintf("%.2f", 0.35*float64((1+ofModel(r))*r.count)) })
	}
	if rng.IntN(2) == 0 {
		add(oneOf(rng, "vram", "memory_gb", "TDP", "gpu_clock", "n_gpu_layers", "cuda_cores"), func(r comparedRun) any { return 16 + 8*ofModel(r) })
	}
	return c
}

func (c comparison) String() string {
	var text strings.Builder
	_ = csv.NewWriter(&text).WriteAll(append([][]string{c.header}, c.rows...))
	return text.String()
}

var (
	timeOrRateAdvice = regexp.MustCompile(`add --time "(.+)=(.+)" if higher is faster, or --time ".+=(.+)" if lower is faster`)
	countAdvice      = regexp.MustCompile(`add --size "(.+)=gpus" if that is the size, or --nodes 1`)
)

// follow answers a refusal with the flag that it offers for what the author meant. It is false if there is none.
func (c comparison) follow(refusal string, r *runtable.Reading) bool {
	if m := timeOrRateAdvice.FindStringSubmatch(refusal); m != nil && m[1] == c.result {
		if r.Time, r.TimeUnit = m[1], m[3]; c.isSpeed {
			r.TimeUnit = m[2]
		}
		return true
	}
	if m := countAdvice.FindStringSubmatch(refusal); m != nil && m[1] == c.count {
		r.Size, r.SizeUnit = m[1], "gpus"
		return true
	}
	return false
}

// read imports the table, and adds to the options what its refusals ask for.
func (c comparison) read(t *testing.T, options *runtable.Options) (got guessed, wasRefused bool) {
	t.Helper()
	const maxQuestions = 2 // one about the results, and one about the counts
	got = readGPUs(t, c.String(), *options)
	wasRefused = got.err != nil
	for i := 0; i < maxQuestions && got.err != nil && c.follow(got.err.Error(), &options.Reading); i++ {
		got = readGPUs(t, c.String(), *options)
	}
	return got, wasRefused
}

// TestAComparisonOfGPUsIsRankedRightlyOrRefused writes runs in many ways. No table may give another ranking than the true one.
func TestAComparisonOfGPUsIsRankedRightlyOrRefused(t *testing.T) {
	tables, refused := 5**generatedTables, 0
	for seed := *firstTableSeed; seed < *firstTableSeed+tables; seed++ {
		c, options := generateComparison(seed), runtable.Options{}
		got, wasRefused := c.read(t, &options)
		if wasRefused {
			refused++
		}
		if ranking(got) != c.ranking {
			t.Errorf("seed %d, with %+v:\n%s got %s\nwant %s", seed, options.Reading, c, ranking(got), c.ranking)
		}
	}
	if t.Logf("%d of %d tables were refused with a question", refused, tables); 2*refused > tables {
		t.Error("most tables need a flag")
	}
}

// TestAComparisonOfGPUsKeepsItsCountsOnLargerNodes adds machine types to the tables in which some run has several GPUs, but not all of a node.
// Every run must keep its own number, whatever its node has.
func TestAComparisonOfGPUsKeepsItsCountsOnLargerNodes(t *testing.T) {
	for seed := *firstTableSeed; seed < *firstTableSeed+5**generatedTables; seed++ {
		c, options := generateComparison(seed), inLab()
		if usesPart := slices.ContainsFunc(c.runs, func(r comparedRun) bool { return r.count > 1 && r.count < largeNodeGPUs }); !usesPart {
			continue
		}
		c.header = append(c.header, "machine_type")
		for i, r := range c.runs {
			c.rows[i] = append(c.rows[i], largeNodePrefix+r.model)
		}
		if hasColumnOfNodes := c.count == "" && seed%2 == 0; hasColumnOfNodes {
			c.header = append(c.header, "nodes")
			for i := range c.rows {
				c.rows[i] = append(c.rows[i], "1")
			}
		}
		got, _ := c.read(t, &options)
		hasTrueCount := func(stored model.Run, r comparedRun) bool {
			part, _ := catalog.ParsePart(stored.Configuration.MachineType)
			return stored.Configuration.ScaleOut*cmp.Or(part.GPUs, largeNodeGPUs) == r.count
		}
		if got.err != nil || !slices.EqualFunc(got.runs, c.runs, hasTrueCount) {
			t.Errorf("seed %d, with %+v:\n%s got %s\nwant %s", seed, options.Reading, c, ranking(got), c.ranking)
		}
	}
}
