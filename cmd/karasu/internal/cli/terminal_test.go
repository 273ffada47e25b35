package cli

import (
	"bytes"
	"os"
	"testing"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
)

func TestNoProgressWithoutTerminal(t *testing.T) {
	if cmdutil.IsTerminal(&bytes.Buffer{}) {
		t.Error("a buffer is called a terminal")
	}
	f, err := os.Create(t.TempDir() + "/f")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = f.Close() }()
	if cmdutil.IsTerminal(f) {
		t.Error("a file is called a terminal")
	}
}
