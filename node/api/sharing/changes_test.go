package sharing

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"connectrpc.com/connect"
	"github.com/google/go-cmp/cmp"

	"github.com/karasu-project/karasu/node/share"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

// checkChanges fails unless an action sends and withdraws exactly the listed records. It returns their number.
func (h *home) checkChanges(listed *karasuv1.RecordChanges, action func()) int {
	h.Helper()
	want, got := map[string]string{}, map[string]string{}
	for change, records := range map[string][]*karasuv1.ChangedRecord{"sent": listed.GetSent(), "withdrawn": listed.GetWithdrawn()} {
		for _, c := range records {
			if r := c.GetRecord().GetRecord(); r.GetTopic() != commons.ControlTopic().String() { // the network signs the announcement
				want[r.GetTopic()+" "+r.GetKey()] = change
			}
		}
	}
	before := h.commons.HeldOwn(nil)
	action()
	for _, r := range h.commons.HeldOwn(nil) {
		if isNew := !slices.ContainsFunc(before, func(old commons.Held) bool { return old.ID == r.ID }); isNew {
			got[r.Topic.String()+" "+r.Key] = map[commons.State]string{commons.Counts: "sent", commons.Withdraws: "withdrawn"}[r.State]
		}
	}
	if diff := cmp.Diff(want, got); diff != "" {
		h.Errorf("-listed +done:\n%s", diff)
	}
	return len(got)
}

// In generated histories, every approval, retraction and resumption does what its preview lists, and every job that
// is said to await approval or to be resumable can be approved or resumed.
func TestAPreviewListsEveryChange(t *testing.T) {
	names, algorithms := []string{"stock", "stock@dev", "orders"}, []string{"gromacs", "project-falcon"}
	changed := 0
	for seed := range uint64(8) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			h, random := publishing(t), rand.New(rand.NewPCG(seed, 0))
			retract := func(r *karasuv1.Retraction, undo bool) {
				preview := must(h.PreviewRetraction(t.Context(), connect.NewRequest(&karasuv1.PreviewRetractionRequest{Retraction: r, Undo: undo}))).Msg
				changed += h.checkChanges(preview.GetChanges(), func() {
					must(h.Retract(t.Context(), &karasuv1.RetractShareRequest{Job: r.GetJob(), Topic: r.GetTopic(), Undo: undo}))
				})
			}
			for day := range 25 {
				job, algorithm := names[random.IntN(len(names))], algorithms[random.IntN(len(algorithms))]
				if day == 0 || random.IntN(3) == 0 {
					isFlat, dataset := random.IntN(4) == 0, fmt.Sprint("set ", random.IntN(2))
					h.store(lifeOf(job, algorithm, trial, func(s *step) {
						s.Start, s.Workload.Dataset = s.Start.AddDate(0, 0, 3*day), dataset
						if isFlat {
							s.Workload.Dataset, s.RuntimeSeconds = "flat", 700
						}
					}).steps)
					must(h.refresh(t.Context(), share.RunsChanged)) // revisions wait for their batch
					continue
				}
				all := must(h.DescribeSharing(t.Context(), connect.NewRequest(&karasuv1.DescribeSharingRequest{}))).Msg.GetJobs()
				switch j := all[random.IntN(len(all))]; {
				case j.GetResumable() != nil:
					retract(j.GetResumable(), true)
				case len(j.GetRetractions()) > 0 && random.IntN(2) == 0:
					retract(j.GetRetractions()[0], true)
				case j.GetState() == karasuv1.SharingState_SHARING_STATE_UNAPPROVED:
					preview := h.previewApproval(j.GetJob())
					changed += h.checkChanges(preview.GetChanges(), func() { h.agreeTo(preview) })
				case random.IntN(3) == 0:
					retract(&karasuv1.Retraction{Topic: "*/*/" + algorithm}, false)
				default:
					retract(&karasuv1.Retraction{Job: j.GetJob()}, false)
				}
			}
		})
	}
	if changed < 100 {
		t.Errorf("the histories have changed only %d records", changed)
	}
}
