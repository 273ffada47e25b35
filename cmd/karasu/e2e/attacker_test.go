package e2e

import (
	"bytes"
	"context"
	"crypto/rand"
	bits "encoding/binary"
	"fmt"
	"io"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p"
	pubsub "github.com/libp2p/go-libp2p-pubsub"
	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/record"
	"google.golang.org/protobuf/encoding/protodelim"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/network/exchange"
	"github.com/karasu-project/karasu/node/network/p2p/p2ptest"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

// attacker is a raw libp2p host with a gossip layer that checks nothing.
type attacker struct {
	t    *testing.T
	key  crypto.PrivKey
	id   peer.ID
	host host.Host
	ps   *pubsub.PubSub
	to   peer.ID
	// joined are the topics that it has joined.
	joined map[string]*pubsub.Topic
}

func newAttacker(t *testing.T) *attacker {
	t.Helper()
	key, _, err := crypto.GenerateEd25519Key(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	h, err := libp2p.New(libp2p.Identity(key), libp2p.ListenAddrStrings("/ip4/127.0.0.1/tcp/0"), libp2p.DisableRelay(), libp2p.DisableMetrics())
	if err != nil {
		t.Fatal(err)
	}
	p2ptest.AnswerGreetings(h)
	ctx, cancel := context.WithCancel(context.Background())
	ps, err := pubsub.NewGossipSub(ctx, h, pubsub.WithPeerOutboundQueueSize(4096))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		cancel()
		_ = h.Close() // its connections may have been cut
	})
	return &attacker{t: t, key: key, id: h.ID(), host: h, ps: ps, joined: make(map[string]*pubsub.Topic)}
}

func (a *attacker) connect(o *organisation) {
	a.t.Helper()
	s := o.status()
	info, err := peer.AddrInfoFromString(s.Addresses[0] + "/p2p/" + s.PeerID)
	if err == nil {
		err = a.host.Connect(a.t.Context(), *info)
	}
	if err != nil {
		a.t.Fatal(err)
	}
	a.to = info.ID
}

// join returns a topic once somebody is known to take part in it.
func (a *attacker) join(topic string) *pubsub.Topic {
	if tp := a.joined[topic]; tp != nil {
		return tp
	}
	tp, err := a.ps.Join(topic)
	if err != nil {
		a.t.Error(err)
		return nil
	}
	a.joined[topic] = tp
	for deadline := time.Now().Add(waitLimit); len(tp.ListPeers()) == 0; time.Sleep(10 * time.Millisecond) {
		if time.Now().After(deadline) {
			a.t.Errorf("nobody is in topic %s", topic)
			return nil
		}
	}
	return tp
}

// listen returns the records that come under a topic.
func (a *attacker) listen(topic string) <-chan *commons.Record {
	a.t.Helper()
	tp := a.join(topic)
	if tp == nil {
		a.t.FailNow()
	}
	sub, err := tp.Subscribe()
	if err != nil {
		a.t.Fatal(err)
	}
	out := make(chan *commons.Record, 1024)
	go func() {
		for {
			m, err := sub.Next(a.t.Context())
			if err != nil {
				return
			}
			if r, err := commons.Open(m.GetData()); err == nil {
				select {
				case out <- r:
				default:
				}
			}
		}
	}()
	return out
}

// record is one of a kind that nobody knows, of so many bytes, which every node carries.
func (a *attacker) record(key string, size int, created time.Time) []byte {
	return a.seal(&karasuv1.Record{
		Topic: honestTopic, Kind: 90, Key: key, Revision: 1, Created: created.Unix(), NotAfter: created.Add(time.Hour).Unix(), Body: make([]byte, size),
	})
}

func (a *attacker) seal(w *karasuv1.Record) []byte {
	r, err := commons.Seal(a.key, w)
	if err != nil {
		a.t.Error(err)
		return nil
	}
	return r.Envelope
}

// publishUntil publishes what make returns, without a pause.
func (a *attacker) publishUntil(ctx context.Context, topic string, next func(i int) []byte) {
	tp := a.join(topic)
	if tp == nil {
		return
	}
	for i := 0; ctx.Err() == nil; i++ {
		if err := tp.Publish(ctx, next(i)); err != nil && ctx.Err() == nil {
			a.t.Error(err)
			return
		}
		if i%64 == 0 {
			time.Sleep(time.Millisecond) // the machine is for the daemon, too
		}
	}
}

// flood publishes sound records as fast as it can, small and large, until sound ends, and
// then what is none.
func (a *attacker) flood(ctx, sound context.Context) {
	a.publishUntil(sound, honestTopic, func(i int) []byte {
		return a.record(fmt.Sprint("flood-", i), []int{16, 200, 4000}[i%3], time.Now())
	})
	a.publishUntil(ctx, commons.ControlTopic().String(), func(i int) []byte { return fmt.Appendf(nil, "junk %d", i) })
}

// lists publishes an admin's lists again in other bytes, with a spoiled signature, and
// lists and delegations of its own.
func (a *attacker) lists(ctx context.Context, heard []*commons.Record) {
	say := func(kind karasuv1.RecordKind, key string, revision int, body proto.Message) []byte {
		b, err := commons.MarshalBody(body)
		if err != nil {
			a.t.Error(err)
		}
		return a.seal(&karasuv1.Record{
			Topic: commons.ControlTopic().String(), Kind: kind, Key: key, Revision: uint64(revision), Body: b,
			Created: time.Now().Unix(), NotAfter: time.Now().Add(time.Hour).Unix(),
		})
	}
	a.publishUntil(ctx, commons.ControlTopic().String(), func(i int) []byte {
		old := bytes.Clone(heard[i%len(heard)].Envelope)
		switch i % 50 {
		case 0: // the first field behind the others
			_, _, n := protowire.ConsumeField(old)
			return append(old[n:], old[:n]...)
		case 1:
			old[len(old)-1-i%8] ^= 1
			return old
		case 2: // a claim of the admin's host, which has not agreed
			return say(karasuv1.RecordKind_RECORD_KIND_DELEGATION, commons.HostKey(a.to), i, &karasuv1.OrganisationKeys{
				What: &karasuv1.OrganisationKeys_Delegation{Delegation: a.claim(a.to)},
			})
		}
		return say(karasuv1.RecordKind_RECORD_KIND_MEMBERSHIP, commons.MembersKey("demo"), 1+i, commons.EncodeMembership(&commons.Membership{
			Circle: "demo", Revision: uint64(1000 + i), Members: []commons.Member{{Organisation: a.id, Role: karasuv1.Role_ROLE_ADMIN}},
		}))
	})
}

// claim is a delegation to a host that has not agreed.
func (a *attacker) claim(host peer.ID) []byte {
	b, err := proto.Marshal(&karasuv1.Delegation{Host: []byte(host), NotBefore: time.Now().Unix(), NotAfter: time.Now().Add(time.Hour).Unix()})
	if err != nil {
		a.t.Error(err)
	}
	return sealAs(a, commons.DelegationDomain, commons.DelegationPayloadType, b)
}

// disagree answers sync sessions, and begins them, with tags that are others in every
// turn, for ever.
func (a *attacker) disagree(ctx context.Context) {
	var mu sync.Mutex
	tag := uint64(0)
	turn := func() []*karasuv1.SyncFrame {
		mu.Lock()
		defer mu.Unlock()
		r := &karasuv1.SyncRange{Kind: karasuv1.SyncRange_KIND_PARTS, Depth: 1, Day: uint32(commons.DayOf(time.Now())), Mask: 1<<commons.Fanout - 1}
		for range commons.Fanout {
			tag++
			r.Tags = append(r.Tags, tag)
		}
		return []*karasuv1.SyncFrame{{Frame: &karasuv1.SyncFrame_Ranges{Ranges: &karasuv1.SyncRanges{Ranges: []*karasuv1.SyncRange{r}}}}, endOfTurn}
	}
	open := []*karasuv1.SyncFrame{{Frame: &karasuv1.SyncFrame_Open{Open: &karasuv1.SyncOpen{
		Root: bytes.Repeat([]byte{0xff}, 32), Nonce: make([]byte, 16), Patterns: []string{exchange.EveryTopic},
	}}}}
	topics := []*karasuv1.SyncFrame{{Frame: &karasuv1.SyncFrame_Topics{Topics: &karasuv1.SyncTopicTags{Topics: []*karasuv1.SyncTopicTag{{Topic: honestTopic, Tag: 1}}}}}}
	talk := func(s network.Stream, first []*karasuv1.SyncFrame) {
		defer s.Reset() //nolint:errcheck // it was never meant to end well
		_ = s.SetDeadline(time.Now().Add(waitLimit))
		for ok := say(s, first); ok && ctx.Err() == nil && hear(s); ok = say(s, turn()) {
		}
	}
	a.host.SetStreamHandler(exchange.RangeProtocol, func(s network.Stream) {
		if hear(s) {
			talk(s, slices.Concat(open, topics, []*karasuv1.SyncFrame{endOfTurn}))
		}
	})
	for ctx.Err() == nil {
		if s, err := a.host.NewStream(ctx, a.to, exchange.RangeProtocol); err == nil {
			talk(s, slices.Concat(open, []*karasuv1.SyncFrame{endOfTurn}))
		}
		time.Sleep(20 * time.Millisecond)
	}
}

var endOfTurn = &karasuv1.SyncFrame{Frame: &karasuv1.SyncFrame_End{End: &karasuv1.SyncEnd{}}}

func say(s network.Stream, frames []*karasuv1.SyncFrame) bool {
	for _, f := range frames {
		if _, err := protodelim.MarshalTo(s, f); err != nil {
			return false
		}
	}
	return true
}

// hear reads a turn and says whether it came to its end.
func hear(s network.Stream) bool {
	in := oneByOne{s}
	for {
		frame := new(karasuv1.SyncFrame)
		if err := protodelim.UnmarshalFrom(in, frame); err != nil || frame.GetRefusal() != nil {
			return false
		}
		if frame.GetEnd() != nil {
			return true
		}
	}
}

type oneByOne struct{ io.Reader }

func (r oneByOne) ReadByte() (byte, error) {
	var b [1]byte
	_, err := io.ReadFull(r, b[:])
	return b[0], err
}

// topics joins a thousand topics, and announces as many as an announcement may hold.
func (a *attacker) topics(ctx context.Context) {
	var served []commons.Served
	for i := range 1000 {
		topic := model.Topic{Infrastructure: "aws-ec2", Framework: "spark", Algorithm: fmt.Sprintf("z%04d", i)}
		served = append(served, commons.Served{Topic: topic, Records: 9, Organisations: 3})
		tp, err := a.ps.Join(topic.String())
		if err == nil {
			_, err = tp.Subscribe()
		}
		if err != nil {
			a.t.Error(err)
			return
		}
	}
	a.publishUntil(ctx, commons.ControlTopic().String(), func(i int) []byte {
		time.Sleep(50 * time.Millisecond)
		body, err := commons.MarshalBody(commons.EncodeAnnouncement(served[i%400:]))
		if err != nil {
			a.t.Error(err)
		}
		return a.seal(&karasuv1.Record{
			Topic: commons.ControlTopic().String(), Kind: karasuv1.RecordKind_RECORD_KIND_ANNOUNCEMENT, Key: commons.AnnouncementKey, Revision: uint64(1 + i),
			Created: time.Now().Unix(), NotAfter: time.Now().Add(time.Hour).Unix(), Body: body,
		})
	})
}

// clock tells another time, and publishes records of tomorrow, of next year and of the
// past.
func (a *attacker) clock(ctx context.Context) {
	a.host.SetStreamHandler("/karasu/clock/1", func(s network.Stream) {
		_, _ = s.Write(bits.BigEndian.AppendUint64(nil, uint64(time.Now().AddDate(10, 0, 0).UnixMilli())))
		_ = s.Close()
	})
	off := []time.Duration{365 * 24 * time.Hour, -48 * time.Hour, time.Hour}
	a.publishUntil(ctx, honestTopic, func(i int) []byte {
		time.Sleep(20 * time.Millisecond)
		return a.record(fmt.Sprint("clock-", i), 100, time.Now().Add(off[i%len(off)]))
	})
}

// sealAs signs bytes in an envelope of another domain than records'.
func sealAs(a *attacker, domain, payloadType string, payload []byte) []byte {
	env, err := record.Seal(&payloadOf{domain, payloadType, payload}, a.key)
	if err != nil {
		a.t.Error(err)
		return nil
	}
	b, err := env.Marshal()
	if err != nil {
		a.t.Error(err)
	}
	return b
}

type payloadOf struct {
	domain, payloadType string
	b                   []byte
}

func (p *payloadOf) Domain() string                 { return p.domain }
func (p *payloadOf) Codec() []byte                  { return []byte(p.payloadType) }
func (p *payloadOf) MarshalRecord() ([]byte, error) { return p.b, nil }
func (*payloadOf) UnmarshalRecord([]byte) error     { return nil }
