package exchange

import (
	"math"
	"testing"
	"time"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

func TestALastingRecordHasALimitedLifetime(t *testing.T) {
	n := startNode(t, nil)
	for i, age := range []int{179, 181, 10, 1000} {
		created := time.Now().AddDate(0, 0, -age)
		r := seal(t, n.key, pagerank, i, func(w *karasuv1.Record) {
			w.Created, w.NotAfter, w.KeepUntil = created.Unix(), created.AddDate(0, 0, 180).Unix(), math.MaxInt64
		})
		if lifetime := r.NotAfter.Sub(r.Created); lifetime != commons.LastingLifetime {
			t.Errorf("a record that asks for eternity lasts %s", lifetime)
		}
		if err := n.ex.Publish(t.Context(), []*commons.Record{r}); err != nil {
			t.Fatal(err)
		}
	}
}
