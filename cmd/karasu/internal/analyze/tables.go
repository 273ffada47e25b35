package analyze

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/karasu-project/karasu/model/lazyregexp"
	"github.com/karasu-project/karasu/node/base/terminal"
)

// tableName matches the name of a run table, and captures its extension.
var tableName = lazyregexp.New(`\.(csv|tsv|xlsx|parquet|jsonl?)(\.(gz|bz2|zst))?$`)

// importCommands names the command for each extension that is not a command itself.
var importCommands = map[string]string{"tsv": "csv", "json": "jsonl"}

// withImportHint adds the command that reads a table to an error, if all paths name tables.
func withImportHint(err error, paths []string) error {
	if err == nil || len(paths) == 0 {
		return err
	}
	format, words := "", make([]string, len(paths))
	for i, path := range paths {
		match := tableName.FindStringSubmatch(strings.ToLower(path))
		if match == nil {
			return err
		}
		format, words[i] = cmp.Or(importCommands[match[1]], match[1]), terminal.ShellWord(path)
	}
	return fmt.Errorf("%w; for a table of runs, use: karasu import %s %s", err, format, strings.Join(words, " "))
}
