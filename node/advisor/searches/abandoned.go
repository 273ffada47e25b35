package searches

import (
	"slices"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Abandoned returns the claimed trials whose client has not named them for a whole [LeaseTerm]. The response may be nil.
func Abandoned(res *karasuv1.GetLogbookResponse) []*karasuv1.LoggedTrial {
	return slices.DeleteFunc(claimedTrials(res.GetLogbook()), func(t *karasuv1.LoggedTrial) bool {
		return res.GetSilentSeconds()[t.GetId()] < LeaseTerm.Seconds()
	})
}
