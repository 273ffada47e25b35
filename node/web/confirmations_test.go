package web_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/client"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
)

// TestBrowserConfirmsWhatHappens compares the pages about sharing with the records that the daemon stores.
func TestBrowserConfirmsWhatHappens(t *testing.T) {
	b := startBrowser(t)
	b.run("retract split jobs", testRetractSplitJobs)
	b.run("resume split jobs", testResumeSplitJobs)
	b.run("split job alone", testSplitJobAlone)
	b.run("flat data set", testFlatDataset)
	b.run("retracted topic", testRetractedTopic)
	b.run("save and review", testSaveAndReview)
	b.run("invented algorithm", testInventedAlgorithm)
	b.run("resume without approval", testResumeWithoutApproval)
	b.run("late trials", testBadgesOfPrivateRuns)
}

// publish stores runs, and publishes all that the policy allows.
func (d *daemon) publish(t *testing.T, runs ...[]model.Run) {
	d.store(t, slices.Concat(runs...))
	call(t, client.Service(d.conn, karasuv1connect.NewPublicationServiceClient).PublishPending, &karasuv1.PublishPendingRequest{})
}

// inEffect returns the IDs of the daemon's summaries and models, by topic and key.
func (d *daemon) inEffect(t *testing.T) map[string]string {
	ids := map[string]string{}
	for _, r := range call(t, d.api.ListRecords, &karasuv1.ListRecordsRequest{Topic: "aws-ec2/*/*", Usable: true}).GetRecords() {
		ids[r.GetTopic()+" "+r.GetKey()] = r.GetId()
	}
	return ids
}

// listed returns the topics and keys of the summaries and models in a section of a confirmation.
func (b *browser) listed(section string) []string {
	b.t.Helper()
	slots := strings.Fields(fmt.Sprint(b.eval(`[...document.querySelectorAll('%s details pre')].map(e => JSON.parse(e.textContent).record)
		.filter(r => r.topic.includes('/aws-ec2/')).map(r => r.topic + '|' + r.key).sort().join(' ')`, section)))
	for i := range slots {
		slots[i] = strings.Replace(slots[i], "|", " ", 1)
	}
	return slots
}

// confirm presses the button of a confirmation, which must list exactly the records that it then sends and withdraws.
func (d *daemon) confirm(t *testing.T, b *browser, button string, records int) {
	t.Helper()
	shown := map[string][]string{"sent": b.listed("#preview"), "withdrawn": b.listed("#withdrawn")}
	before := d.inEffect(t)
	b.follow(button)
	after, done := d.inEffect(t), map[string][]string{"sent": {}, "withdrawn": {}}
	for _, slot := range slices.Sorted(maps.Keys(after)) {
		if after[slot] != before[slot] {
			done["sent"] = append(done["sent"], slot)
		}
	}
	for _, slot := range slices.Sorted(maps.Keys(before)) {
		if after[slot] == "" {
			done["withdrawn"] = append(done["withdrawn"], slot)
		}
	}
	if diff := cmp.Diff(shown, done); diff != "" || len(done["sent"])+len(done["withdrawn"]) != records {
		t.Errorf("%s has changed %v, want %d records (-shown +done):\n%s", button, done, records, diff)
	}
}

func edited(runs []model.Run, edit func(*model.Run)) []model.Run {
	for i := range runs {
		edit(&runs[i])
	}
	return runs
}

func newSplitJobs(t *testing.T) *daemon {
	d := newDaemon(t, "acme")
	d.publish(t, scalingJob("stock"), scalingJob("stock@dev"), daily("orders", 0, 5, 600))
	return d
}

func testRetractSplitJobs(t *testing.T, b *browser) {
	d := newSplitJobs(t)
	// The revisions of other jobs go on waiting for their batch.
	d.store(t, edited(daily("orders", 5, 1, 1100), func(r *model.Run) { r.Configuration.ScaleOut = 4 }))
	d.visit(b, "shared-job?name=stock")
	b.follow("Retract")
	b.see("#jobs", "stock\nstock@dev")
	b.lacks("main", "orders")
	b.inspect("retraction")
	b.follow("Cancel")
	b.see("#state", "published")
	b.follow("Retract")
	d.confirm(t, b, "Retract 2 jobs", 4)
	b.see("#state", "retracted")
}

func testResumeSplitJobs(t *testing.T, b *browser) {
	d := newSplitJobs(t)
	call(t, d.api.RetractShare, &karasuv1.RetractShareRequest{Job: "stock"})
	d.visit(b, "shared-job?name=stock")
	b.follow("Review and resume")
	b.see("#jobs", "stock\nstock@dev")
	b.inspect("resumption")
	d.store(t, edited(daily("orders", 5, 1, 1100), func(r *model.Run) { r.Configuration.ScaleOut = 4 }))
	d.confirm(t, b, "Publish 2 jobs", 4)
	b.see("#state", "published")
}

func testSplitJobAlone(t *testing.T, b *browser) {
	d := newSplitJobs(t)
	call(t, d.api.RetractShare, &karasuv1.RetractShareRequest{Job: "stock"})
	d.visit(b, "shared-job?name=stock@dev")
	b.lacks("main", "Review and resume")
	b.see("#when-retracted", "karasu share retract --undo --job stock")
	b.inspect("split-job")
	d.visit(b, "approve?name=stock@dev")
	b.await("!$('main [method=post]')")
}

func testFlatDataset(t *testing.T, b *browser) {
	d := newDaemon(t, "acme")
	d.publish(t, scalingJob("orders"), edited(scalingJob("orders"), func(r *model.Run) { r.Workload.Dataset, r.RuntimeSeconds = "tiny", 700 }))
	d.visit(b, "sharing")
	b.see(".tiles", "Awaiting approval\n1 job")
	b.lacks("main", "nothing to review")
	b.follow("orders")
	b.see("#state", "awaiting approval")
	b.see("#public", "Run summary")
	b.see("main", "Retract")
	b.inspect("partly-published")
	b.follow("Review and approve")
	d.confirm(t, b, "Publish 1 job", 2)
	b.see("#state", "published")
}

func testRetractedTopic(t *testing.T, b *browser) {
	d, lda := newDaemon(t, "acme"), func(r *model.Run) { r.Workload.Algorithm = "lda" }
	d.publish(t, edited(scalingJob("news"), lda), edited(scalingJob("mail"), lda), scalingJob("orders"))
	call(t, d.api.RetractShare, &karasuv1.RetractShareRequest{Topic: "aws-ec2/spark/lda"})
	d.visit(b, "sharing")
	b.see(".tiles", "Withheld\n0 jobs", "Retracted\n2 jobs")
	b.inspect("retracted-jobs")
	b.follow("news")
	b.see("#when-retracted", "You retracted", "aws-ec2/spark/lda")
	b.inspect("retracted-topic")
	b.follow("Review and resume")
	b.see("#jobs", "mail\nnews")
	d.confirm(t, b, "Publish 2 jobs", 4)
	b.see("#state", "published")
}

func testSaveAndReview(t *testing.T, b *browser) {
	d := newDaemon(t, "acme")
	d.publish(t, edited(scalingJob("wing"), func(r *model.Run) {
		w := &r.Workload
		w.Infrastructure, w.Framework, w.Algorithm = model.Unlabelled, model.Unlabelled, model.Unlabelled
		r.Configuration.MachineType, r.Doubts = "node", model.Doubts{model.DoubtOf(model.DoubtGuessedReading, "bench.csv")}
	}))
	d.visit(b, "shared-job?name=wing")
	for field, value := range map[string]string{"infrastructure": "aws-ec2", "framework": "mpi", "algorithm": "opnefoam", "type": "c5.xlarge"} {
		b.fill(field, value)
	}
	b.follow("Save and review")
	b.see("#preview", "Run summary", "aws-ec2/mpi/opnefoam")
	b.follow("Cancel")
	b.see("#state", "awaiting approval")
	b.inspect("labelled-job")
	if retracted := call(t, d.api.RetractShare, &karasuv1.RetractShareRequest{}).GetJobs(); len(retracted)+len(d.inEffect(t)) > 0 {
		t.Errorf("after Cancel, %v are retracted and %v published", retracted, d.inEffect(t))
	}
	b.fill("algorithm", "openfoam")
	b.follow("Save and review")
	b.lacks("main", "opnefoam")
	d.confirm(t, b, "Publish 1 job", 2)
	b.see("#public", "aws-ec2/mpi/openfoam")
}

// A correction to a built-in algorithm ends the need for consent, but the form still promises a review.
func testInventedAlgorithm(t *testing.T, b *browser) {
	d := newDaemon(t, "acme")
	d.publish(t, edited(scalingJob("falcon"), func(r *model.Run) { r.Workload.Algorithm, r.Trial = "project-falcon", true }))
	d.visit(b, "shared-job?name=falcon")
	b.see("#state", "awaiting approval")
	b.follow("Review and approve")
	b.see("#preview", "Later jobs in aws-ec2/spark/project-falcon")
	b.follow("Cancel")
	b.fill("algorithm", "kmeans")
	b.follow("Save and review")
	d.confirm(t, b, "Publish 1 job", 2)
}

func testResumeWithoutApproval(t *testing.T, b *browser) {
	d := newDaemon(t, "acme")
	d.publish(t, edited(scalingJob("falcon"), func(r *model.Run) { r.Workload.Framework, r.Trial = "project-falcon", true }))
	call(t, d.api.RetractShare, &karasuv1.RetractShareRequest{Job: "falcon"})
	d.visit(b, "shared-job?name=falcon")
	b.follow("Review and resume")
	b.see("#preview", "also awaits approval")
	d.confirm(t, b, "Resume and review", 0)
	b.see(".notice", "no longer retracted")
	b.see("#preview", "3 records", "Announcement")
	d.confirm(t, b, "Publish 1 job", 2)
}

func testBadgesOfPrivateRuns(t *testing.T, b *browser) {
	d := newDaemon(t, "acme")
	d.publish(t, scalingJob("orders"), edited(daily("orders", 20, 2, 60000), func(r *model.Run) { r.Trial, r.Outcome = true, model.Timeout }))
	d.visit(b, "shared-job?name=orders")
	b.see("#private", "timeout")
	b.inspect("late-trials")
}
