package searches

import (
	"cmp"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// BestSize returns the size that a search would name now, or nil.
func BestSize(state *karasuv1.SearchState) *karasuv1.Configuration {
	return cmp.Or(limits{state: state}.best().GetRun().GetConfiguration(), state.GetIncumbent().GetConfiguration())
}
