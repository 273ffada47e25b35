package report

import (
	"strings"

	"github.com/karasu-project/karasu/model/lazyregexp"
	"github.com/karasu-project/karasu/optimizer/catalog"
)

var (
	// hangingPrefix matches what the further lines of a paragraph are indented past: labels in columns, a bullet or the program's name.
	hangingPrefix = lazyregexp.New(`^ *(?:(?:\S+(?: \S+){0,2}  +){1,2}|karasu: |reason: |Note: |Warning: |\d+\. |- )?`)
	answerLine    = lazyregexp.New(`^(?:Result: |Best so far: |Worth it: |Not worth it: |(?:\S+: |No completed run .*\. )?(?:Use \d|Start with \d|Keep as is))`)
	warningLine   = lazyregexp.New(`^ *(?:karasu: )?(?i:warning)\b|^The runs of .* are in doubt`)
	// countedSize matches a size that only counts. A cluster's partition may be called core or gpu, so 4xgpu need not be four GPUs.
	countedSize = lazyregexp.New(`^( *\(?)(\d+)x(rank|node|worker|host-\d+c-\d+g-1cpu)([,.:;)]*)$`)
)

// prose wraps each line that is not code.
func (s Screen) prose(text string) string {
	lines := strings.Split(text, "\n")
	var code codeBlocks
	for i, line := range lines {
		if !code.includes(line) {
			lines[i] = s.paint(styleOf(line), s.wrap(line)...)
		}
	}
	return strings.Join(lines, "\n")
}

func styleOf(line string) style {
	switch {
	case answerLine.MatchString(line):
		return bold
	case warningLine.MatchString(line):
		return yellow
	}
	return plain
}

// wrap breaks a line only at spaces, so that flags, paths and IDs stay whole, and never within a command.
// Wordwrap of charmbracelet/x/ansi does not suit that, because it always breaks at hyphens.
func (s Screen) wrap(line string) (lines []string) {
	current := hangingPrefix.FindString(line)
	if columns(current) > s.Width/2 {
		current = ""
	}
	rest, indent := line[len(current):], columns(current)
	isAligned := strings.Contains(rest, "  ")
	for _, piece := range unbreakable(rest) {
		word := strings.TrimLeft(piece, " ")
		if isWord := !strings.Contains(word, " "); isWord && !isAligned {
			piece = inWords(piece, current)
			word = strings.TrimLeft(piece, " ")
		}
		if word == "" || columns(current+piece) <= s.Width {
			current += piece
			continue
		}
		if full := strings.TrimRight(current, " "); full != "" {
			lines = append(lines, full)
		}
		current = strings.Repeat(" ", indent) + word
		if columns(current) > s.Width {
			current = word
		}
	}
	return append(lines, current)
}

// inWords spells a word as a sentence would, unless it is the value of a flag.
func inWords(word, before string) string {
	if previous := before[strings.LastIndex(before, " ")+1:]; isFlag(previous) {
		return word
	}
	m := countedSize.FindStringSubmatch(word)
	if m == nil {
		return withoutReservedLabel(word)
	}
	opening, count, noun, closing := m[1], m[2], m[3], m[4]
	if catalog.IsPart(noun) {
		noun = "core"
	}
	if count != "1" {
		noun += "s"
	}
	return opening + count + " " + noun + closing
}
