package exchange

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

const (
	// announcementTTL is the lifetime of an announcement, the record in which a node lists the topics that
	// it has records of. A node renews its announcement halfway through the lifetime. A topic is therefore
	// forgotten at most two days after its last node goes offline.
	announcementTTL = 48 * time.Hour
	// announceStep is the precision of an announcement's timestamp. The time is rounded down so that it
	// does not reveal exactly when this node received a record.
	announceStep = time.Hour
	// announceDelay is how long a node waits after its store changes, so that one announcement covers
	// several changes.
	announceDelay = 2 * time.Second
	// announceChange is the fraction by which a topic's number of records or organisations must change to
	// trigger a new announcement. The numbers can be approximate because they only help users to choose
	// topics. Announcing every change would be costly, since each announcement goes to every node.
	announceChange = 0.25
	// maxFollowed limits how many topics this node joins in response to one organisation's announcements.
	maxFollowed = 32
	// maxNames limits the organisation names that are listed with a topic.
	maxNames = 16
	// maxCacheEntries limits the size of the in-memory announcement cache, in entries of about 150 bytes.
	// An announcement counts as one entry, plus one per topic. If another node's announcement does not
	// fit, it is ignored until that node renews it.
	maxCacheEntries = 1 << 17
	// maxCacheEntriesPerAuthor limits the cache entries of one organisation.
	maxCacheEntriesPerAuthor = 4 * (commons.MaxServed + 1)
)

// KnownTopic is a topic that this node or another one announces.
type KnownTopic struct {
	Topic model.Topic
	// Nodes is the number of nodes that announce the topic.
	Nodes int
	// Records is the largest number of records that any node announces for the topic.
	Records int
	// Organisations holds the sorted display names of the organisations that announce the topic. At most
	// 16 are listed.
	Organisations []string
	// Joined reports whether this node has joined the topic.
	Joined bool
}

// announcement is a decoded, valid topic announcement. To save memory, record.Body and record.Envelope are
// nil.
type announcement struct {
	record *commons.Record
	served []commons.Served
}

// cacheSize is the size of the announcement cache, in total and by author. An announcement counts as one
// entry, plus one per topic.
type cacheSize struct {
	all int
	of  map[peer.ID]int
}

func (s *cacheSize) add(h *announcement) {
	s.all += 1 + len(h.served)
	s.of[h.record.Author] += 1 + len(h.served)
}

func (s *cacheSize) fits(h *announcement) bool {
	return s.all+1+len(h.served) <= maxCacheEntries && s.of[h.record.Author]+1+len(h.served) <= maxCacheEntriesPerAuthor
}

// announceLoop announces the topics of this node's stored records and keeps that announcement up to date.
// It also joins the topics that other nodes announce, if they match this node's patterns.
func (e *Exchange) announceLoop() {
	changed, unsubscribe := e.opts.Store.Subscribe()
	defer unsubscribe()
	tick := time.NewTicker(e.opts.AnnounceInterval)
	defer tick.Stop()
	var last time.Time // time of this node's last announcement
	filling := fillWarning{}
	for {
		e.probeForClone()
		filling.log(e.opts.Logger, e.Fill(), e.opts.Now())
		if err := e.loadAnnouncements(); err != nil {
			e.opts.Logger.Error("cannot read announcements", "error", err)
		}
		e.follow()
		if now := e.opts.Now(); e.opts.Seal != nil && now.Sub(last) >= e.opts.AnnounceInterval {
			due, err := e.announceIfDue(now)
			switch {
			case err != nil && e.ctx.Err() == nil:
				e.opts.Logger.Error("cannot announce topics", "error", err)
			case due:
				last = now
			}
		}
		select {
		case <-e.ctx.Done():
			return
		case <-tick.C:
		case <-changed:
			if !sleep(e.ctx, min(announceDelay, e.opts.AnnounceInterval)) {
				return
			}
		}
	}
}

// loadAnnouncements updates the announcement cache from the store. It decodes new announcements and drops
// the ones that have expired or been replaced.
func (e *Exchange) loadAnnouncements() error {
	entries, err := e.opts.Store.Entries(func(t model.Topic) bool { return t == commons.ControlTopic() })
	if err != nil {
		return err
	}
	e.mu.Lock()
	before := e.announcementCache
	e.mu.Unlock()
	after := make(map[commons.ID]*announcement, len(entries))
	size := cacheSize{of: make(map[peer.ID]int)}
	for _, entry := range entries {
		if h, known := before[entry.ID]; known {
			after[entry.ID] = h
			if h != nil {
				size.add(h)
			}
		}
	}
	for _, entry := range entries {
		if _, known := before[entry.ID]; known {
			continue
		}
		r, err := e.opts.Store.Get(entry.ID)
		if errors.Is(err, commons.ErrNotFound) {
			continue // the record was replaced after Entries listed it
		}
		if err != nil {
			return err
		}
		after[entry.ID] = nil // a nil entry keeps an invalid or over-limit announcement from being read again
		served, err := commons.DecodeAnnouncement(r)
		if err != nil {
			continue
		}
		head := *r
		head.Envelope, head.Body = nil, nil
		if h := (&announcement{&head, served}); size.fits(h) || e.opts.Store.IsOwn(r.ID) {
			after[entry.ID] = h
			size.add(h)
		}
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.announcementCache = after
	return nil
}

// announcements returns the current announcements, sorted by author and host.
func (e *Exchange) announcements() []*announcement {
	e.mu.Lock()
	out := slices.DeleteFunc(slices.Collect(maps.Values(e.announcementCache)), func(h *announcement) bool { return h == nil })
	e.mu.Unlock()
	slices.SortFunc(out, func(a, b *announcement) int {
		return cmp.Or(cmp.Compare(a.record.Author, b.record.Author), cmp.Compare(a.record.Host, b.record.Host),
			bytes.Compare(a.record.ID[:], b.record.ID[:]))
	})
	return out
}

// follow joins the announced topics that match this node's patterns, up to maxFollowed per announcing
// organisation. It unsubscribes from such a topic when no other node announces it any more. If records of
// the topic have arrived, the node stays subscribed.
func (e *Exchange) follow() {
	wanted := make(map[model.Topic]bool)
	followed := make(map[string]int) // number of topics selected for each announcing organisation
	forwards := e.opts.Forwards()    // otherwise, a subscription would show one network the topics of another
	for _, h := range e.announcements() {
		if e.opts.Store.IsOwn(h.record.ID) || !forwards {
			continue
		}
		for _, s := range h.served {
			switch {
			case wanted[s.Topic] || !matchAny(e.patterns, s.Topic):
			case followed[string(h.record.Author)] == maxFollowed:
				e.counters.refused(TopicLimit)
			default:
				followed[string(h.record.Author)]++
				wanted[s.Topic] = true
			}
		}
	}
	for _, t := range slices.SortedFunc(maps.Keys(wanted), compareTopics) {
		fresh, err := e.join(t, announced)
		if errors.Is(err, ErrTooManyTopics) {
			break // join has already counted the refusal; retry on the next call
		}
		if err != nil {
			return
		}
		if fresh {
			e.nudge(t, 0)
		}
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	for t, j := range e.topics {
		if j.why == announced && !wanted[t] {
			e.drop(t)
		}
	}
}

// announceIfDue publishes an announcement of the topics that this node has records of. It does nothing if
// the previous announcement is recent and still accurate. It reports whether an announcement was due.
func (e *Exchange) announceIfDue(now time.Time) (bool, error) {
	stored := e.opts.Store.Served()
	served := e.announceable(stored)
	for _, h := range e.announcements() {
		if !e.opts.Store.IsOwn(h.record.ID) || h.record.By() != e.opts.Self() {
			continue
		}
		recent := now.Sub(h.record.Created) < announcementTTL/2 && !commons.DatedAhead(h.record.Created, now)
		isRenamed := e.opts.Organisation != "" && h.record.Organisation != e.opts.Organisation
		if recent && !isRenamed && alike(h.served, served) {
			return false, nil
		}
		return true, e.announceTopics(now, served)
	}
	if len(stored) == 0 {
		return false, nil // nothing to announce, and no earlier announcement to replace
	}
	return true, e.announceTopics(now, served) // even without topics, it gives peers the organisation's name
}

// announceable returns those of the stored topics that this node announces.
func (e *Exchange) announceable(stored []commons.Served) []commons.Served {
	if !e.opts.AnnounceOwnOnly {
		return stored
	}
	own := e.ownTopics()
	return slices.DeleteFunc(slices.Clone(stored), func(s commons.Served) bool { return !slices.Contains(own, s.Topic) })
}

func (e *Exchange) announceTopics(now time.Time, served []commons.Served) error {
	return e.announceDated(now.UTC().Truncate(announceStep), served)
}

func (e *Exchange) announceDated(created time.Time, served []commons.Served) error {
	body, err := proto.MarshalOptions{Deterministic: true}.Marshal(commons.EncodeAnnouncement(served))
	if err != nil {
		return fmt.Errorf("announcement: %w", err)
	}
	r, err := e.opts.Seal(&karasuv1.Record{
		Topic: commons.ControlTopic().String(), Kind: karasuv1.RecordKind_RECORD_KIND_ANNOUNCEMENT, Key: commons.AnnouncementKey,
		Created: created.Unix(), NotAfter: created.Add(announcementTTL).Unix(), Body: body,
	})
	if err != nil {
		return fmt.Errorf("announcement: %w", err)
	}
	return e.Publish(e.ctx, []*commons.Record{r})
}

// alike reports whether a and b list the same topics, with counts that differ by at most the fraction
// announceChange.
func alike(a, b []commons.Served) bool {
	b = b[:min(len(b), commons.MaxServed)]
	return slices.EqualFunc(a, b, func(x, y commons.Served) bool {
		return x.Topic == y.Topic && near(x.Records, y.Records) && near(x.Organisations, y.Organisations)
	})
}

func near(old, now int) bool {
	return float64(max(old-now, now-old)) <= announceChange*float64(old)
}

// Known lists the topics that nodes have announced, sorted by name. The counts are as the nodes reported
// them and are not verified.
func (e *Exchange) Known() []KnownTopic {
	type topic struct {
		KnownTopic
		names map[string]bool
	}
	all := make(map[model.Topic]*topic)
	for _, h := range e.announcements() {
		for _, s := range h.served {
			k := all[s.Topic]
			if k == nil {
				k = &topic{KnownTopic{Topic: s.Topic}, make(map[string]bool)}
				all[s.Topic] = k
			}
			k.Nodes++
			k.Records = max(k.Records, s.Records)
			if name := h.record.Organisation; name != "" {
				k.names[name] = true
			}
		}
	}
	out := make([]KnownTopic, 0, len(all))
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, t := range slices.SortedFunc(maps.Keys(all), compareTopics) {
		k := all[t].KnownTopic
		names := slices.Sorted(maps.Keys(all[t].names))
		k.Organisations = names[:min(len(names), maxNames)]
		k.Joined = e.topics[t] != nil
		out = append(out, k)
	}
	return out
}
