package share_test

import (
	"bytes"
	"slices"
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/share"
	"github.com/karasu-project/karasu/node/share/sharetest"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

const bellamyKey = "runtime/bellamy/2"

func keysOf(records []*commons.Record) (keys []string) {
	for _, r := range runtimesOf(records) {
		keys = append(keys, r.Key)
	}
	return keys
}

func TestBellamyWeightsNeedTheirOwnOptIn(t *testing.T) {
	p, runs := runtimePublisher(t), contexts(3)
	if keys := keysOf(p.refresh(t, runs)); slices.Contains(keys, bellamyKey) {
		t.Errorf("runtime models alone published %v", keys)
	}
	preview, err := sharetest.Preview(t.Context(), p.Publisher, runs, share.Trial{Bellamy: true})
	if err != nil {
		t.Fatal(err)
	}
	previewed := preview.Records[len(preview.Records)-1].Record

	p.Policy.Bellamy = true
	records := runtimesOf(p.refresh(t, runs))
	if len(records) != 1 || records[0].Key != bellamyKey || !bytes.Equal(records[0].Body, previewed.Body) {
		t.Fatalf("published %v, previewed %s", keysOf(records), previewed.Key)
	}

	// Turning off Policy.Bellamy must retract the Bellamy network and no other runtime model, even if the
	// private database was lost.
	p.Policy.Bellamy = false
	p.Pseudonyms = share.NewPseudonymizer(bytes.Repeat([]byte{9}, 32))
	records = runtimesOf(p.refresh(t, nil))
	if len(records) != 1 || records[0].Key != bellamyKey || records[0].Kind != karasuv1.RecordKind_RECORD_KIND_RETRACTION {
		t.Errorf("after turning it off, published %v", keysOf(records))
	}
}

func TestBellamyWeightsFollowTheTopicsPolicy(t *testing.T) {
	for mode, want := range map[share.Mode]int{share.Both: 1, share.Models: 1, share.Summaries: 0, share.Off: 0} {
		p := newPublisher(t)
		p.Policy.Mode, p.Policy.Bellamy = mode, true
		if keys := keysOf(p.refresh(t, contexts(3))); len(keys) != want {
			t.Errorf("policy %s published %v", mode, keys)
		}
	}
}

// Training is deterministic. If changing a private detail leaves the weights identical, the detail cannot
// be recovered from the weights.
func TestBellamyWeightsDependOnNoPrivateDetail(t *testing.T) {
	weights := func(secret byte, machine string, change func(*model.Run)) []byte {
		p := newPublisher(t)
		p.Policy.Bellamy = true
		p.Pseudonyms = share.NewPseudonymizer(bytes.Repeat([]byte{secret}, 32))
		runs := on(machine, contexts(3))
		for i := range runs {
			change(&runs[i])
		}
		records := runtimesOf(p.refresh(t, runs))
		if len(records) != 1 {
			t.Fatalf("published %v", keysOf(records))
		}
		return records[0].Body
	}
	unchanged := func(*model.Run) {}
	public := weights(1, "m4.large", unchanged)
	for name, change := range map[string]func(*model.Run){
		"a string argument": func(r *model.Run) { r.Workload.Arguments[0].Text = "another-secret" },
		"an exact argument": func(r *model.Run) { r.Workload.Arguments[1].Number += .01 },
		"an exact size":     func(r *model.Run) { r.Workload.InputBytes += 1e7 },
		"a job's name":      func(r *model.Run) { r.Workload.Job += "-renamed" },
	} {
		if !bytes.Equal(public, weights(1, "m4.large", change)) {
			t.Errorf("the weights depend on %s", name)
		}
	}
	if !bytes.Equal(public, weights(2, "m4.large", unchanged)) {
		t.Error("a public machine type is hashed, so peers cannot ask about it")
	}
	if bytes.Equal(weights(1, "rack7-secret-host", unchanged), weights(2, "rack7-secret-host", unchanged)) {
		t.Error("the name of a private machine type is not hashed")
	}
}
