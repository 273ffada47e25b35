package doctor

import (
	"testing"
	"time"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

func TestHubIsWarnedOfExpiry(t *testing.T) {
	created := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)
	for _, c := range []struct {
		lifetime, day int
		want          string
	}{{180, 100, ""}, {180, 175, "1 summary of ada will expire, the first on 2027-06-30"}, {1827, 175, ""}, {10, 4, ""}} {
		summary := commons.Held{
			Organisation: "ada", Key: "x/summary", Kind: karasuv1.RecordKind_RECORD_KIND_RUN_SUMMARY, State: commons.Counts,
			Created: created, NotAfter: created.AddDate(0, 0, c.lifetime),
		}
		support := summary
		support.Key, support.Kind = "x/model", karasuv1.RecordKind_RECORD_KIND_SUPPORT_MODEL
		var found checks
		found.expiry([]commons.Held{summary, support}, created.AddDate(0, 0, c.day))
		got := ""
		for _, check := range found {
			got += check.GetFinding()
		}
		if got != c.want {
			t.Errorf("on day %d of %d: %q, want %q", c.day, c.lifetime, got, c.want)
		}
	}
}
