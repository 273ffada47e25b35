package doctor

import (
	"strings"
	"testing"
	"time"

	"github.com/karasu-project/karasu/node/network/membership"
)

func TestMembershipWarnsInGoodTime(t *testing.T) {
	day := func(n int) time.Time { return time.Date(2027, 1, 1+n, 0, 0, 0, 0, time.UTC) }
	founder := membership.Appointment{Created: day(0), NotAfter: day(365)}
	deputy := membership.Appointment{Created: day(183), NotAfter: day(548)}
	alone, both := []membership.Appointment{founder}, []membership.Appointment{founder, deputy}
	for _, c := range []struct {
		chain []membership.Appointment
		day   int
		want  string
	}{
		{nil, 0, ""},
		{alone, 200, "OK"},
		{alone, 280, "WARNING"},
		{alone, 370, "FAILED"},
		{both, 200, "OK"},
		{both, 280, "OK WARNING"},
		{both, 370, "OK OK"},
		{both, 500, "WARNING OK"},
	} {
		var found checks
		found.membership(c.chain, day(c.day))
		var states []string
		for _, check := range found {
			states = append(states, strings.TrimPrefix(check.GetState().String(), "CHECK_STATE_"))
		}
		if got := strings.Join(states, " "); got != c.want {
			t.Errorf("%d lists on day %d: got %q, want %q: %v", len(c.chain), c.day, got, c.want, found)
		}
	}
}
