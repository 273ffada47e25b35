package commons_test

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/libp2p/go-libp2p/core/crypto"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

// evidence is the result of every query that answers are based on.
type evidence struct {
	All            []commons.ID
	Usable         []commons.Entry
	OfOthers       []commons.ID
	Topics         []commons.TopicCount
	InEffect       []commons.Held
	Runtime, Stage []commons.ID
	Throughputs    int
}

func evidenceOf(t *testing.T, db *commons.DB, topic model.Topic) evidence {
	t.Helper()
	var self commons.Writer
	e := evidence{All: ids(all(t, db)...), Usable: db.Usable(nil), OfOthers: db.IDsOfOthers(self, topic, 1000), Topics: db.Topics()}
	e.InEffect = slices.DeleteFunc(db.Held(nil), func(h commons.Held) bool { return h.State != commons.Counts })
	runtimes, _, err := commons.NewRuntimeModels(db).For(topic, self, nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range runtimes {
		e.Runtime = append(e.Runtime, m.ID)
	}
	stages, _, err := commons.NewStageModels(db).For(topic.Framework, nil, self)
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range stages {
		e.Stage = append(e.Stage, m.ID)
	}
	throughputs, _, err := commons.NewThroughputs(db).For(topic, self)
	if err != nil {
		t.Fatal(err)
	}
	e.Throughputs = len(throughputs)
	return e
}

// An exclusion leaves exactly the evidence of a database that never received the excluded records, whether
// they arrive before or after it.
func TestExclusionEqualsNeverReceiving(t *testing.T) {
	topic, elsewhere := topicOn("aws-ec2"), topicOn("gcp")
	points, _ := runtimeModel(t)
	_, stages := stageModel(t)
	const otherPseudonym = "ffffffffffffffffffffffffffffffff"
	keyed := func(key crypto.PrivKey, name string, kind karasuv1.RecordKind) *commons.Record {
		return seal(t, key, func(r *karasuv1.Record) { r.Topic, r.Key, r.Kind = topic.String(), name, kind })
	}
	publish := func(key crypto.PrivKey) (ofWorkload, others []*commons.Record) {
		ofWorkload = []*commons.Record{
			keyed(key, commons.SummaryKey(pseudonym), karasuv1.RecordKind_RECORD_KIND_RUN_SUMMARY),
			keyed(key, commons.ModelKey(pseudonym), karasuv1.RecordKind_RECORD_KIND_SUPPORT_MODEL),
			sealRuntime(t, key, topic, encodeRuntime(t, points)),
		}
		return ofWorkload, []*commons.Record{
			keyed(key, commons.SummaryKey(otherPseudonym), karasuv1.RecordKind_RECORD_KIND_RUN_SUMMARY),
			sealRuntime(t, key, elsewhere, encodeRuntime(t, points)),
			sealStage(t, key, topic.Infrastructure, topic.Framework, stages),
			sealThroughput(t, key, topic, throughputMessage(t)),
		}
	}
	wrongKey := newKey(t)
	wrongWorkload, wrongOthers := publish(wrongKey)
	right := slices.Concat(publish(newKey(t)))
	received := slices.Concat(right, wrongWorkload, wrongOthers)
	store := func(db *commons.DB, records []*commons.Record) *commons.DB {
		if _, err := db.PutAll(t.Context(), records, false); err != nil {
			t.Fatal(err)
		}
		return db
	}
	open := func() *commons.DB { return openDB(t, t.TempDir(), &clock{noon}) }
	everything := evidenceOf(t, store(open(), received), topic)
	if len(everything.Runtime) != 2 || len(everything.Stage) != 2 || everything.Throughputs != 2 {
		t.Fatalf("the queries do not find both authors: %+v", everything)
	}

	author := idOf(t, wrongKey)
	for name, c := range map[string]struct {
		exclusion commons.Exclusion
		kept      []*commons.Record
	}{
		"organisation":         {commons.Exclusion{Author: author}, right},
		"blocked organisation": {commons.Exclusion{Author: author, Block: true}, right},
		"workload":             {commons.Exclusion{Author: author, Workload: pseudonym, Topic: topic}, slices.Concat(right, wrongOthers)},
		"blocked workload":     {commons.Exclusion{Author: author, Workload: pseudonym, Topic: topic, Block: true}, slices.Concat(right, wrongOthers)},
	} {
		t.Run(name, func(t *testing.T) {
			want := evidenceOf(t, store(open(), c.kept), topic)
			offered := received
			if c.exclusion.Block {
				offered = c.kept
			}
			for _, earlier := range [][]*commons.Record{nil, received} {
				db := store(open(), earlier)
				changed, unsubscribe := db.Subscribe()
				if err := db.Exclude([]commons.Exclusion{c.exclusion}); err != nil {
					t.Fatal(err)
				}
				if len(changed) == 0 {
					t.Error("subscribers were not notified")
				}
				unsubscribe()
				if diff := cmp.Diff(want, evidenceOf(t, store(db, received), topic)); diff != "" {
					t.Errorf("with %d earlier records (-never received +excluded):\n%s", len(earlier), diff)
				}
				sameIDs(t, "offered to peers", ids(offered...), entries(t, db))
			}
		})
	}
}

func TestBlockingKeepsWhatOthersDependOn(t *testing.T) {
	key := newKey(t)
	db := openDB(t, t.TempDir(), &clock{noon})
	if err := db.Exclude([]commons.Exclusion{{Author: idOf(t, key), Block: true}}); err != nil {
		t.Fatal(err)
	}
	put(t, db, seal(t, key, revision(1, "run data")), false, commons.Stale)
	put(t, db, seal(t, key, revision(2, "")), false, commons.Stored)
	put(t, db, rotation(t, key, 1, 1, noon), false, commons.Stored)
	announcement := control(t, own(t, key), karasuv1.RecordKind_RECORD_KIND_ANNOUNCEMENT, commons.AnnouncementKey, 1, commons.EncodeAnnouncement(nil))
	put(t, db, announcement, false, commons.Stale)
}
