package private

import (
	"encoding/hex"
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/modeltest"
)

func TestExecutionsOfEarlierReleasesStayFixed(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	db, err := Open(t.TempDir(), Options{})
	must(err)
	t.Cleanup(func() { must(db.Close()) })
	e := modeltest.Executions(1, "orders", 1)[0]
	put := func(after string, want bool) {
		t.Helper()
		e.Quality.Events++
		_, err := db.PutExecution(t.Context(), e, Hints{}, func(model.Execution, Hints) *model.Run { return nil })
		must(err)
		if s, err := db.GetExecution(t.Context(), model.OriginID(e.Origin)); err != nil || s.Fixed != want {
			t.Errorf("%s: fixed is %v; error %v", after, s.Fixed, err)
		}
	}
	put("new", false)
	id, err := hex.DecodeString(model.OriginID(e.Origin))
	must(err)
	var p packer
	defer p.close()
	must(db.update(func(txn *indexTxn) error {
		head, err := getHead(txn.Txn, &p, id)
		must(err)
		head.Movable = false
		return setHead(txn.Txn, &p, id, head)
	}))
	put("imported again after an upgrade", true)
	must(db.Unfix(t.Context(), []string{"absent", e.Origin}))
	put("split", false)
}
