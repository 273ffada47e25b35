package api_test

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	random "math/rand/v2"
	"slices"
	"testing"
	"time"

	"connectrpc.com/connect"
	"github.com/google/go-cmp/cmp"
	"github.com/libp2p/go-libp2p/core/crypto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/api/transfer"
	"github.com/karasu-project/karasu/node/network/exchange"
	"github.com/karasu-project/karasu/node/network/membership"
	"github.com/karasu-project/karasu/node/network/p2p"
	"github.com/karasu-project/karasu/node/share"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

func topic(algorithm string) model.Topic {
	return model.Topic{Infrastructure: "aws-ec2", Framework: "spark", Algorithm: algorithm}
}

// organisation has a host on loopback, a commons and an exchange.
type organisation struct {
	transfer.Service
	t       *testing.T
	network *p2p.Network
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newOrganisation(t *testing.T, o exchange.Options) *organisation {
	t.Helper()
	s := &organisation{t: t, Service: transfer.Service{Held: func() bool { return false }, AwaitPublication: func(context.Context) error { return nil }}}
	s.NeverLeft = func(commons.Held) bool { return false }
	key, _, err := crypto.GenerateEd25519Key(rand.Reader)
	must(t, err)
	s.Signer, err = commons.NewSigner(key, nil)
	must(t, err)
	s.network, err = p2p.New(t.Context(), key, p2p.Loopback(), nil)
	must(t, err)
	s.Commons, err = commons.OpenDB(t.TempDir(), commons.Options{})
	must(t, err)
	s.Audit, err = share.OpenAuditLog(t.TempDir(), time.Now)
	must(t, err)
	o.Host, o.PubSub, o.Store, o.SyncInterval = s.network.Host(), s.network.PubSub(), s.Commons, time.Second
	s.Exchange, err = exchange.New(o)
	must(t, err)
	t.Cleanup(func() {
		must(t, errors.Join(s.Exchange.Close(), s.network.Close(), s.Commons.Close(), s.Audit.Close()))
	})
	must(t, errors.Join(s.network.Start(t.Context()), s.Exchange.Start(t.Context())))
	return s
}

// sign signs the next revision under a key.
func (s *organisation) sign(topic model.Topic, key string, kind karasuv1.RecordKind, body []byte, created time.Time) *commons.Record {
	s.t.Helper()
	r, err := s.Signer.Seal(&karasuv1.Record{
		Topic: topic.String(), Kind: kind, Key: key, Revision: s.Commons.NextRevision(s.Signer.Writer(), topic, key),
		Created: created.Unix(), NotAfter: created.Add(time.Hour).Unix(), Organisation: "test", Body: body,
	})
	must(s.t, err)
	return r
}

func pseudonym(workload int) string { return fmt.Sprintf("%032x", workload) }

func (s *organisation) summary(topic model.Topic, workload int, created time.Time) *commons.Record {
	s.t.Helper()
	body, err := commons.MarshalBody(commons.EncodeSummary(model.Summary{Topic: topic, Pseudonym: pseudonym(workload), Points: []model.Point{{
		Configuration: model.Configuration{MachineType: "m5.xlarge", ScaleOut: 4}, Resources: model.Resources{VCPUs: 4, MemoryGiB: 16}, OK: 3,
	}}}))
	must(s.t, err)
	return s.sign(topic, commons.SummaryKey(pseudonym(workload)), karasuv1.RecordKind_RECORD_KIND_RUN_SUMMARY, body, created)
}

func (s *organisation) retraction(topic model.Topic, workload int) *commons.Record {
	s.t.Helper()
	return s.sign(topic, commons.SummaryKey(pseudonym(workload)), karasuv1.RecordKind_RECORD_KIND_RETRACTION, nil, time.Now())
}

func (s *organisation) publish(r *commons.Record) *commons.Record {
	s.t.Helper()
	must(s.t, s.Exchange.Publish(s.t.Context(), []*commons.Record{r}))
	return r
}

func (s *organisation) export() [][]byte {
	s.t.Helper()
	res, err := s.ExportRecords(s.t.Context(), connect.NewRequest(&karasuv1.ExportRecordsRequest{}))
	must(s.t, err)
	return res.Msg.GetEnvelopes()
}

// load imports envelopes and counts them by result.
func (s *organisation) load(envelopes ...[]byte) map[string]uint32 {
	s.t.Helper()
	res, err := s.ImportRecords(s.t.Context(), connect.NewRequest(&karasuv1.ImportRecordsRequest{Envelopes: envelopes}))
	must(s.t, err)
	counts := map[string]uint32{}
	for _, r := range res.Msg.GetResults() {
		counts[r.GetResult()] += r.GetRecords()
	}
	return counts
}

// revisions returns the stored revision under each author and key.
func (s *organisation) revisions() map[string]uint64 {
	out := map[string]uint64{}
	for _, h := range s.Commons.Held(nil) {
		out[h.Author.String()+h.Key] = h.Revision
	}
	return out
}

func TestImportUsesTheValidatorAndQuotas(t *testing.T) {
	t.Parallel()
	from := newOrganisation(t, exchange.Options{})
	to := newOrganisation(t, exchange.Options{Patterns: []string{"*/*/kmeans"}, Quotas: exchange.Quotas{RecordsPerAuthor: 3}})
	kmeans, now := topic("kmeans"), time.Now()
	forged := slices.Clone(from.summary(kmeans, 9, now).Envelope)
	forged[len(forged)-1] ^= 1
	file := [][]byte{
		[]byte("no envelope"), forged,
		from.summary(kmeans, 8, now.AddDate(0, 0, -1)).Envelope,
		from.summary(kmeans, 7, now.AddDate(0, 0, 2)).Envelope,
		from.summary(topic("sort"), 6, now).Envelope,
		from.sign(kmeans, commons.SummaryKey(pseudonym(5)), karasuv1.RecordKind_RECORD_KIND_RUN_SUMMARY, []byte("no summary"), now).Envelope,
	}
	for workload := range 5 {
		file = append(file, from.summary(kmeans, workload, now).Envelope)
	}
	want := map[string]uint32{"malformed": 1, "forged": 1, "expired": 1, "far_future": 1, "unwanted": 1, "bad_body": 1, "accepted": 3, "quota_count": 2}
	if diff := cmp.Diff(want, to.load(file...)); diff != "" {
		t.Errorf("first import (-want +got):\n%s", diff)
	}
	want["duplicate"] = want["accepted"]
	delete(want, "accepted")
	if diff := cmp.Diff(want, to.load(file...)); diff != "" {
		t.Errorf("second import (-want +got):\n%s", diff)
	}
}

func TestExportRevealsNothingOfOthers(t *testing.T) {
	t.Parallel()
	s, member := newOrganisation(t, exchange.Options{}), newOrganisation(t, exchange.Options{})
	s.load(member.summary(topic("secret"), 1, time.Now()).Envelope)
	list, err := commons.MarshalBody(commons.EncodeMembership(&commons.Membership{
		Circle: "research", Revision: 1, Members: []commons.Member{{Organisation: member.Signer.Host(), Role: karasuv1.Role_ROLE_MEMBER}},
	}))
	must(t, err)
	served, err := commons.MarshalBody(commons.EncodeAnnouncement(s.Commons.Served()))
	must(t, err)
	rotation, err := commons.MarshalBody(commons.EncodeRotation(commons.Rotation{Epoch: 1, Since: time.Now()}))
	must(t, err)
	control, now := commons.ControlTopic(), time.Now()
	s.publish(s.sign(control, commons.MembersKey("research"), karasuv1.RecordKind_RECORD_KIND_MEMBERSHIP, list, now))
	s.publish(s.sign(control, commons.AnnouncementKey, karasuv1.RecordKind_RECORD_KIND_ANNOUNCEMENT, served, now))
	want := [][]byte{
		s.publish(s.sign(control, commons.RotationKey, karasuv1.RecordKind_RECORD_KIND_DELEGATION, rotation, now)).Envelope,
		s.publish(s.summary(topic("kmeans"), 1, now)).Envelope,
		s.publish(s.retraction(topic("kmeans"), 2)).Envelope,
	}
	for range 2 {
		if diff := cmp.Diff(want, s.export()); diff != "" {
			t.Errorf("export (-want +got):\n%s", diff)
		}
	}
	if entries, _, _, err := s.Audit.Entries(time.Time{}); err != nil || len(entries) != len(want) {
		t.Errorf("the audit log has %d entries (%v), want one for each of %d records", len(entries), err, len(want))
	}

	s.Held = func() bool { return true }
	if _, err := s.ExportRecords(t.Context(), connect.NewRequest(&karasuv1.ExportRecordsRequest{})); !errors.Is(err, membership.ErrHeld) {
		t.Errorf("export after a restore: error %v, want %v", err, membership.ErrHeld)
	}
}

// A hub and its member are connected, and two only ever exchange files. Whatever they publish, retract, export
// and import, no revision goes back, and all four agree once the latest files have gone round.
func TestSitesConverge(t *testing.T) {
	t.Parallel()
	for seed := range uint64(3) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			checkConvergence(t, random.New(random.NewPCG(seed, 37)))
		})
	}
}

func checkConvergence(t *testing.T, rng *random.Rand) {
	sites := make([]*organisation, 4)
	for i := range sites {
		sites[i] = newOrganisation(t, exchange.Options{ForwardsImported: i == 0})
	}
	gateway, behindGateway := sites[0], sites[1]
	must(t, behindGateway.network.Connect(t.Context(), gateway.network.Addrs()[0].String()))

	var files [][][]byte
	latest, active := map[string]uint64{}, map[string]commons.ID{}
	for step := range 120 {
		s, workload := sites[rng.IntN(len(sites))], rng.IntN(4)
		in := topic([]string{"kmeans", "sort"}[workload%2])
		slot := s.Signer.Host().String() + commons.SummaryKey(pseudonym(workload))
		before := s.revisions()
		switch action := rng.IntN(10); {
		case action < 3:
			r := s.publish(s.summary(in, workload, time.Now()))
			latest[slot], active[slot] = r.Revision, r.ID
		case action < 5:
			latest[slot] = s.publish(s.retraction(in, workload)).Revision
			delete(active, slot)
		case action < 7 || len(files) == 0:
			files = append(files, s.export())
		default:
			s.load(files[rng.IntN(len(files))]...)
		}
		after := s.revisions()
		for slot, revision := range before {
			if after[slot] < revision {
				t.Fatalf("step %d: %s went back from revision %d to %d", step, slot, revision, after[slot])
			}
		}
	}

	for _, s := range sites {
		files = append(files, s.export())
	}
	for _, s := range sites {
		if s == behindGateway {
			continue
		}
		for _, i := range rng.Perm(len(files)) {
			s.load(files[i]...)
		}
	}
	for i, s := range sites {
		for deadline := time.Now().Add(time.Minute); !maps.Equal(s.revisions(), latest); time.Sleep(20 * time.Millisecond) {
			if time.Now().After(deadline) {
				t.Fatalf("site %d (-want +got):\n%s", i, cmp.Diff(latest, s.revisions()))
			}
		}
		records, err := s.Commons.All(nil)
		must(t, err)
		inUse := map[string]commons.ID{}
		for _, r := range records {
			inUse[r.Author.String()+r.Key] = r.ID
		}
		if !maps.Equal(inUse, active) {
			t.Errorf("site %d uses other records (-want +got):\n%s", i, cmp.Diff(active, inUse))
		}
	}
}
