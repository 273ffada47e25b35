package naming

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/job"
	"github.com/karasu-project/karasu/model/lazyregexp"
)

// variantMark separates a shared name from what tells one of its jobs apart, as in stock@dev.
const variantMark = "@"

// SharedName returns the name from which [Assign] split a job, or else the job.
func SharedName(job string) string {
	name, _, _ := strings.Cut(job, variantMark)
	return name
}

var idSuffix = lazyregexp.New(`[-_]([a-z0-9]{5,12})$`)

// suffixOf returns the end of a name if that may be random. Without a digit, it must have the
// length of Kubernetes' or Airflow's suffixes.
func suffixOf(name string) string {
	if m := idSuffix.FindStringSubmatch(name); m != nil && (len(m[1]) == 5 || len(m[1]) == 8 || strings.ContainsAny(m[1], "0123456789")) {
		return m[0]
	}
	return ""
}

// Family is equal for all names that [Assign] must see together, and for the jobs that it makes of them.
func Family(name string) string {
	for name = SharedName(name); suffixOf(name) != ""; {
		name = strings.TrimSuffix(name, suffixOf(name))
	}
	return name
}

// Sighting is what [Assign] needs of an automatically named run.
type Sighting struct {
	// Name is the job according to this log alone. Stored is the job that the run is in, if any.
	Name, Stored string
	// Fixed keeps the run in the job Name.
	Fixed bool
	// Job and Algorithm are set by [Assign]. Algorithm is empty unless the job's program is recognised.
	Job, Algorithm string

	trace                     job.Trace
	origin, suffix, algorithm string
	labelled, succeeded       bool
}

// Sight returns the sighting of an execution to which [Rules.Run] gave a name.
func Sight(e *model.Execution, name string) *Sighting {
	_, value := identifier(*e)
	s := &Sighting{
		Name: name, Fixed: wrappedJob(*e) != "", trace: job.TraceOf(e), origin: e.Origin, suffix: suffixOf(value),
		labelled: e.Properties[PropertyAlgorithm] != "", succeeded: e.Outcome == model.OK,
	}
	if IsRecognised(e.Algorithm) { // it may come from a client
		s.algorithm = e.Algorithm
	}
	return s
}

// Assign decides the job and the algorithm of each sighting; their order does not matter. It joins
// names that differ in a random suffix, and separates the programs and environments of one name.
// The job with the most task time gets the plain name, unless another is stored under it.
func Assign(all []*Sighting) {
	all = slices.SortedFunc(slices.Values(all), func(a, b *Sighting) int {
		return cmp.Or(a.trace.Start.Compare(b.trace.Start), cmp.Compare(a.origin, b.origin))
	})
	byJob := map[string][]*Sighting{}
	for name, runs := range byName(all) {
		split(name, runs)
	}
	for _, s := range all {
		byJob[s.Job] = append(byJob[s.Job], s)
	}
	for _, runs := range byJob {
		algorithm := jobAlgorithm(runs)
		for _, s := range runs {
			s.Algorithm = algorithm
		}
	}
}

// byName groups sightings by name. A suffix is dropped if it has one successful run, and
// belongs to a series of at least five of which most look random.
func byName(all []*Sighting) map[string][]*Sighting {
	const minSeries = 5
	type series struct {
		stem   string
		length int
	}
	of := func(s *Sighting) series { return series{strings.TrimSuffix(s.Name, s.suffix), len(s.suffix)} }
	successes, sizes, randoms := map[[2]string]int{}, map[series]int{}, map[series]int{}
	for _, s := range all {
		key := [2]string{s.Name, s.suffix}
		if _, known := successes[key]; !known && s.suffix != "" {
			if sizes[of(s)]++; random.MatchString(s.suffix[1:]) && strings.Trim(s.suffix[1:], "0123456789") != "" {
				randoms[of(s)]++
			}
		}
		n := successes[key]
		if s.succeeded {
			n++
		}
		successes[key] = n
	}
	out := map[string][]*Sighting{}
	for _, s := range all {
		name, k := s.Name, of(s)
		if !s.Fixed && k.stem != "" && sizes[k] >= minSeries && 2*randoms[k] > sizes[k] && successes[[2]string{s.Name, s.suffix}] <= 1 {
			name = k.stem
		}
		out[name] = append(out[name], s)
	}
	return out
}

// split sets the jobs of the chronological runs of one name.
// Programs (script, class or Glue job) and environments (user, queue or namespace) become separate jobs if they
// keep alternating, or if their task times differ severalfold. A new version, a temporary folder or an occasional
// rerun by another user stays in the same job.
func split(name string, runs []*Sighting) {
	traces := make([]job.Trace, len(runs))
	for i, s := range runs {
		traces[i] = s.trace
	}
	// Each variant claims the plain name and those under which its runs are stored. Claims rank by
	// whether they have a fixed run, then by their stored task time, then by all task time.
	type claim struct {
		variant *job.Variant
		name    string
		rank    [3]float64
	}
	var claims []*claim
	variants := job.Separate(traces)
	for _, v := range variants {
		own := map[string]*claim{name: {variant: v, name: name}}
		claims = append(claims, own[name])
		for _, i := range v.Runs {
			s := runs[i]
			if own[name].rank[2] += s.trace.TaskSeconds; s.Fixed {
				own[name].rank[0] = 1
			}
			if own[s.Stored] == nil && strings.HasPrefix(s.Stored, name+variantMark) {
				own[s.Stored] = &claim{variant: v, name: s.Stored}
				claims = append(claims, own[s.Stored])
			}
			if c := own[s.Stored]; c != nil {
				c.rank[1] += 1 + s.trace.TaskSeconds
			}
		}
	}
	slices.SortStableFunc(claims, func(a, b *claim) int { return slices.Compare(b.rank[:], a.rank[:]) })
	names, owners := map[*job.Variant]string{}, map[string]*job.Variant{}
	for _, c := range claims {
		if names[c.variant] == "" && (owners[c.name] == nil || c.rank[0] > 0) {
			names[c.variant], owners[c.name] = c.name, c.variant
		}
	}
	for _, v := range variants {
		for n := 1; names[v] == ""; n++ {
			if next := variantName(name, v.Label(owners[name]), n); owners[next] == nil {
				names[v], owners[next] = next, v
			}
		}
		for _, i := range v.Runs {
			runs[i].Job = names[v]
		}
	}
}

// variantName returns the nth name for a variant.
func variantName(name, label string, n int) string {
	const maxLabel = 100
	clip := func(s string, n int) string { return strings.ToValidUTF8(s[:min(len(s), n)], "") }
	if label = clip(label, maxLabel); n > 1 {
		label = fmt.Sprintf("%s-%d", label, n)
	}
	return model.NormalizeName(clip(name, model.MaxName-len(label)-len(variantMark)) + variantMark + label)
}

// jobAlgorithm returns the algorithm of most of a job's latest successful runs. Fixed runs before
// the first recognised one do not count: an earlier release may have read them.
func jobAlgorithm(runs []*Sighting) string {
	const recent = 9
	first := slices.IndexFunc(runs, func(s *Sighting) bool { return s.algorithm != "" && s.succeeded })
	if first < 0 || slices.ContainsFunc(runs, func(s *Sighting) bool { return s.labelled }) {
		return ""
	}
	votes, n := map[string]int{}, 0
	for i, s := range slices.Backward(runs) {
		if s.succeeded && n < recent && (i >= first || !s.Fixed) {
			votes[s.algorithm]++
			n++
		}
	}
	for algorithm, count := range votes {
		if 2*count > n {
			return algorithm
		}
	}
	return ""
}
