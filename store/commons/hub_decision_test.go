package commons_test

import (
	"errors"
	"testing"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

func recordOfDecision(t testing.TB, h commons.HubDecision) *commons.Record {
	t.Helper()
	body, err := commons.MarshalBody(h.Message())
	if err != nil {
		t.Fatal(err)
	}
	return &commons.Record{Kind: karasuv1.RecordKind_RECORD_KIND_EXCLUSION, Topic: commons.ControlTopic(), Key: h.Key(), Body: body}
}

func TestADecisionIsValidOnlyInTheSlotOfItsSubject(t *testing.T) {
	whole := commons.HubDecision{Exclusion: commons.Exclusion{Author: idOf(t, newKey(t))}}
	one := commons.HubDecision{Exclusion: commons.Exclusion{Author: whole.Author, Workload: pseudonym, Topic: topicOn("gcp")}, Lifted: true}
	for _, h := range []commons.HubDecision{whole, one} {
		if got, err := commons.DecodeHubDecision(recordOfDecision(t, h)); got != h || err != nil {
			t.Errorf("%+v is decoded as %+v: %v", h, got, err)
		}
	}
	for name, spoil := range map[string]func(*commons.Record){
		"another subject's key": func(r *commons.Record) { r.Key = whole.Key() },
		"a shared topic":        func(r *commons.Record) { r.Topic = topicOn("gcp") },
		"no organisation":       func(r *commons.Record) { r.Body = nil },
	} {
		r := recordOfDecision(t, one)
		spoil(r)
		if err := commons.ValidateBody(r); !errors.Is(err, commons.ErrMalformed) {
			t.Errorf("with %s: %v", name, err)
		}
	}
}

func FuzzDecodeHubDecision(f *testing.F) {
	seed := recordOfDecision(f, commons.HubDecision{Exclusion: commons.Exclusion{Author: idOf(f, newKey(f)), Workload: pseudonym, Topic: topicOn("gcp")}})
	f.Add(seed.Key, seed.Body)
	f.Add("", []byte{0xff})
	f.Fuzz(func(t *testing.T, key string, body []byte) {
		h, err := commons.DecodeHubDecision(&commons.Record{Kind: seed.Kind, Topic: seed.Topic, Key: key, Body: body})
		if err != nil {
			if !errors.Is(err, commons.ErrMalformed) {
				t.Errorf("unnamed error: %v", err)
			}
			return
		}
		again, err := commons.DecodeHubDecision(recordOfDecision(t, h))
		if err != nil || again != h || h.Workload != "" && h.Topic == (model.Topic{}) {
			t.Errorf("%+v becomes %+v: %v", h, again, err)
		}
	})
}
