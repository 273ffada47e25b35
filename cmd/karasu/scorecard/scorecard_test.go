package scorecard

import (
	"cmp"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/diff"

	"github.com/karasu-project/karasu/cmd/karasu/internal/clitest"
)

var (
	updates       = flag.Bool("update", false, "rewrite the committed scorecard")
	otherBinary   = flag.String("against", "", "the absolute path of the binary that TestComparison compares with")
	seed          = flag.Uint64("seed", 0, "the seed of TestComparison; 0 draws one")
	showsCommands = flag.Bool("commands", false, "log each command with its messages")
)

const (
	moduleRoot    = "../../.."
	committedFile = moduleRoot + "/docs/benchmarks/scorecard.txt"
)

// workingTree returns the binary under test, which sees the real date.
func workingTree(t *testing.T) product {
	t.Helper()
	clitest.DependOnProduct(t, moduleRoot)
	path := filepath.Join(t.TempDir(), "karasu")
	if err := clitest.Install(path); err != nil {
		t.Fatal(err)
	}
	return product{path, time.Now()}
}

// measure asks a binary about all kinds of case side by side. It leaves out those that are skipped or fail.
func measure(t *testing.T, name string, p product, drawn plan) results {
	var mu sync.Mutex
	all := results{}
	t.Run(name, func(t *testing.T) {
		for _, k := range kinds {
			t.Run(k.name, func(t *testing.T) {
				t.Parallel()
				cases := k.ask(session{p, t, drawn, drawn.random(k.name)})
				mu.Lock()
				defer mu.Unlock()
				all[k.name] = cases
			})
		}
	})
	return all
}

func TestScorecard(t *testing.T) {
	p := workingTree(t)
	if clitest.HasTestClock(p.path) {
		p.today = time.Date(2027, time.January, 6, 12, 0, 0, 0, time.UTC)
	}
	got := measure(t, "kind", p, committedPlan)
	if *updates {
		if t.Failed() || len(got) < len(kinds) {
			t.Fatalf("the file stays as it is, because only these rows were measured:\n%s", got.file())
		}
		if err := os.WriteFile(committedFile, []byte(got.file()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	committed, err := os.ReadFile(committedFile)
	if err != nil {
		t.Fatal(err)
	}
	if changes := diff.Diff("committed", []byte(got.withoutOtherKinds(string(committed))), "measured", []byte(got.file())); changes != nil {
		t.Errorf("Karasu's answers have changed. If users gain by that, run make scorecard and commit the file.\n%s%s", heading, changes)
	}
}

// TestComparison prints the longer scorecard of two binaries, and the cases in which they differ clearly.
func TestComparison(t *testing.T) {
	if *otherBinary == "" {
		t.Skip("run make scorecard-compare")
	}
	drawn := longPlan(cmp.Or(*seed, 2+rand.Uint64N(1_000_000)))
	fmt.Println("The seed is", drawn.seed)
	after := measure(t, "new", workingTree(t), drawn)
	before := measure(t, "old", product{*otherBinary, time.Now()}, drawn)
	fmt.Printf("\nOld: %s\n%s\nNew:\n%s\n%s", *otherBinary, before.table(), after.table(), after.changesSince(before))
}

// changesSince lists the cases in which an outlet's loss differs by over a quarter, or only one binary has an answer.
func (r results) changesSince(before results) string {
	var text strings.Builder
	totals, compared := map[string]int{}, 0
	for _, k := range kinds {
		for i, c := range r[k.name][:min(len(r[k.name]), len(before[k.name]))] {
			compared++
			if change := c.changeSince(before[k.name][i]); change != "" {
				totals[change]++
				fmt.Fprintf(&text, "%s: %s\n  old: %s\n  new: %s\n", change, k.name, before[k.name][i].describe(), c.describe())
			}
		}
	}
	fmt.Fprintf(&text, "Of %d cases, %d are worse, %d have lost an answer, %d are better, and %d have gained an answer.\n",
		compared, totals[worse], totals[lost], totals[better], totals[gained])
	return text.String()
}

// The changes of a case, from the gravest to the most harmless.
const worse, lost, better, gained = "worse", "lost", "better", "gained"

// changeSince returns the gravest change among a case's outlets, or "".
func (c scored) changeSince(before scored) string {
	has := map[string]bool{}
	for i, a := range c.answers {
		was := before.answers[i]
		switch ratio := c.loss(a) / before.loss(was); {
		case a.isMissing() && !was.isMissing():
			has[lost] = true
		case ratio > clearLoss:
			has[worse] = true
		case was.isMissing() && !a.isMissing():
			has[gained] = true
		case ratio < 1/clearLoss:
			has[better] = true
		}
	}
	return cmp.Or(only([]string{worse, lost, better, gained}, func(change string) bool { return has[change] })...)
}

func TestChangesOfACase(t *testing.T) {
	naming := func(count int) scored {
		return scored{goal: goal{aim: cheapest}, truth: onCounts(seconds{1: 100, 2: 55, 8: 50}), answers: []answer{{size: size{count: count}}}}
	}
	for _, c := range []struct {
		was, is int
		want    string
	}{{1, 2, ""}, {0, 0, ""}, {1, 8, worse}, {8, 2, better}, {8, 0, lost}, {0, 1, gained}, {0, 8, worse}} {
		if got := naming(c.is).changeSince(naming(c.was)); got != c.want {
			t.Errorf("from %d to %d is %q, want %q", c.was, c.is, got, c.want)
		}
	}
}
