package web

import (
	"context"
	"errors"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// topicView is what the commons holds about a program or some topics, and the form for a new job.
type topicView struct {
	*karasuv1.DescribeTopicResponse
	Query   query
	Ignored ignoredView
	Form    *form
	// Answer is nil until the form is sent without a problem.
	Answer *newJobAnswer
	// program is the result of [site.presentName] for the one that the form has sent.
	program string
}

func (s *site) topic(ctx context.Context, r request) (*page, error) {
	inputBytes := (&form{values: r.Values}).bytes("input") // the form for a new job reports a malformed one
	res, err := call(ctx, s.commons.DescribeTopic, &karasuv1.DescribeTopicRequest{Topic: r.Get("name"), Contributor: r.Get("contributor"), InputBytes: inputBytes, CompareForecasts: true})
	if err != nil {
		return nil, err
	}
	v := &topicView{DescribeTopicResponse: res, Query: r.query, Form: &form{values: r.Values}}
	if v.Ignored, err = s.ignored(ctx, r.query); err != nil {
		return nil, err
	}
	asked := r.Has("program")
	if asked {
		v.Answer, err = s.recommendNewJob(ctx, v)
	}
	err = v.Form.explain(err, map[string]string{"input": "input", "input size": "input", "target": "deadline", "scale-outs": "nodes"})
	if err != nil && !errors.Is(err, errRejected) {
		return nil, err
	}
	// An answer takes a search over all candidates, so it is not repeated in the background.
	return &page{Title: r.Get("name"), template: "topic", view: v, Frozen: asked}, nil
}

// Question returns the fields of the form for a new job that were sent, so that another form can keep them.
func (v *topicView) Question() map[string]string {
	fields := map[string]string{}
	for _, name := range []string{"program", "on", "input", "deadline", "nodes"} {
		if v.Query.Has(name) {
			fields[name] = v.Query.Get(name)
		}
	}
	return fields
}
