package checkpoint

import (
	"context"
	"errors"
	"reflect"
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/modeltest"
	"github.com/karasu-project/karasu/store/private"
)

type cacheOnly struct{ *private.DB }

func (cacheOnly) EachExecutionOf(context.Context, private.Filter, func(private.StoredExecution) error) error {
	return errors.New("executions were read again")
}

func TestIndexSurvivesARestart(t *testing.T) {
	db, err := private.Open(t.TempDir(), private.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = db.Close() })
	name := func(e model.Execution, _ private.Hints) *model.Run {
		return &model.Run{
			Workload:      model.Workload{Infrastructure: "aws", Framework: "spark", Algorithm: "sql", Job: "orders"},
			Configuration: model.Configuration{MachineType: "m5.large", ScaleOut: 2}, RuntimeSeconds: 60, Outcome: model.OK, Origin: e.Origin,
		}
	}
	for i, e := range modeltest.Executions(2, "orders", 1) {
		if _, err := db.PutExecution(t.Context(), e, private.Hints{}, name); err != nil {
			t.Fatal(err)
		}
		want, err := new(indexCache).load(t.Context(), db)
		if err != nil || len(want) != i+1 {
			t.Fatal(want, err)
		}
		if got, err := new(indexCache).load(t.Context(), cacheOnly{db}); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("got %v, %v; want %v", got, err, want)
		}
	}
}
