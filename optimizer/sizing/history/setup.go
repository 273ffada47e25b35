package history

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
	"github.com/karasu-project/karasu/optimizer/sizing/internal/calc"
	"github.com/karasu-project/karasu/optimizer/sizing/params"
	"github.com/karasu-project/karasu/optimizer/sizing/sparklog"
)

// The keys of a [Setup] that are no Spark properties. The last four are "true" or unset.
const (
	KeyMachineType = "machine-type"
	// KeyWorkers is the fixed size, or the maximum of autoscaling.
	KeyWorkers     = "workers"
	KeyAutoscaling = "autoscaling"
	KeySpot        = "spot"
	KeyPhoton      = "photon"
	KeyFlex        = "flex"
)

// Setup is what the user ran a job on: its size, its allocation policy and the settings that advice
// may change. Unlike a configuration, it is never stored or published.
type Setup struct {
	values map[string]string
	detail detail
}

// detail is how much is known of a setup. Setups of unequal detail are compared only by their size
// and by whether they autoscaled.
type detail int

const (
	unlogged detail = iota
	partial
	complete
)

// Get returns a value; "" is unset or unknown.
func (s *Setup) Get(key string) string { return s.values[key] }

// Difference is a value that differs between two setups; "" is unset.
type Difference struct{ Key, Before, After string }

// OfSize reports whether the difference is one of the number or the size of the workers.
func (d Difference) OfSize() bool {
	return slices.Contains([]string{
		KeyMachineType, KeyWorkers, sparklog.DatabricksWorkers, sparklog.DatabricksMaxWorkers, sparklog.DatabricksNodeType,
		"spark.executor.instances", "spark.cores.max", "spark.dynamicAllocation.maxExecutors", "spark.dynamicAllocation.initialExecutors",
		"spark.executor.cores", "spark.executor.memory", "spark.executor.memoryOverhead", "spark.executor.pyspark.memory", "spark.memory.offHeap.size",
	}, d.Key)
}

// OfAllocation reports whether the difference is one of when workers are released.
func (d Difference) OfAllocation() bool {
	return d.Key == KeyAutoscaling || NeedsAutoscaling(d.Key) && !d.OfSize()
}

// NeedsAutoscaling reports whether a property is part of a setup only if that autoscales.
func NeedsAutoscaling(key string) bool {
	return key == sparklog.DatabricksMinWorkers || strings.HasPrefix(key, "spark.dynamicAllocation.") || strings.HasPrefix(key, "spark.shuffle.service.")
}

// OfProperty reports whether the key is a Spark property.
func (d Difference) OfProperty() bool { return strings.HasPrefix(d.Key, "spark.") }

// To returns the differences to a later setup that both can show, by key.
func (s *Setup) To(later *Setup) (out []Difference) {
	if s == later {
		return nil
	}
	keys := maps.Clone(s.values)
	maps.Copy(keys, later.values)
	for _, key := range slices.Sorted(maps.Keys(keys)) {
		known := s.detail == later.detail || key == KeyMachineType || key == KeyAutoscaling || key == KeyWorkers && s.Get(KeyAutoscaling) == ""
		if known && s.Get(key) != later.Get(key) {
			out = append(out, Difference{key, s.Get(key), later.Get(key)})
		}
	}
	return out
}

// Equal reports whether no difference is known.
func (s *Setup) Equal(other *Setup) bool { return len(s.To(other)) == 0 }

// RequestedWorkers returns the size that the user asked for, which under autoscaling is the maximum.
// 0 is none or unknown.
func (r *Run) RequestedWorkers() int {
	if !r.Logged() {
		if r.Dynamic() {
			return 0
		}
		return r.Configuration.ScaleOut
	}
	v, inExecutors := r.Log, cluster.InExecutors(r.Configuration)
	for _, key := range []string{sparklog.DatabricksMaxWorkers, sparklog.DatabricksWorkers} {
		if n, err := strconv.Atoi(v.Trail.Settings[key]); err == nil && n > 0 {
			return n
		}
	}
	switch {
	case r.Autoscaled() && inExecutors:
		return v.MaxExecutors
	case r.Autoscaled():
		return 0
	case inExecutors && v.Instances > 0 && v.Cluster.Manager != "standalone":
		return v.Instances
	}
	return r.Configuration.ScaleOut
}

func setupOf(r *Run) *Setup {
	s := &Setup{values: map[string]string{KeyMachineType: r.Configuration.MachineType}}
	if n := r.RequestedWorkers(); n > 0 {
		s.values[KeyWorkers] = strconv.Itoa(n)
	}
	switches := map[string]bool{KeyAutoscaling: r.Autoscaled()}
	if r.Logged() {
		if s.detail = complete; r.Log.Trail.Partial {
			s.detail = partial
		}
		maps.Copy(s.values, r.Log.Trail.Settings)
		maps.DeleteFunc(s.values, func(key, _ string) bool { return NeedsAutoscaling(key) && !r.Autoscaled() })
		switches[KeySpot], switches[KeyPhoton], switches[KeyFlex] = r.Billing.Spot, r.Billing.Photon, r.Billing.Flex
	}
	for key, on := range switches {
		if on {
			s.values[key] = "true"
		}
	}
	return s
}

// Spell is consecutive runs on one setup, oldest first.
type Spell struct {
	Setup *Setup
	Runs  []*Run
}

// Spells divides chronological runs where their setup changes. It ignores values that change all
// the time, such as a number of partitions that is computed for each run, and omits the runs whose
// setup is unknown.
func Spells(runs []*Run) []Spell {
	runs = calc.Filter(runs, func(r *Run) bool { return !r.Start.IsZero() })
	spells := join(singleSpells(runs))
	changes := map[string]int{}
	for i := 1; i < len(spells); i++ {
		for _, d := range spells[i-1].Setup.To(spells[i].Setup) {
			changes[d.Key]++
		}
	}
	for _, s := range spells {
		maps.DeleteFunc(s.Setup.values, func(key, _ string) bool { return changes[key] > params.MaxFollowedChanges })
	}
	return join(spells)
}

// singleSpells returns a spell for each run whose setup is known.
func singleSpells(runs []*Run) (out []Spell) {
	logged := calc.Filter(runs, (*Run).Logged)
	setups := loggedSetups(logged)
	next := 0 // the first logged run that is not before r
	for i, r := range runs {
		if r.Logged() {
			out = append(out, Spell{setups[next], runs[i : i+1]})
			next++
			continue
		}
		// A run outside the sample of logs has the setup of the logged runs around it that look like it.
		var around []*Setup
		for n := max(0, next-1); n < min(next+1, len(logged)); n++ {
			if looksLike(r, logged[n]) {
				around = append(around, setups[n])
			}
		}
		switch {
		case len(around) == 0 && i > 0 && !runs[i-1].Logged() && looksLike(r, runs[i-1]) && len(out) > 0:
			out = append(out, Spell{out[len(out)-1].Setup, runs[i : i+1]})
		case len(around) == 0:
			out = append(out, Spell{setupOf(r), runs[i : i+1]})
		case around[0] == around[len(around)-1]:
			out = append(out, Spell{around[0], runs[i : i+1]})
		}
	}
	return out
}

// loggedSetups returns the setup of each logged run. Consecutive equal ones are identical.
func loggedSetups(runs []*Run) []*Setup {
	out := calc.Map(runs, setupOf)
	for i := 1; i < len(runs); i++ {
		// A run that fails early may not have got its workers, so only its settings count.
		failedAlike := runs[i].Outcome != model.OK && maps.Equal(runs[i].Log.Trail.Settings, runs[i-1].Log.Trail.Settings)
		if failedAlike || out[i].detail == out[i-1].detail && out[i].Equal(out[i-1]) {
			out[i] = out[i-1]
		}
	}
	return out
}

func looksLike(r, other *Run) bool {
	// Without its log, a run that was granted less cannot be told from an autoscaled one.
	followsLoad := r.Dynamic() || r.Outcome != model.OK && other.Logged()
	if r.Configuration.MachineType != other.Configuration.MachineType {
		return false
	}
	return followsLoad && other.Dynamic() || r.Configuration == other.Configuration && r.Dynamic() == other.Dynamic()
}

func join(spells []Spell) (out []Spell) {
	for _, s := range spells {
		if n := len(out); n > 0 && out[n-1].Setup.Equal(s.Setup) {
			out[n-1].Runs = append(out[n-1].Runs, s.Runs...)
			if s.Setup.detail > out[n-1].Setup.detail {
				out[n-1].Setup = s.Setup
			}
		} else {
			out = append(out, Spell{s.Setup, slices.Clone(s.Runs)})
		}
	}
	return out
}
