package cli

import (
	"io"
	"strings"
	"testing"
)

func TestParserBuildsOnlyTheSelectedCommand(t *testing.T) {
	for line, only := range map[string]string{
		"run x": "run", "ui": "ui", "--home status runs list": "runs",
		"": "", "--home status": "", "--help status": "", "statsu": "", "help runs": "", "globals": "", "__complete runs": "",
	} {
		parser, err := newParser(&cli{}, io.Discard, io.Discard, otherCommands(strings.Fields(line))...)
		if err != nil {
			t.Fatal(err)
		}
		if built := parser.Model.Children; (len(built) == 1) != (only != "") || only != "" && built[0].Name != only {
			t.Errorf("%q: built %d commands, want only %q", line, len(built), only)
		}
	}
}
