package commons_test

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/peer"
	"pgregory.net/rapid"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

// tallies are the results of the queries that use running or cached counts.
type tallies struct {
	Usage           commons.Usage
	Usable, Served  map[model.Topic]int
	Others          map[model.Topic][]commons.ID
	Records, Stored map[peer.ID]int
	Own             []commons.Held
}

func newTallies() tallies {
	return tallies{
		Usable: map[model.Topic]int{}, Served: map[model.Topic]int{}, Others: map[model.Topic][]commons.ID{},
		Records: map[peer.ID]int{}, Stored: map[peer.ID]int{},
	}
}

// recount derives the tallies from the list of all records.
func recount(db *commons.DB, self peer.ID, limit int) tallies {
	c := newTallies()
	for _, h := range db.Held(nil) {
		c.Usage.Records++
		c.Usage.Bytes += int64(h.Bytes)
		c.Stored[h.Author]++
		if h.Own {
			c.Own = append(c.Own, h)
		}
		if h.State != commons.Lapsed {
			c.Records[h.Author]++
		}
		if h.State == commons.Counts || h.State == commons.Ignored {
			c.Served[h.Topic]++
		}
		if h.State == commons.Counts {
			c.Usable[h.Topic]++
		}
		if h.State == commons.Counts && h.Author != self {
			c.Others[h.Topic] = append(c.Others[h.Topic], h.ID)
		}
	}
	for topic, ids := range c.Others {
		slices.SortFunc(ids, commons.CompareIDs)
		c.Others[topic] = ids[:min(len(ids), limit)]
	}
	c.Usage.Authors = len(c.Stored)
	return c
}

func talliesOf(db *commons.DB, self peer.ID, limit int) tallies {
	c := newTallies()
	c.Usage, c.Own = db.Usage(), db.HeldOwn(nil)
	for _, t := range db.Topics() {
		c.Usable[t.Topic] = t.Own + t.Received
	}
	for _, s := range db.Served() {
		c.Served[s.Topic] = s.Records
	}
	for _, t := range db.TopicsOfOthers(commons.Writer{Organisation: self}) {
		c.Others[t.Topic] = db.IDsOfOthers(commons.Writer{Organisation: self}, t.Topic, limit)
	}
	for id, info := range db.Authors() {
		c.Records[id] = info.Records
	}
	for _, h := range db.Held(nil) {
		c.Stored[h.Author] = db.UsageOf(h.Author).Records
	}
	return c
}

// The counts equal a recount after any mix of revisions, retractions, equivocations, exclusions, sweeps and
// changes of the clock. A topic's version changes whenever its usable records do.
func TestCountsEqualARecount(t *testing.T) {
	keys := []crypto.PrivKey{newKey(t), newKey(t), newKey(t)}
	authors := make([]peer.ID, len(keys))
	for i, k := range keys {
		authors[i], _ = peer.IDFromPrivateKey(k)
	}
	topics := []model.Topic{topicOn("aws-ec2"), topicOn("gcp")}
	start := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)
	now := start
	db, err := commons.OpenDB(t.TempDir(), commons.Options{Now: func() time.Time { return now }})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = db.Close() }()
	versions := map[uint64][]commons.ID{}
	rapid.Check(t, func(rt *rapid.T) {
		var err error
		who := rapid.IntRange(0, len(keys)-1).Draw(rt, "author")
		switch rapid.IntRange(0, 9).Draw(rt, "step") {
		case 0, 1:
			now = start.Add(time.Duration(rapid.IntRange(0, 6).Draw(rt, "hour")) * time.Hour)
		case 2:
			_, err = db.Sweep(now)
			if slices.ContainsFunc(db.Held(nil), func(h commons.Held) bool { return h.State == commons.Lapsed }) {
				rt.Fatal("an expired record has outlasted a sweep")
			}
		case 3:
			err = db.Exclude([]commons.Exclusion{{Author: authors[who]}}[:rapid.IntRange(0, 1).Draw(rt, "exclusions")])
		default:
			r := seal(t, keys[who], func(r *karasuv1.Record) {
				r.Topic, r.Key = rapid.SampledFrom(topics).Draw(rt, "topic").String(), fmt.Sprint("k", rapid.IntRange(0, 5).Draw(rt, "key"))
				r.Revision, r.Body = rapid.Uint64Range(1, 3).Draw(rt, "revision"), []byte{byte(rapid.IntRange(0, 1).Draw(rt, "body"))}
				r.Created, r.NotAfter = start.Unix(), now.Add(time.Duration(rapid.IntRange(0, 3).Draw(rt, "hours"))*time.Hour).Unix()
				if rapid.IntRange(0, 4).Draw(rt, "retracts") == 4 {
					r.Kind, r.Body = karasuv1.RecordKind_RECORD_KIND_RETRACTION, nil
				}
			})
			_, err = db.Put(context.Background(), r, who == 0)
		}
		if err != nil {
			rt.Fatal(err)
		}
		for _, limit := range []int{1, 2, 3, 100} {
			if diff := cmp.Diff(recount(db, authors[0], limit), talliesOf(db, authors[0], limit), cmpopts.EquateEmpty()); diff != "" {
				rt.Fatalf("the counts differ from a recount (-recount +counts):\n%s", diff)
			}
		}
		others := recount(db, authors[0], 100).Others
		for _, topic := range db.TopicsOfOthers(commons.Writer{Organisation: authors[0]}) {
			ids := others[topic.Topic]
			if earlier, isOld := versions[topic.Version]; isOld && !slices.Equal(earlier, ids) || topic.Records != len(ids) {
				rt.Fatalf("%+v has the records %v, and had %v", topic, ids, earlier)
			}
			versions[topic.Version] = ids
		}
	})
}
