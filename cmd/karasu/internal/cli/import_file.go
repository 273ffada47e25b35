package cli

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/alecthomas/kong"
)

// readers has the command that imports a table with each extension.
var readers = map[string]string{
	".csv": "csv", ".tsv": "csv", ".txt": "csv", ".md": "csv",
	".json": "jsonl", ".jsonl": "jsonl", ".ndjson": "jsonl",
	".parquet": "parquet", ".xlsx": "xlsx",
}

// withReader turns karasu import FILE into the command for the extension of its first table.
func withReader(app *kong.Node, args []string) []string {
	rest := withoutGlobalFlags(args)
	if len(rest) < 2 || rest[0] != "import" {
		return args
	}
	at := len(args) - len(rest) + 1
	for _, word := range withoutGlobalFlags(rest[1:]) {
		if subcommand(subcommand(app, "import"), word) != nil {
			break
		}
		if reader := readers[extensionOf(word)]; reader != "" && !strings.HasPrefix(word, "-") {
			return slices.Insert(slices.Clone(args), at, reader)
		}
	}
	return args
}

// extensionOf ignores that of a compression.
func extensionOf(name string) string {
	name = strings.ToLower(name)
	for _, compression := range []string{".gz", ".zst", ".bz2"} {
		name = strings.TrimSuffix(name, compression)
	}
	return filepath.Ext(name)
}
