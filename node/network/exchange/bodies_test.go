package exchange

import (
	"bytes"
	"log/slog"
	"strings"
	"sync"
	"testing"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

// TestBodiesOfEveryKind checks that gossip and sync both refuse a record with an undecodable body, for
// every known kind of record. The sender is penalised, except for kinds that older releases forward
// without validation. A record of an unknown kind is accepted, since it may come from a later version.
func TestBodiesOfEveryKind(t *testing.T) {
	n := startNode(t, nil)
	author := newKey(t)
	topics := map[karasuv1.RecordKind]model.Topic{
		karasuv1.RecordKind_RECORD_KIND_STAGE_MODEL: commons.StageTopic(pagerank.Infrastructure, pagerank.Framework),
	}
	of := func(kind karasuv1.RecordKind, key string) *RefusalError {
		t.Helper()
		topic, ok := topics[kind]
		if !ok {
			topic = pagerank
		}
		r := seal(t, author, topic, 1, func(r *karasuv1.Record) { r.Kind, r.Key, r.Body = kind, key, []byte("\xff\xff") })
		var refusal *RefusalError
		for _, from := range []Source{Gossip, Sync} {
			if _, refusal = n.ex.validator.Check(topic, r.Envelope, from); refusal == nil {
				return nil
			}
		}
		return refusal
	}
	for kind := range karasuv1.RecordKind_name {
		k := karasuv1.RecordKind(kind)
		if k == karasuv1.RecordKind_RECORD_KIND_UNSPECIFIED || k == karasuv1.RecordKind_RECORD_KIND_RETRACTION {
			continue // an unspecified kind fails an earlier check, and a retraction has no body
		}
		t.Run(k.String(), func(t *testing.T) {
			verdict := Reject
			if k == karasuv1.RecordKind_RECORD_KIND_TRAINING_SPEEDS || k == karasuv1.RecordKind_RECORD_KIND_EXCLUSION {
				verdict = Ignore
			}
			if refusal := of(k, "stage/stage-trees/1"); refusal == nil || refusal.Reason != BadBody || refusal.Verdict != verdict || refusal.text() == string(BadBody) {
				t.Errorf("refusal %v, want %s with what is wrong", refusal, BadBody)
			}
		})
	}
	if refusal := of(karasuv1.RecordKind_RECORD_KIND_RUNTIME_MODEL, "runtime/bellamy/2"); refusal == nil || refusal.Verdict != Ignore {
		t.Errorf("a family that releases relay unchecked: %v", refusal)
	}
	if refusal := of(12345, "later/1"); refusal != nil {
		t.Errorf("a kind of a later version: %v", refusal)
	}
}

// safeBuffer collects log output. It is safe for concurrent use.
type safeBuffer struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (b *safeBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.b.Write(p)
}

func (b *safeBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.b.String()
}

// TestRefusalsAreSaid checks that every invalid model from a peer is counted, but only the first is logged
// with its error.
func TestRefusalsAreSaid(t *testing.T) {
	var log safeBuffer
	topic := commons.StageTopic(pagerank.Infrastructure, pagerank.Framework)
	n := startNode(t, func(o *Options) { o.Logger = slog.New(slog.NewTextHandler(&log, nil)) })
	if err := n.ex.Join(topic); err != nil {
		t.Fatal(err)
	}
	m := newHostile(t)
	m.connect(n)
	tp := m.join(topic.String())
	for i := range 3 {
		bad := seal(t, m.key, topic, i, func(r *karasuv1.Record) {
			r.Kind, r.Key, r.Revision = karasuv1.RecordKind_RECORD_KIND_STAGE_MODEL, "stage/stage-trees/1", uint64(1+i)
			r.Body = []byte("\x0a\x0dstage-trees/1") // a body with only the model family set
		})
		m.publish(tp, bad.Envelope)
	}
	eventually(t, "three refusals are counted", func() bool { return n.ex.Stats().Rejected[BadBody] == 3 })
	eventually(t, "the peer is named", func() bool {
		o := n.ex.Offenders()
		return len(o) == 1 && o[0].Refused[BadBody] == 3 && strings.Contains(o[0].Last, "stage model")
	})
	if said := strings.Count(log.String(), "rejected data from a peer"); said != 1 || !strings.Contains(log.String(), "stage model") {
		t.Errorf("said %d times:\n%s", said, log.String())
	}
}
