package web

import (
	"context"

	"connectrpc.com/connect"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// topicView is what the commons holds about a program or some topics, and the form for a new job.
type topicView struct {
	*karasuv1.DescribeTopicResponse
	Query   query
	Ignored ignoredView
	// Answer is nil until the form is sent; Problem says why it has none.
	Answer  *newJobAnswer
	Problem string
}

func (s *site) topic(ctx context.Context, r request) (*page, error) {
	res, err := call(ctx, s.commons.DescribeTopic, &karasuv1.DescribeTopicRequest{Topic: r.Get("name"), Contributor: r.Get("contributor")})
	if err != nil {
		return nil, err
	}
	v := &topicView{DescribeTopicResponse: res, Query: r.query}
	if v.Ignored, err = s.ignored(ctx, r.Get("name")); err != nil {
		return nil, err
	}
	asked := r.Has("program")
	if asked {
		v.Answer, err = s.recommendNewJob(ctx, v)
	}
	if code := connect.CodeOf(err); code == connect.CodeInvalidArgument || code == connect.CodeFailedPrecondition {
		v.Problem = message(err)
	} else if err != nil {
		return nil, err
	}
	// An answer takes a search over all candidates, so it is not repeated in the background.
	return &page{Title: r.Get("name"), template: "topic", view: v, Frozen: asked}, nil
}
