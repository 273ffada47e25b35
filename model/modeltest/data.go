// Package modeltest helps tests that use public measurements. The measurements are
// not part of this repository: they are read from $KARASU_DATA if it is set, otherwise from
// the folder measurements that `make data` fills.
package modeltest

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// Data returns the path of a file or folder among the public measurements, such as
// "scout/scout.csv". Where it is absent the test is skipped with a message, or
// fails if KARASU_REQUIRE_DATA is set, as it is in continuous integration.
func Data(tb testing.TB, name string) string {
	tb.Helper()
	path, err := find(name)
	if err == nil {
		return path
	}
	if os.Getenv("KARASU_REQUIRE_DATA") != "" {
		tb.Fatalf("public measurements are required but absent (`make data` builds most; see docs/benchmarks/data.md): %v", err)
	}
	tb.Skipf("needs public measurements (`make data` builds most; see docs/benchmarks/data.md): %v", err)
	return ""
}

// Recorded returns the path of a file or folder among the logs of applied advice, such as
// "waves/before.gz". They are in this package's testdata/spark.
func Recorded(tb testing.TB, name string) string {
	tb.Helper()
	root, err := moduleRoot()
	if err != nil {
		tb.Fatal(err)
	}
	path := filepath.Join(root, "model", "modeltest", "testdata", "spark", name)
	if _, err := os.Stat(path); err != nil {
		tb.Fatal(err)
	}
	return path
}

func find(name string) (string, error) {
	if dir := os.Getenv("KARASU_DATA"); dir != "" {
		return findIn(dir, name)
	}
	root, err := moduleRoot()
	if err != nil {
		return "", err
	}
	return findIn(filepath.Join(root, "measurements"), name)
}

// findIn rejects a folder that `make data` filled only in part, because tests pin results
// over whole folders.
func findIn(dir, name string) (string, error) {
	missing, err := fs.ReadFile(os.DirFS(dir), "missing.txt")
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", err
	}
	for file := range strings.FieldsSeq(string(missing)) {
		if strings.HasPrefix(file+"/", name+"/") {
			return "", fmt.Errorf("%s was not downloaded: %w", filepath.Join(dir, file), fs.ErrNotExist)
		}
	}
	path := filepath.Join(dir, name)
	_, err = os.Stat(path) //nolint:gosec // whoever runs the tests says where the measurements are
	return path, err
}

// moduleRoot is the nearest folder upwards that holds go.mod.
func moduleRoot() (string, error) {
	dir, err := os.Getwd()
	if err != nil {
		return "", err
	}
	for {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			return dir, nil
		}
		parent := filepath.Dir(dir)
		if parent == dir {
			return "", os.ErrNotExist
		}
		dir = parent
	}
}
