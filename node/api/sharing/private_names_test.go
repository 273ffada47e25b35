package sharing

import (
	"crypto/rand"
	"testing"
	"time"

	"connectrpc.com/connect"
	"github.com/libp2p/go-libp2p/core/crypto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/labels"
	"github.com/karasu-project/karasu/node/share"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
	"github.com/karasu-project/karasu/store/wire"
)

// lifeOf returns a job of an algorithm that has scaled well over three sizes.
func lifeOf(job, algorithm string, changes ...func(*step)) *life {
	l := &life{workload: model.Workload{Infrastructure: "aws-ec2", Framework: "mpi", Algorithm: algorithm, Job: job}, serial: 60, parallel: 3600}
	l.runs(on(2, 4, 8), append(changes, fromTable)...)
	return l
}

// receive stores a peer's summary of an algorithm, on another infrastructure.
func (h *home) receive(algorithm string) {
	key, _, err := crypto.GenerateEd25519Key(rand.Reader)
	var runs []model.Run
	for _, s := range lifeOf("theirs", algorithm).steps {
		s.Workload.Infrastructure = "aws-emr"
		runs = append(runs, s.Run)
	}
	drafts, _ := share.Prepare(runs, share.DefaultPolicy(), share.NewPseudonymizer([]byte("peer")), h.lookup)
	d, today := drafts[0], time.Now().UTC().Truncate(24*time.Hour)
	r := must(must(commons.NewSigner(must(key, err), nil)).Seal(&karasuv1.Record{
		Topic: d.Topic.String(), Kind: d.Kind, Key: d.Key, Body: d.Body, Organisation: "peer", Revision: 1, Created: today.Unix(), NotAfter: today.AddDate(0, 1, 0).Unix(),
	}))
	must(h.commons.PutAll(h.Context(), []*commons.Record{r}, false))
}

func (h *home) previewApproval(job string) *karasuv1.PreviewApprovalResponse {
	return must(h.PreviewApproval(h.Context(), connect.NewRequest(&karasuv1.PreviewApprovalRequest{Jobs: []string{job}}))).Msg
}

func (h *home) agreeTo(preview *karasuv1.PreviewApprovalResponse) {
	must(h.ApproveJobs(h.Context(), connect.NewRequest(&karasuv1.ApproveJobsRequest{Jobs: preview.GetJobs(), AssumedTopics: preview.GetAssumedTopics()})))
}

func TestASearchPublishesOnlyAnAlgorithmThatIsPublic(t *testing.T) {
	h := publishing(t)
	h.labels = must(labels.New(map[string]string{"mpi/md": "mpi/gromacs"}, nil))
	h.receive("heat-solver")
	for algorithm, isPublic := range map[string]bool{
		"gromacs": true, "gromacs-2024.1": true, "k-means": true, "wordcount": true, "tpcds": true, "sql": true, "heatsolver": true,
		"project-falcon": false, "gromacs-falcon": false, "md": false, model.Unlabelled: false,
	} {
		l := lifeOf("of "+algorithm, algorithm, trial)
		if h.store(l.steps); h.sizesAtPeers(l) > 0 != isPublic {
			t.Errorf("a search of %s is published: %t", algorithm, !isPublic)
		}
	}
}

func TestASearchPublishesOnlyAFrameworkThatIsPublic(t *testing.T) {
	h := publishing(t)
	for framework, isPublic := range map[string]bool{
		"mpi": true, "pyspark": true, "spark-3.5": true, "gromacs": true, "command": true, "project-falcon": false, "spark-falcon": false, "mpi2falcon": false,
	} {
		l := lifeOf("of "+framework, "kmeans", trial, func(s *step) { s.Workload.Framework = framework })
		l.workload.Framework = framework
		if h.store(l.steps); h.sizesAtPeers(l) > 0 != isPublic {
			t.Errorf("a search on %s is published: %t", framework, !isPublic)
		}
	}
}

func TestAPrivateNameWaitsForItsOwner(t *testing.T) {
	h, searched, imported := publishing(t), lifeOf("searched", "project-falcon"), lifeOf("imported", "project-falcon")
	expect := func(after string, want int) {
		t.Helper()
		if a, b := h.sizesAtPeers(searched), h.sizesAtPeers(imported); a != want || b != want {
			t.Fatalf("after %s, peers have %d and %d sizes, want %d", after, a, b, want)
		}
	}
	must(0, h.db.PutSearch(t.Context(), &karasuv1.Search{Settings: &karasuv1.SearchSettings{Workload: wire.FromWorkload(searched.workload)}}, nil))
	h.store(searched.steps[:1])
	expect("the first run", 0)
	must(0, h.db.DeleteSearch(t.Context(), "searched"))
	h.store(searched.steps[1:])
	h.store(imported.steps)
	expect("the search's deletion and an import", 0)
	h.receive("project-falcon")
	must(h.ApproveJobs(t.Context(), connect.NewRequest(&karasuv1.ApproveJobsRequest{Jobs: []string{"searched"}, Future: true})))
	expect("a peer's guess and an approval without the consent", 0)
	h.agreeTo(h.previewApproval("searched"))
	expect("the consent", 3)
	must(h.RevokeApproval(t.Context(), connect.NewRequest(&karasuv1.RevokeApprovalRequest{Jobs: []string{"searched"}})))
	expect("its revocation", 0)
}

func TestASearchTakesBackNothingThatIsPublished(t *testing.T) {
	h, l := publishing(t), lifeOf("job", "project-falcon")
	h.store(l.steps)
	h.sizesAtPeers(l)
	// This leaves what a release leaves that published a search without asking.
	var ids []string
	for _, s := range l.steps {
		ids = append(ids, s.ID())
	}
	must(0, h.db.MarkTrials(t.Context(), ids))
	renamed := lifeOf("job", "project-hawk", trial)
	if h.store(renamed.steps); h.sizesAtPeers(l) != 3 || h.sizesAtPeers(renamed) != 0 {
		t.Errorf("peers have %d sizes under the published name, and %d under the new one", h.sizesAtPeers(l), h.sizesAtPeers(renamed))
	}
	for _, undo := range []bool{false, true} {
		must(h.Retract(t.Context(), &karasuv1.RetractShareRequest{Job: "job", Undo: undo}))
	}
	if h.sizesAtPeers(l) != 3 {
		t.Error("resuming the job does not publish it again")
	}
}

func TestAnImportIsPublishedEvenIfASearchBeginsAtOnce(t *testing.T) {
	h, l := publishing(t), lifeOf("job", "project-falcon")
	l.runs(on(16), trial, fromTable)
	if h.store(l.steps); h.sizesAtPeers(l) != 4 {
		t.Errorf("peers have %d sizes", h.sizesAtPeers(l))
	}
}
