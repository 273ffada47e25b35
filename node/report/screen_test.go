package report

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"text/tabwriter"

	"pgregory.net/rapid"

	"github.com/karasu-project/karasu/node/base/terminal"
)

func shownOn(s Screen, compose func(w *bytes.Buffer)) string {
	var out strings.Builder
	s.Out = &out
	if err := s.Print(compose); err != nil {
		return err.Error()
	}
	return out.String()
}

func proseOn(s Screen, text string) string {
	return shownOn(s, func(w *bytes.Buffer) { w.WriteString(text) })
}

func TestProseOnAScreen(t *testing.T) {
	const long = "one two three four five six seven eight"
	for _, tt := range []struct{ name, text, want string }{
		{"a note", "karasu: repeat the command with --no-detached\n", "karasu: repeat the command\n        with --no-detached\n"},
		{"a label", "  note   " + long, "  note   one two three four\n         five six seven eight"},
		{"a command in a sentence", "From now on, karasu run --job md uses that size", "From now on,\nkarasu run --job md uses that\nsize"},
		{"sizes", "1xrank or 12xrank, --config 2xrank", "1 rank or 12 ranks, --config\n2xrank"},
		{"labels", "(karasu.unlabelled/karasu.unlabelled/karasu.unlabelled)", "(unlabelled)"},
		{name: "a prompt", text: "Join? [y/N] "},
		{name: "an introduced command", text: "Run:\n\n  echo " + long},
		{name: "a fenced block", text: "```python\n" + long + "\n```"},
		{name: "a here-document", text: "patch <<'END'\n" + long + "\nEND"},
	} {
		if tt.want == "" {
			tt.want = tt.text
		}
		if got := proseOn(Screen{Width: 30}, tt.text); got != tt.want {
			t.Errorf("%s: got\n%s\nwant\n%s", tt.name, got, tt.want)
		}
	}
	got := proseOn(Screen{Width: 30, Styled: true}, "Result: 2\nWarning: slow\nDone\n")
	if want := "\x1b[1mResult: 2\x1b[0m\n\x1b[33mWarning: slow\x1b[0m\nDone\n"; got != want {
		t.Errorf("styled: %q", got)
	}
}

func TestOnlyCommandsAreWiderThanTheScreen(t *testing.T) {
	sentence := rapid.StringMatching(`[a-z]{1,9}( [a-z烏é/'-]{1,9}){0,30}`)
	rapid.Check(t, func(t *rapid.T) {
		job := terminal.ShellWord(rapid.StringMatching(`[a-z '";,.()\t]{0,40}[a-z]`).Draw(t, "job"))
		command := "karasu jobs set " + job + " --undo-version"
		text := sentence.Draw(t, "before") + ": " + command + "; " + sentence.Draw(t, "after")
		width := rapid.IntRange(20, 130).Draw(t, "width")
		got := proseOn(Screen{Width: width}, text)
		if !strings.Contains(got, command) || !slices.Equal(strings.Fields(got), strings.Fields(text)) {
			t.Fatalf("damaged:\n%s", got)
		}
		for line := range strings.SplitSeq(got, "\n") {
			if columns(line) > width && line != command+";" {
				t.Fatalf("too wide: %s", line)
			}
		}
	})
}

func TestATableFitsAndNamesWhatItHides(t *testing.T) {
	header := []string{"JOB", "TOPIC", "ID", "SCORE", "REASON"}
	rapid.Check(t, func(t *rapid.T) {
		table, keepsAll := NewTable(header...), rapid.Bool().Draw(t, "keeps all")
		if keepsAll {
			table.KeepAll()
		}
		row := rapid.SliceOfN(rapid.StringMatching(`[a-f烏]{1,20}`), len(header), len(header)).Draw(t, "row")
		table.Add(row...)
		compose := func(w *bytes.Buffer) { table.Print(w, "") }
		if piped, wide := shownOn(Screen{}, compose), shownOn(Screen{Width: 300}, compose); piped != table.String() || wide != piped {
			t.Fatalf("changed without need:\n%s%s", piped, wide)
		}
		width := rapid.IntRange(40, 100).Draw(t, "width")
		got := shownOn(Screen{Width: width}, compose)
		for line := range strings.SplitSeq(got, "\n") {
			if columns(line) > width {
				t.Fatalf("too wide: %s", line)
			}
		}
		shown, hint, _ := strings.Cut(got, "To see ")
		for i, name := range header {
			mayBeHidden := !keepsAll && slices.Contains(minorColumns, name) && strings.Contains(hint, name)
			if !mayBeHidden && !slices.Contains(strings.Fields(shown), row[i]) {
				t.Fatalf("%s is lost:\n%s", name, got)
			}
		}
	})
}

func TestAnAlignedTableContinuesBelowItself(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		cells := rapid.SliceOfN(rapid.StringMatching(`[0-9±%]{1,9}`), 1, 30).Draw(t, "cells")
		var aligned strings.Builder
		table := tabwriter.NewWriter(&aligned, 0, 0, rapid.IntRange(1, 2).Draw(t, "gap"), ' ', tabwriter.AlignRight)
		_, err := fmt.Fprintf(table, "load\tarm\t%s\n0.3\tstatic\t%s\t\n", strings.Repeat("CPU used\t", len(cells)), strings.Join(cells, "\t"))
		if err := errors.Join(err, table.Flush()); err != nil {
			t.Fatal(err)
		}
		compose := func(w *bytes.Buffer) { PrintAligned(w, aligned.String()) }
		if wide := shownOn(Screen{Width: 500}, compose); wide != aligned.String() || shownOn(Screen{}, compose) != wide {
			t.Fatalf("changed without need:\n%s", wide)
		}
		width := rapid.IntRange(40, 120).Draw(t, "width")
		got := shownOn(Screen{Width: width}, compose)
		var shown []string
		for line := range strings.SplitSeq(got, "\n") {
			if columns(line) > width {
				t.Fatalf("too wide: %s", line)
			}
			_, values, _ := strings.Cut(line, "static")
			shown = append(shown, strings.Fields(values)...)
		}
		if !slices.Equal(shown, cells) || strings.Count(got, "CPU used") != len(cells) {
			t.Fatalf("damaged:\n%s", got)
		}
	})
}

func FuzzProse(f *testing.F) {
	f.Add("karasu: see: karasu jobs set 'a b' (or `karasu run -- $'\\'`)\n  a  b:\n```\n\xff ", 20)
	f.Fuzz(func(t *testing.T, text string, width int) {
		if got := proseOn(Screen{}, text); got != text {
			t.Errorf("redirected text changed to %q", got)
		}
		if shownOn(Screen{Width: width}, func(w *bytes.Buffer) { PrintAligned(w, text) }) == "" && strings.TrimSpace(text) != "" {
			t.Error("aligned text is lost")
		}
		got := proseOn(Screen{Width: width}, text)
		mayBeReworded := strings.Contains(text, "x") || strings.Contains(text, "unlabelled")
		if !mayBeReworded && !slices.Equal(strings.Fields(got), strings.Fields(text)) {
			t.Errorf("the words changed to %q", got)
		}
	})
}
