package cli

import (
	"strings"
	"testing"
)

func TestManualStaysShort(t *testing.T) {
	// Each release moves upgrade steps from the changelog into the manual, so they share a limit.
	const maxPage, maxChangelog, maxTogether = 2000, 2500, 68_253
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
	changelog := len(strings.Fields(pages["CHANGELOG.md"]))
	if total+changelog > maxTogether {
		t.Errorf("the manual and the changelog have %d words, and the limit is %d: %s", total+changelog, maxTogether, remedy)
	}
	if changelog > maxChangelog {
		t.Errorf("the changelog has %d words, and the limit is %d: keep only what a user must know or do", changelog, maxChangelog)
	}
}
