package sizing

import (
	"go/build"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// layers are the engine's folders, as in the package comment. Each may import only those before it.
var layers = []string{
	"internal/calc", "goal", "params", "finding", "cluster", "sparklog", "history", "calendar", "harm", "facts",
	"memory", "forecast", "backtest", "rules", "savings", "followup", "policy", ".",
}

func TestPackagesImportOnlyDownwards(t *testing.T) {
	const engine = "github.com/karasu-project/karasu/optimizer/sizing/"
	pure := regexp.MustCompile(`^(cmp|fmt|iter|maps|math|regexp|slices|strconv|strings|sync|time|gonum.org/.*|github.com/karasu-project/karasu/(model|optimizer).*)$`)
	for i, layer := range layers {
		for _, imported := range load(t, layer).Imports {
			lower, inEngine := strings.CutPrefix(imported, engine)
			if inEngine && !slices.Contains(layers[:i], lower) || !inEngine && !pure.MatchString(imported) {
				t.Errorf("%s imports %s", layer, imported)
			}
		}
	}
}

func TestTheEngineHasNoClock(t *testing.T) {
	clock := regexp.MustCompile(`time\.(Now|Since|Until)|\.Local\(\)\.`)
	for _, layer := range layers {
		for _, file := range load(t, layer).GoFiles {
			if text, err := os.ReadFile(filepath.Join(layer, file)); err != nil || clock.Match(text) {
				t.Errorf("%s reads the clock: %v", path.Join(layer, file), err)
			}
		}
	}
}

func load(t *testing.T, layer string) *build.Package {
	t.Helper()
	p, err := build.ImportDir(layer, 0)
	if err != nil {
		t.Fatal(err)
	}
	return p
}
