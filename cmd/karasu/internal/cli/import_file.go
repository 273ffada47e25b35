package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/alecthomas/kong"

	"github.com/karasu-project/karasu/node/base/terminal"
)

// readers has the command that imports a table with each extension.
var readers = map[string]string{
	".csv": "csv", ".tsv": "csv", ".txt": "csv", ".md": "csv",
	".json": "jsonl", ".jsonl": "jsonl", ".ndjson": "jsonl",
	".parquet": "parquet", ".xlsx": "xlsx",
}

// withReader turns karasu import FILE into the command for the extension of its first table. It refuses a file with another extension.
func withReader(app *kong.Node, args []string) ([]string, error) {
	rest := withoutGlobalFlags(args)
	if len(rest) < 2 || rest[0] != "import" {
		return args, nil
	}
	at := len(args) - len(rest) + 1
	var unknown error
	for _, word := range withoutGlobalFlags(rest[1:]) {
		if subcommand(subcommand(app, "import"), word) != nil {
			return args, nil
		}
		if reader := readers[extensionOf(word)]; reader != "" && !strings.HasPrefix(word, "-") {
			return slices.Insert(slices.Clone(args), at, reader), nil
		}
		if file, err := os.Stat(word); err == nil && file.Mode().IsRegular() { //nolint:gosec // the user has named the file
			unknown = fmt.Errorf("%[1]s lacks the extension of a table; name its format, as in karasu import csv %[1]s (see: karasu import --help)", terminal.ShellWord(word))
		}
	}
	return args, unknown
}

// extensionOf ignores that of a compression.
func extensionOf(name string) string {
	name = strings.ToLower(name)
	for _, compression := range []string{".gz", ".zst", ".bz2"} {
		name = strings.TrimSuffix(name, compression)
	}
	return filepath.Ext(name)
}
