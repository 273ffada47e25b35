package search

import (
	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	sharecmd "github.com/karasu-project/karasu/cmd/karasu/internal/share"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
)

// publication says what became of a search's runs.
type publication struct {
	// State is that of JobSharing, or "unknown" if the daemon did not answer.
	State   string   `json:"state"`
	Reasons []string `json:"reasons"`
	// Peers is the number of connected peers.
	Peers int `json:"peers"`
	// OperatorJob is set for a site's user. It is the job's name in the operator's commands.
	OperatorJob string `json:"operator_job,omitempty"`
}

// publish publishes a search that has stopped, as far as the policy and the check of its runs allow.
func (c searchRunCmd) publish(a *cmdutil.App) publication {
	p, err := c.askToPublish(a)
	if err != nil { // the result is worth more, and the daemon publishes it with its next batch
		line, _ := cmdutil.Describe(err)
		return publication{State: "unknown", Reasons: []string{line}}
	}
	return p
}

func (c searchRunCmd) askToPublish(a *cmdutil.App) (publication, error) {
	daemon, err := cmdutil.Service(a, karasuv1connect.NewReviewServiceClient)
	if err != nil {
		return publication{}, err
	}
	res, err := daemon.PublishJob(a.Ctx, connect.NewRequest(&karasuv1.PublishJobRequest{Job: c.Job}))
	if err != nil {
		return publication{}, err
	}
	p := publication{State: res.Msg.GetState(), Reasons: append([]string{}, res.Msg.GetReasons()...)}
	status, err := cmdutil.Call(a, cmdutil.Daemon.Status, &karasuv1.StatusRequest{})
	p.Peers, p.OperatorJob = int(status.GetPeers()), res.Msg.GetOperatorJob()
	return p, err
}

// offerToPublish asks for the consent that a search's labels may await. p may be nil.
func (c searchRunCmd) offerToPublish(a *cmdutil.App, p *publication) error {
	if c.JSON || p == nil || p.State != "unapproved" {
		return nil
	}
	return sharecmd.OfferToPublish(a, c.Job)
}

func (p publication) describe(job string) string {
	switch reason := report.WhyUnpublished(job, p.OperatorJob, p.State, p.Reasons); {
	case p.State == "published" && p.Peers > 0:
		return "The job's summary is published, with " + report.Counted(p.Peers, "peer") + " connected."
	case p.State == "published":
		return "The job's summary is ready for peers, but none is connected yet."
	case p.State == "unapproved" && p.OperatorJob != "":
		return "The job is held from publication. To publish it, " + report.AskOperatorToApprove(p.OperatorJob)
	case p.State == "retracted" && p.OperatorJob != "":
		return "The job is not published, because the site's operator retracted it."
	case reason != "":
		return report.Clean("Not published now: " + reason + ".")
	case p.State == "queued":
		return "The job is published with the next batch."
	}
	return "The job stays private; karasu share preview says why."
}
