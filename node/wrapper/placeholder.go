package wrapper

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/karasu-project/karasu/model/lazyregexp"
	"github.com/karasu-project/karasu/model/spelling"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

const (
	nodesPlaceholder = "{nodes}"
	ranksPlaceholder = "{ranks}"
	typePlaceholder  = "{machine_type}"
	trialPlaceholder = "{trial}"

	// manualTrial fills the placeholder of a command that is only printed.
	manualTrial = "manual"
)

// template is a command line whose arguments may contain placeholders.
type template []string

// replace takes pairs of a placeholder and its value. It keeps shell variables such as ${nodes}.
func (t template) replace(pairs ...string) []string {
	replacer := strings.NewReplacer(append([]string{"${", "${"}, pairs...)...)
	out := slices.Clone(t)
	for i := 1; i < len(out); i++ {
		out[i] = replacer.Replace(out[i])
	}
	return out
}

// fill returns the command line of a run.
func (t template) fill(run *karasuv1.FinishRunRequest, numRanks int) []string {
	c := run.GetConfiguration()
	nodes, ranks := strconv.Itoa(int(c.GetScaleOut())), strconv.Itoa(numRanks)
	return template(t.withTrial(run)).replace(nodesPlaceholder, nodes, ranksPlaceholder, ranks, typePlaceholder, c.GetMachineType())
}

func (t template) withTrial(run *karasuv1.FinishRunRequest) []string {
	return t.replace(trialPlaceholder, cmp.Or(run.GetRun().GetRunId(), manualTrial))
}

func (t template) has(placeholder string) bool { return !slices.Equal(t, t.replace(placeholder, "")) }

func (t template) hasNodes() bool { return t.has(nodesPlaceholder) || t.has(ranksPlaceholder) }

func (t template) hasType() bool { return t.has(typePlaceholder) }

func (t template) takesOnlyNodes() bool { return t.has(nodesPlaceholder) && !t.hasType() }

// hasPlaceholders reports whether a command line cannot be run without a configuration.
func hasPlaceholders(argv []string) bool {
	return template(argv).hasNodes() || template(argv).hasType()
}

var bracedWord = lazyregexp.New(`\$?\{ *([\w-]+) *\}`)

// placeholderNames maps likely names for a placeholder to the right one.
var placeholderNames = map[string]string{
	"nodes": nodesPlaceholder, "num_nodes": nodesPlaceholder, "node_count": nodesPlaceholder, "karasu_nodes": nodesPlaceholder,
	"workers": nodesPlaceholder, "num_workers": nodesPlaceholder, "executors": nodesPlaceholder, "num_executors": nodesPlaceholder,
	"ranks": ranksPlaceholder, "num_ranks": ranksPlaceholder, "ntasks": ranksPlaceholder,
	"machine_type": typePlaceholder, "machine": typePlaceholder, "instance_type": typePlaceholder, "node_type": typePlaceholder,
}

// misplaced describes a placeholder in the first word, which names the program and is never filled, or returns "".
func (t template) misplaced() string {
	switch {
	case !hasPlaceholders([]string{"", t[0]}):
		return ""
	case onlyAssigns.MatchString(t[0]):
		return fmt.Sprintf("the first word, %q, sets a variable, and no shell reads the command; put env before it", t[0])
	}
	return fmt.Sprintf("the first word, %q, is taken as the name of a program, whose placeholders are not filled; put sh -c before it", t[0])
}

var onlyAssigns = lazyregexp.New(`^\w+=\S*$`)

// mistyped describes a placeholder that is [template.misplaced], or a word in braces that resembles a placeholder which the command lacks, or returns "".
// Other braces, as in awk '{print}', belong to the command.
func (t template) mistyped() string {
	if problem := t.misplaced(); problem != "" {
		return problem
	}
	present := map[string]bool{nodesPlaceholder: t.hasNodes(), ranksPlaceholder: t.hasNodes(), typePlaceholder: t.hasType()}
	names := slices.Sorted(maps.Keys(placeholderNames))
	for _, m := range bracedWord.FindAllStringSubmatch(strings.Join(t[1:], "\n"), -1) {
		similar := spelling.Nearest(m[1], names)
		if len(similar) > 0 && m[0][0] != '$' && !present[placeholderNames[similar[0]]] {
			return fmt.Sprintf("%s is not a placeholder; did you mean %s?", m[0], placeholderNames[similar[0]])
		}
	}
	return ""
}
