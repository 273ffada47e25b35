package web

import (
	"context"
	"net/url"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// canLabel reports whether a job is offered new labels. Changing those of a published job would withdraw its records.
func canLabel(j *karasuv1.SharedJob) bool {
	return j.GetState() == stateUnlabelled || j.GetState() == stateUnapproved && !j.GetHasPublished()
}

// CanLabel is [canLabel] for the template.
func (v sharedJobView) CanLabel() bool { return canLabel(v.SharedJob) }

// label saves a job's labels, and leads to its records. It publishes nothing.
func (s *site) label(ctx context.Context, r request) (next string, err error) {
	name, f := r.Get("name"), r.posted
	j, err := s.sharingOf(ctx, name)
	switch do := f.text("do"); {
	case err != nil:
		return sharedJobLink(name), err
	case do != "label":
		return sharedJobLink(name), unknownAction(do)
	case !canLabel(j):
		return sharedJobLink(name), errStale
	}
	labels := &karasuv1.JobLabels{
		Infrastructure: f.required("infrastructure", "where the job runs"), Framework: f.required("framework", "its framework"),
		Algorithm: f.required("algorithm", "its program or algorithm"), MachineType: f.text("type"),
	}
	if err := f.err(); err != nil {
		return sharedJobLink(name), err
	}
	if _, err = call(ctx, s.details.UpdateJob, &karasuv1.UpdateJobRequest{Job: name, Labels: labels, AwaitApproval: true}); err != nil {
		return sharedJobLink(name), f.explain(err, map[string]string{"infrastructure": "infrastructure", "framework": "framework", "algorithm": "algorithm", "machine type": "type"})
	}
	return "approve?name=" + url.QueryEscape(name), nil
}

// KnownLabels returns the labels that the job already has.
func (v sharedJobView) KnownLabels() *karasuv1.JobLabels {
	known := func(label string) string {
		if label == model.Unlabelled {
			return ""
		}
		return label
	}
	j := v.Private
	return &karasuv1.JobLabels{Infrastructure: known(j.GetInfrastructure()), Framework: known(j.GetFramework()), Algorithm: known(j.GetAlgorithm())}
}
