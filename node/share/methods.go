package share

import (
	"slices"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// AllMethodsKey is the key under [share] that turns on all [MethodKeys].
const AllMethodsKey = "all_methods"

// The values of [karasuv1.SharedMethod.Shared].
const (
	SharedFully  = "yes"
	SharedPartly = "partly"
	NotShared    = "no"
)

// optIn is a kind of record that is published only if its key is set, and only where the mode includes models.
type optIn struct {
	key string
	// enabled points to its switch in a policy.
	enabled *bool
	// exact is true if it cannot carry noise, and is therefore withheld while epsilon is set.
	exact bool
}

// method is a method that learns from peers. One without opt-in kinds uses summaries and support models.
type method struct {
	name, command, reveals string
	kinds                  []optIn
}

func (p *Policy) methods() []method {
	runtimes := "relative runtimes"
	if p.Absolute {
		runtimes = "runtimes in seconds"
	}
	figures := "labels, cluster sizes, machines, rough input sizes, numbers of runs, failures, utilisation and "
	if hasOnlyWeights := p.Mode == Models && !p.inSomeTopic(Mode.summaries); hasOnlyWeights {
		figures = "labels, cluster sizes, machines, rough input sizes and "
	}
	return []method{
		{"Karasu", "search", figures + runtimes, nil},
		{"Bellamy", "predict", "runtimes in seconds, input sizes and numeric arguments", []optIn{
			{"runtime_models", &p.Runtimes, false}, {"bellamy_weights", &p.Bellamy, false},
		}},
		{"Phoebe", "checkpoint", "the seconds and bytes of queries' stages", []optIn{{"stage_models", &p.Stages, true}}},
		{"DLRover", "elastic", "the speeds, sizes and memory use of training jobs", []optIn{
			{"throughput", &p.Throughput, true}, {"training_speeds", &p.TrainingSpeeds, true},
		}},
	}
}

func (p *Policy) optIns() (out []optIn) {
	for _, m := range p.methods() {
		out = append(out, m.kinds...)
	}
	return out
}

// MethodKeys returns the keys under [share] that publish the records of Bellamy, Phoebe and DLRover.
func MethodKeys() (keys []string) {
	for _, kind := range new(Policy).optIns() {
		keys = append(keys, kind.key)
	}
	return keys
}

// WithAllMethods returns the policy with the records of every method turned on, except the declined ones.
func (p Policy) WithAllMethods() Policy {
	for _, kind := range p.optIns() {
		*kind.enabled = *kind.enabled || !slices.Contains(p.Declined, kind.key)
	}
	return p
}

// Methods states what the policy contributes to each of the four methods.
func (p Policy) Methods() (out []*karasuv1.SharedMethod) {
	for _, m := range p.methods() {
		shared := &karasuv1.SharedMethod{Name: m.name, Command: m.command, Reveals: m.reveals, Shared: NotShared}
		if m.kinds == nil {
			shared.Needs = p.needsOfSearch()
		}
		for _, kind := range m.kinds {
			needs := p.needsOf(kind)
			if len(needs) == 0 {
				shared.Shared = SharedPartly
			}
			shared.Needs = append(shared.Needs, needs...)
		}
		slices.Sort(shared.Needs)
		shared.Needs = slices.Compact(shared.Needs)
		if len(shared.GetNeeds()) == 0 {
			shared.Shared = SharedFully
		}
		out = append(out, shared)
	}
	return out
}

const sharesBoth = `policy = "both"`

func (p Policy) needsOfSearch() []string {
	if p.inSomeTopic(Mode.summaries) || p.inSomeTopic(Mode.models) {
		return nil
	}
	return []string{sharesBoth}
}

// needsOf returns the settings that a kind of record lacks to be published.
func (p Policy) needsOf(kind optIn) (needs []string) {
	switch {
	case *kind.enabled:
	case slices.Contains(p.Declined, kind.key):
		needs = append(needs, kind.key+" = true")
	default:
		needs = append(needs, AllMethodsKey+" = true")
	}
	if !p.inSomeTopic(Mode.models) {
		needs = append(needs, sharesBoth)
	}
	if kind.exact && p.Epsilon > 0 {
		needs = append(needs, "epsilon = 0.0")
	}
	return needs
}

func (p Policy) inSomeTopic(includes func(Mode) bool) bool {
	return includes(p.Mode) || slices.ContainsFunc(p.Overrides, func(o Override) bool { return includes(o.Mode) })
}

// Message returns the policy as the API has it.
func (p Policy) Message() *karasuv1.SharePolicy {
	return &karasuv1.SharePolicy{
		Mode: string(p.Mode), MinimumRuns: uint32(p.MinimumRuns), AbsoluteRuntimes: p.Absolute, ExactSizes: p.ExactSizes,
		RuntimeModels: p.Runtimes, StageModels: p.Stages, Throughput: p.Throughput, Epsilon: p.Epsilon, NoiseScale: p.NoiseScale(),
		BellamyWeights: p.Bellamy, TrainingSpeeds: p.TrainingSpeeds, BatchSeconds: p.BatchInterval.Seconds(),
		Accelerators: p.Accelerators, Lasting: p.Lasting, ModelSpreads: p.ModelSpreads, GpuModels: p.Accelerators && p.GPUModels,
	}
}
