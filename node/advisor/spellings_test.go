package advisor_test

import (
	"crypto/sha256"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/labels"
	predict "github.com/karasu-project/karasu/model/runtime"
	"github.com/karasu-project/karasu/node/advisor"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

// generatedHistories are those whose job has the world's label.
var generatedHistories = []history{noRuns, unfinishedRuns, profilingRuns, dailyRuns}

// withPeers returns the world with at least three peers.
func (w world) withPeers() world {
	random := w.random()
	w.peers = slices.Clone(w.peers)
	for i := len(w.peers); i < 3; i++ {
		w.peers = append(w.peers, peerJobs{fmt.Sprint("more", i), w.relatedJob(random, "theirs"), i == 2})
	}
	return w
}

// relabelled returns the world's records under other labels. Their pseudonyms and contents stay.
func (w world) relabelled(change func(organisation string, l labels.Label) labels.Label) peers {
	records := w.records()
	for _, r := range records {
		r.Topic = change(r.Organisation, labels.Of(r.Topic)).On(r.Topic.Infrastructure)
		r.ID = sha256.Sum256(append(r.ID[:], r.Topic.String()...))
	}
	return records
}

func (w world) answerWith(t *testing.T, records peers, rule labels.Rule) *karasuv1.RecommendResponse {
	t.Helper()
	return w.open(t, func(o *advisor.Options) { o.Commons, o.Labels = records, rule }).recommend(t, w.ask())
}

// withoutLabels removes what names the labels of other jobs.
func withoutLabels(r *karasuv1.RecommendResponse) *karasuv1.RecommendResponse {
	namesLabels := func(text string) bool {
		return strings.Contains(text, " labelled ") || strings.Contains(text, "did you mean")
	}
	r.Notes, r.Caveats = slices.DeleteFunc(r.GetNotes(), namesLabels), slices.DeleteFunc(r.GetCaveats(), namesLabels)
	r.Next.Notes = slices.DeleteFunc(r.GetNext().GetNotes(), namesLabels)
	for _, weight := range slices.Concat(r.GetWeights(), r.GetNext().GetWeights()) {
		weight.Topic = ""
	}
	return r
}

// respell returns another spelling of a label of Spark.
func respell(random *rand.Rand, l labels.Label) labels.Label {
	algorithms := []string{l.Algorithm, "spark-" + l.Algorithm, l.Algorithm[:1] + "-" + l.Algorithm[1:], l.Algorithm + "-1.0.2"}
	return labels.Label{Framework: []string{"pyspark", "spark3.5"}[random.IntN(2)], Algorithm: algorithms[random.IntN(len(algorithms))]}
}

func TestRespellingPeersLabelsChangesNoAnswer(t *testing.T) {
	eachWorld(t, *worlds/2, generatedHistories, func(t *testing.T, w world) {
		w = w.withPeers()
		random, spelled := w.random(), map[string]labels.Label{}
		records := w.relabelled(func(organisation string, l labels.Label) labels.Label {
			key := organisation + l.String()
			if _, chosen := spelled[key]; !chosen {
				spelled[key] = respell(random, l)
			}
			return spelled[key]
		})
		want, got := w.answerWith(t, w.records(), labels.Rule{}), w.answerWith(t, records, labels.Rule{})
		for key, l := range spelled {
			if isNamed := strings.Contains(fmt.Sprint(got.GetNotes()), l.String()); strings.HasSuffix(key, "/kmeans") && !isNamed {
				t.Errorf("the notes do not name %s: %q", l, got.GetNotes())
			}
		}
		if !equalAnswers(withoutLabels(got), withoutLabels(want)) {
			t.Errorf("with %v:\n%v, want\n%v", spelled, got, want)
		}
	})
}

func TestTheUserDecidesWhetherALabelIsTheProgram(t *testing.T) {
	eachWorld(t, *worlds/3, generatedHistories, func(t *testing.T, w world) {
		w = w.withPeers()
		labelled := func(algorithm string) peers {
			return w.relabelled(func(_ string, l labels.Label) labels.Label {
				if l.Algorithm == "kmeans" {
					l.Algorithm = algorithm
				}
				return l
			})
		}
		same, another := w.answerWith(t, labelled("kmeans"), labels.Rule{}), w.answerWith(t, labelled("lloyd"), labels.Rule{})
		rejected := w.answerWith(t, labelled("k-means"), succeeded(labels.New(nil, []string{"spark/k-means"})))
		if !equalAnswers(withoutLabels(rejected), withoutLabels(another)) {
			t.Errorf("with a rejected label:\n%v, want\n%v", rejected, another)
		}
		added := w.answerWith(t, labelled("lloyd"), succeeded(labels.New(map[string]string{"spark/lloyd": "spark/kmeans"}, nil)))
		if !equalAnswers(withoutLabels(added), withoutLabels(same)) {
			t.Errorf("with an alias:\n%v, want\n%v", added, same)
		}
	})
}

func TestOwnJobsCountUnderAnySpelling(t *testing.T) {
	answer := func(l labels.Label) *karasuv1.RecommendResponse {
		f, runs := newFixture(t), newCommunity().measure(0, 350, 1, "r5.xlarge", 4, 8, 12, 16)
		f.recommend(t, newJob("kmeans", communityInput, 0)) // the advisor must notice labels that are stored later
		for i := range runs {
			runs[i].Workload.Framework, runs[i].Workload.Algorithm = l.Framework, l.Algorithm
		}
		f.add(t, runs)
		return f.recommend(t, newJob("kmeans", communityInput, 0))
	}
	want, got := answer(labels.Label{Framework: "spark", Algorithm: "kmeans"}), answer(labels.Label{Framework: "pyspark", Algorithm: "k-means"})
	isEqual := nameOf(firstOf(got)) == nameOf(firstOf(want)) && firstOf(got).GetRuntimeSeconds() == firstOf(want).GetRuntimeSeconds()
	if !isEqual || got.GetSources().GetJobs() != 1 || !strings.Contains(fmt.Sprint(got.GetNotes()), "pyspark/k-means count as spark/kmeans") {
		t.Errorf("%v, want %v", got, want)
	}
}

func TestAnOrganisationHasOneVoteAcrossSpellings(t *testing.T) {
	c := hungryPeers(1)
	for job := range 40 {
		runs := c.measure(job, 0, 1, "r5.xlarge", 4, 8, 16)
		for i := range runs {
			runs[i].Workload.Algorithm = fmt.Sprintf("kmeans-1.0.%d", job)
		}
		c.publish("busy", runs)
	}
	r := c.open(t).recommend(t, newJob("kmeans", communityInput, 0))
	if s := r.GetSources(); s.GetOrganisations() != 2 || s.GetJobs() != 17 || !strings.Contains(fmt.Sprint(r.GetNotes()), " and 34 more count as") {
		t.Errorf("sources %v, notes %q", s, r.GetNotes())
	}
}

func TestAnOrganisationHasOneRuntimeModelAcrossSpellings(t *testing.T) {
	runs := like(func(nodes, vcpus float64) float64 { return 100 + 8000/(nodes*vcpus) })
	models, records := modelsByLabel{}, peers{}
	for i, c := range []struct{ author, algorithm string }{{"north", "page-rank"}, {"north", "spark-pagerank"}, {"south", "page-rank"}, {"west", "ranks"}} {
		m := shared(t, c.author, runs)
		m.Topic.Algorithm = c.algorithm
		models[labels.Of(m.Topic)] = append(models[labels.Of(m.Topic)], m)
		records = append(records, &commons.Record{ID: commons.ID{byte(i)}, Author: m.Author, Topic: m.Topic, Kind: karasuv1.RecordKind_RECORD_KIND_RUNTIME_MODEL})
	}
	f := newFixture(t, func(o *advisor.Options) { o.Commons, o.RuntimeModels = records, models })
	var names []string
	for _, s := range succeeded(f.Related(t.Context(), runs[0].Workload.Topic().Workload())) {
		names = append(names, s.Organisation)
	}
	target := &karasuv1.PredictionTarget{Framework: "spark", Algorithm: "pagerank"}
	basis := succeeded(f.Predict(t.Context(), &karasuv1.PredictRequest{Target: target, MachineType: "m4.xlarge", Nodes: 4})).GetBasis()
	if fmt.Sprint(names) != "[north south]" || len(basis.GetSources()) != 2 {
		t.Errorf("related are %v, and the prediction's sources %v", names, basis.GetSources())
	}
}

// modelsByLabel answers only with the models of exactly a topic's label, as the commons does.
type modelsByLabel map[labels.Label]sharedModels

func (m modelsByLabel) For(topic model.Topic, self commons.Writer, fits func(*predict.Weights) error) (usable, skipped []commons.RuntimeModel, err error) {
	return m[labels.Of(topic)].For(topic, self, fits)
}
