package node

import (
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// layout returns the folders in the architecture's table, from top to bottom.
func layout(t *testing.T) (folders []string) {
	t.Helper()
	page, err := os.ReadFile("../docs/design/architecture.md")
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(page), "\n## The layout\n")
	section, _, _ = strings.Cut(section, "\n## ")
	for _, row := range regexp.MustCompile("(?m)^\\| `([\\w/]+)` \\|").FindAllStringSubmatch(section, -1) {
		if _, err := os.Stat("../" + row[1]); err != nil {
			t.Error(err)
		}
		folders = append(folders, row[1])
	}
	return folders
}

// folderOf returns the folder of the layout to which a package belongs. Those of node are one level deeper.
func folderOf(pkg string) string {
	parts := strings.Split(pkg, "/")
	if parts[0] == "node" && len(parts) > 1 {
		return path.Join(parts[:2]...)
	}
	return parts[0]
}

func TestEachFolderImportsOnlyThoseAboveItInTheLayout(t *testing.T) {
	const module = "github.com/karasu-project/karasu/"
	folders := layout(t)
	check := func(file string, _ fs.DirEntry, err error) error {
		isSource := strings.HasSuffix(file, ".go") && !strings.HasSuffix(file, "_test.go")
		if err != nil || !isSource {
			return err
		}
		own := slices.Index(folders, folderOf(path.Dir(file)))
		if own < 0 {
			t.Errorf("%s is in no folder of the table in docs/design/architecture.md", file)
		}
		parsed, err := parser.ParseFile(token.NewFileSet(), "../"+file, nil, parser.ImportsOnly)
		if err != nil {
			return err
		}
		for _, spec := range parsed.Imports {
			imported, isOurs := strings.CutPrefix(strings.Trim(spec.Path.Value, `"`), module)
			if isOurs && slices.Index(folders, folderOf(imported)) > own {
				t.Errorf("%s imports %s, which is below it in the layout", file, imported)
			}
		}
		return nil
	}
	for _, top := range []string{"model", "optimizer", "proto", "store", "node", "cmd"} {
		if err := fs.WalkDir(os.DirFS(".."), top, check); err != nil {
			t.Fatal(err)
		}
	}
}
