package cli

import (
	"strings"
	"testing"
)

func TestManualStaysShort(t *testing.T) {
	const maxPage, maxManual, maxChangelog = 2000, 66_654, 2500
	const remedy = "move the rules by which Karasu decides into the comments of the code that decides"
	pages, total := manual(t), 0
	for name, text := range pages {
		if !strings.HasPrefix(name, "docs/") || name == "docs/reference/cli.md" {
			continue
		}
		words := len(strings.Fields(text))
		if words > maxPage {
			t.Errorf("%s has %d words, and the limit is %d: %s", name, words, maxPage, remedy)
		}
		total += words
	}
	if total > maxManual {
		t.Errorf("the manual has %d words, and the limit is %d: %s", total, maxManual, remedy)
	}
	if words := len(strings.Fields(pages["CHANGELOG.md"])); words > maxChangelog {
		t.Errorf("the changelog has %d words, and the limit is %d: keep only what a user must know or do", words, maxChangelog)
	}
}
