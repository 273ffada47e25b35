package cli

import (
	"strings"
	"testing"
)

func TestManualStaysShort(t *testing.T) {
	const maxPage, maxChangelog = 2000, 2500
	const remedy = "move the rules by which Karasu decides into the comments of the code that decides"
	pages := manual(t)
	for name, text := range pages {
		if !strings.HasPrefix(name, "docs/") || name == "docs/reference/cli.md" {
			continue
		}
		words := len(strings.Fields(text))
		if words > maxPage {
			t.Errorf("%s has %d words, and the limit is %d: %s", name, words, maxPage, remedy)
		}
	}
	changelog := len(strings.Fields(pages["CHANGELOG.md"]))
	if changelog > maxChangelog {
		t.Errorf("the changelog has %d words, and the limit is %d: keep only what a user must know or do", changelog, maxChangelog)
	}
}
