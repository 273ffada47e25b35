package api_test

import (
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/node/api/site"
	"github.com/karasu-project/karasu/node/base/users"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func TestAProgramNamesNoColleagueOrTheirJobs(t *testing.T) {
	ofPeer := &karasuv1.OutlyingWorkload{OrganisationId: "peer", Workload: "pseudonym"}
	got := &karasuv1.DescribeTopicResponse{Programs: []*karasuv1.PooledProgram{{
		OwnCurves: []*karasuv1.TopicCurve{{Workload: "user:bob/md"}, {Workload: "user:ada/md"}, {Workload: "operators-job"}},
		Outliers:  []*karasuv1.OutlyingWorkload{{Workload: "user:bob/md"}, {Workload: "user:ada/md"}, {Workload: "operators-job"}, ofPeer},
	}}}
	want := &karasuv1.DescribeTopicResponse{Programs: []*karasuv1.PooledProgram{{
		OwnCurves: []*karasuv1.TopicCurve{{Workload: "md"}},
		Outliers:  []*karasuv1.OutlyingWorkload{{Workload: "md"}, ofPeer},
	}}}
	confine, err := site.Service{}.Confine(users.With(t.Context(), "ada"), &karasuv1.DescribeTopicRequest{Topic: "gromacs"})
	if err != nil {
		t.Fatal(err)
	}
	if err := confine(got); err != nil || !proto.Equal(got, want) {
		t.Errorf("got %v (%v), want %v", got, err, want)
	}
}
