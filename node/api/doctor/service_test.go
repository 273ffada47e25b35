package doctor

import (
	"testing"
	"time"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func TestCredentials(t *testing.T) {
	for _, test := range []struct {
		days      int
		essential bool
		want      karasuv1.CheckState
	}{
		{15, true, karasuv1.CheckState_CHECK_STATE_OK},
		{13, true, karasuv1.CheckState_CHECK_STATE_WARNING},
		{-1, false, karasuv1.CheckState_CHECK_STATE_WARNING},
		{-1, true, karasuv1.CheckState_CHECK_STATE_FAILED},
	} {
		var c checks
		c.credentials([]Credential{{Kind: "token", Name: "jobs", Expires: time.Now().AddDate(0, 0, test.days), Essential: test.essential}})
		if len(c) != 1 || c[0].GetState() != test.want {
			t.Errorf("%+v: %v", test, c)
		}
	}
}
