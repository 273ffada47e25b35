package exchange

import (
	"bytes"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/peer"
	"pgregory.net/rapid"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

// revision returns an edit that makes a record a revision, whose size grows with the given number.
func revision(number uint64, size int) func(*karasuv1.Record) {
	return func(r *karasuv1.Record) { r.Revision, r.Organisation = number, strings.Repeat("x", size) }
}

func membershipList(t *testing.T, admin crypto.PrivKey) *commons.Record {
	t.Helper()
	members := []commons.Member{{Organisation: idOfKey(t, admin), Name: "admin", Role: karasuv1.Role_ROLE_ADMIN}}
	body, err := commons.MarshalBody(commons.EncodeMembership(&commons.Membership{Circle: "circle", Revision: 1, Members: members}))
	if err != nil {
		t.Fatal(err)
	}
	return seal(t, admin, commons.ControlTopic(), 0, func(r *karasuv1.Record) {
		r.Kind, r.Key, r.Body = karasuv1.RecordKind_RECORD_KIND_MEMBERSHIP, commons.MembersKey("circle"), body
	})
}

func TestFullCommonsStillTakesCorrections(t *testing.T) {
	author := newKey(t)
	first := seal(t, author, pagerank, 1, revision(1, 20))
	size := int64(len(first.Envelope))
	for name, c := range map[string]struct {
		quotas Quotas
		record *commons.Record
		want   Reason
	}{
		"new job":                         {Quotas{TotalBytes: size}, seal(t, author, pagerank, 2, nil), QuotaTotal},
		"larger revision":                 {Quotas{TotalBytes: size}, seal(t, author, pagerank, 1, revision(2, 40)), ""},
		"retraction":                      {Quotas{TotalBytes: size}, seal(t, author, pagerank, 1, retraction(2)), ""},
		"retraction of a refused job":     {Quotas{TotalBytes: size}, seal(t, author, pagerank, 2, retraction(2)), ""},
		"list of a new admin":             {Quotas{TotalBytes: size, Authors: 1}, membershipList(t, newKey(t)), ""},
		"new organisation":                {Quotas{Authors: 1}, seal(t, newKey(t), pagerank, 1, nil), QuotaAuthor},
		"revision at the author's limit":  {Quotas{BytesPerAuthor: size}, seal(t, author, pagerank, 1, revision(2, 20)), ""},
		"growth beyond the author's":      {Quotas{BytesPerAuthor: size}, seal(t, author, pagerank, 1, revision(2, 21)), QuotaBytes},
		"conflict of the stored revision": {Quotas{BytesPerAuthor: size}, seal(t, author, pagerank, 1, revision(1, 19)), QuotaBytes},
	} {
		t.Run(name, func(t *testing.T) {
			db := openCommons(t)
			if _, err := db.Put(t.Context(), first, false); err != nil {
				t.Fatal(err)
			}
			var got Reason
			if refusal := newTestValidator(t, db, c.quotas).judge(c.record, c.record.Topic, Gossip); refusal != nil {
				got = refusal.Reason
			}
			if got != c.want {
				t.Errorf("refused for %q, want %q", got, c.want)
			}
		})
	}
}

func openCommons(t *testing.T) *commons.DB {
	t.Helper()
	db, err := commons.OpenDB(t.TempDir(), commons.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = db.Close() })
	return db
}

func newTestValidator(t *testing.T, store Store, quotas Quotas) *Validator {
	t.Helper()
	v, err := NewValidator(store, func() commons.Writer { return commons.Writer{} }, nil, quotas, nil)
	if err != nil {
		t.Fatal(err)
	}
	return v
}

// No order or batching of revisions takes the commons beyond its limit and reserve, whether or not the store has
// running counts.
func TestRevisionsCannotOutgrowTheReserve(t *testing.T) {
	db := openCommons(t)
	rapid.Check(t, func(rt *rapid.T) {
		author, limit := newKey(t), db.Usage().Bytes+rapid.Int64Range(500, 1500).Draw(rt, "free bytes")
		v := newTestValidator(t, rapid.SampledFrom([]Store{db, struct{ Store }{db}}).Draw(rt, "store"), Quotas{})
		v.usage.quotas.TotalBytes = limit - reserveBytes
		revisions := uint64(0)
		for range 3 {
			var batch []*commons.Record
			for range rapid.IntRange(1, 6).Draw(rt, "records") {
				revisions++
				edit := revision(revisions, rapid.IntRange(1, 60).Draw(rt, "size"))
				r := seal(t, author, pagerank, rapid.IntRange(1, 5).Draw(rt, "job"), func(r *karasuv1.Record) {
					edit(r)
					r.Kind, r.Body = karasuv1.RecordKind_RECORD_KIND_RETRACTION, nil // may use the reserve from the start
				})
				if v.judge(r, pagerank, Sync) == nil {
					v.Stored(r)
					batch = append(batch, r)
				}
			}
			if _, err := db.PutAll(t.Context(), batch, false); err != nil {
				rt.Fatal(err)
			}
		}
		if stored := db.Usage().Bytes; stored > limit || db.UsageOf(idOfKey(t, author)).Records == 0 {
			rt.Fatalf("%d bytes are stored, with a limit of %d", stored, limit)
		}
	})
}

func TestFillIsLoggedOnceADay(t *testing.T) {
	var out bytes.Buffer
	logger, warning, start := slog.New(slog.NewTextHandler(&out, nil)), fillWarning{}, time.Now()
	for _, c := range []struct {
		authors Gauge
		after   time.Duration
		want    string
	}{
		{Gauge{79, 100, 0}, 0, ""},
		{Gauge{80, 100, 0}, 0, "nearly full"},
		{Gauge{90, 100, 0}, time.Hour, ""},
		{Gauge{100, 100, 1}, time.Hour, "refuses new records"},
		{Gauge{100, 100, 9}, 2 * time.Hour, ""},
		{Gauge{100, 100, 9}, 25 * time.Hour, "network.max_organisations"},
	} {
		out.Reset()
		warning.log(logger, Fill{Bytes: Gauge{1, 100, 0}, Authors: c.authors}, start.Add(c.after))
		if got := out.String(); !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%v after %v: logged %q, want %q", c.authors, c.after, got, c.want)
		}
	}
}

func TestRecordThatNoHubStoresIsUnconfirmed(t *testing.T) {
	t.Parallel()
	full := startNode(t, func(o *Options) { o.Quotas.TotalBytes = 1 })
	roomy, neighbour := startNode(t, nil), startNode(t, nil)
	var ahead atomic.Int64
	hubs := []peer.ID{full.net.ID(), roomy.net.ID()}
	member := startNode(t, func(o *Options) {
		o.Hubs = func() []peer.ID { return hubs }
		o.Now = func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }
	})
	expect := func(when string, want ...commons.ID) {
		t.Helper()
		syncNow(t, member)
		if got := member.ex.Unconfirmed(); !slices.Equal(got, want) {
			t.Fatalf("%s: %v are unconfirmed, want %v", when, got, want)
		}
	}
	r := member.publish(pagerank, 1)
	member.connect(neighbour)
	expect("without a hub")
	member.connect(full)
	expect("when the hub has just been offered it")
	ahead.Store(int64(receiptGrace))
	expect("when only a neighbour has it", r.ID)

	member.opts.Unconfirmed = member.ex.Unconfirmed()
	member.stop()
	member.start()
	expect("after a restart", r.ID)
	member.connect(roomy)
	eventually(t, "the other hub stores it", func() bool { return roomy.holds(r) })
	expect("when one hub has it")
	member.connect(full)
	expect("when the full hub still lacks it")
}

func TestRefusedRecordCausesOneFurtherSession(t *testing.T) {
	n := startNode(t, nil)
	r := n.publish(pagerank, 1)
	refusing := Result{Wants: []Pattern{Pattern(pagerank)}, Comparison: &Comparison{Lacking: map[commons.ID]bool{r.ID: true}}}
	for session := range 5 {
		fresh := n.ex.missed.note(refusing, time.Now().Add(time.Duration(session)*time.Minute))
		if (len(fresh) > 0) != (session == 0) {
			t.Errorf("session %d asks for another on account of %d records", session, len(fresh))
		}
	}
}
