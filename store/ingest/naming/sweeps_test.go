package naming_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"

	"github.com/BurntSushi/toml"

	"github.com/karasu-project/karasu/store/ingest/naming"
)

func rulesOf(t *testing.T, text string) *naming.Rules {
	t.Helper()
	var file struct {
		Workload []naming.Rule `toml:"workload"`
	}
	if err := toml.Unmarshal([]byte(text), &file); err != nil {
		t.Fatalf("%v:\n%s", err, text)
	}
	rules, err := naming.Compile(file.Workload)
	if err != nil {
		t.Fatalf("%v:\n%s", err, text)
	}
	return rules
}

func TestSweepsAreFoundAmongOtherNames(t *testing.T) {
	names := strings.Fields("etl etl-check align md-a md-b fit_lr1e-3 fit_lr0.5 fit_lr10 fit_lr2 fit_lr3 call.chr1 call.chr2 " +
		"run_red run_green run_blue run_cyan run_black run_white")
	var jobs []string
	for _, s := range naming.FindSweeps(names) {
		rules := rulesOf(t, s.Rule)
		for _, name := range names {
			if isJoined := rules.SweepOf(name) != ""; isJoined != slices.Contains(s.Names, name) {
				t.Errorf("%s is joined (%t) by\n%s", name, isJoined, s.Rule)
			}
		}
		jobs = append(jobs, fmt.Sprint(rules.SweepOf(s.Names[0]), " ", len(s.Names)))
	}
	if want := []string{"run 6", "fit-lr 5"}; !slices.Equal(jobs, want) {
		t.Errorf("the sweeps are %q, want %q", jobs, want)
	}
}

func TestOnlyARuleWithTheSourceOfDumpsNamesThem(t *testing.T) {
	rules := rulesOf(t, "[[workload]]\nname = 'etl'\nalgorithm = 'etl'\njob = 'etl'")
	if job := rules.SweepOf("etl-check"); job != "" {
		t.Errorf("a rule for logs gives a dump's name the job %q", job)
	}
}

// FuzzSweepRules checks that a printed rule is valid, and joins the names for which it is printed.
func FuzzSweepRules(f *testing.F) {
	f.Add("it's $1 (a|b) ", `\"x`)
	f.Add("größe", ".sh")
	f.Add("", "")
	f.Fuzz(func(t *testing.T, before, after string) {
		if text := before + after; len(text) > 200 || !utf8.ValidString(before) || !utf8.ValidString(after) || strings.ContainsFunc(text, unicode.IsControl) {
			return // no job has such a name
		}
		var names []string
		for i := range 5 {
			names = append(names, fmt.Sprint(before, i, after))
		}
		for _, s := range naming.FindSweeps(names) {
			rules := rulesOf(t, s.Rule)
			for _, name := range s.Names {
				if rules.SweepOf(name) == "" {
					t.Errorf("%q is not joined by\n%s", name, s.Rule)
				}
			}
		}
	})
}
