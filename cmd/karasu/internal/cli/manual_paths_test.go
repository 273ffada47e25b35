package cli

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"strings"
	"testing"
)

// printedPages are named by the messages, help, generated configuration, chart or Python package of a release.
var printedPages = []string{
	"docs/benchmarks/data.md", "docs/benchmarks/training.md",
	"docs/guides/dlrover.md", "docs/guides/helm.md", "docs/guides/import.md", "docs/guides/kubernetes.md",
	"docs/guides/networking.md", "docs/guides/privacy.md", "docs/guides/python.md", "docs/guides/web.md",
	"docs/reference/catalog.md", "docs/reference/configuration.md",
}

func TestManualKeepsThePathsThatReleasesPrint(t *testing.T) {
	pages := manual(t)
	for _, name := range printedPages {
		if pages[name] == "" {
			t.Errorf("a released program refers to %s, which is missing", name)
		}
	}
	if !strings.Contains(pages["docs/guides/privacy.md"], "\n## Upgrades\n") {
		t.Error("a released daemon refers to the heading Upgrades of the privacy guide, which is missing")
	}
}

func TestManualHasThePathsInSourceFiles(t *testing.T) {
	pages, files := manual(t), os.DirFS(repository)
	mention := regexp.MustCompile(`docs/(?:guides|reference|design|benchmarks)/[a-z-]+\.md`)
	isSource := regexp.MustCompile(`^(|\.go|\.proto|\.py|\.html|\.yaml|\.sh)$`).MatchString
	check := func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if entry.IsDir() && strings.HasPrefix(entry.Name(), ".") {
			return fs.SkipDir
		}
		if !entry.Type().IsRegular() || !isSource(path.Ext(name)) {
			return nil
		}
		text, err := fs.ReadFile(files, name)
		for _, page := range mention.FindAllString(string(text), -1) {
			if pages[page] == "" {
				t.Errorf("%s refers to %s, which is missing", name, page)
			}
		}
		return err
	}
	for _, root := range []string{"Makefile", "cmd", "model", "node", "optimizer", "proto", "scripts", "store"} {
		if err := fs.WalkDir(files, root, check); err != nil {
			t.Fatal(err)
		}
	}
}
