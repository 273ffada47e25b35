// Package sparktest reads event logs for the tests of other packages.
package sparktest

import (
	"testing"
	"testing/fstest"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/store/ingest/spark"
)

// Read returns the execution in the content of a file. The name tells the compression.
func Read(t testing.TB, name string, content []byte) (*model.Execution, error) {
	t.Helper()
	for log, err := range spark.Find(t.Context(), fstest.MapFS{name: {Data: content}}, name, name) {
		if err != nil {
			return nil, err
		}
		return log.Read(t.Context(), spark.Options{})
	}
	t.Fatalf("%s is no event log", name)
	return nil, nil
}
