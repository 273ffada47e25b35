package api

import (
	"context"
	"errors"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/node/base/users"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// UserTokenPrefix starts the secret of a token with [ScopeUser], so that a client knows without a
// request that it is a site's user. It grants nothing.
const UserTokenPrefix = users.TokenPrefix

var (
	errNotForUsers = errors.New("a user's token allows only searches, predictions, imports and runs of the user's own jobs; ask the site's operator")
	errSeeLog      = errors.New("the cause is in its log; ask the site's operator")
)

// Confinement limits a request of a token with [ScopeUser] to the user's jobs, by changing it. The function
// that it returns does the same to the response. An error of either replaces the response.
type Confinement func(ctx context.Context, request proto.Message) (func(response proto.Message) error, error)

// confine applies [Options.Confine].
func (s *Server) confine(next connect.UnaryFunc) connect.UnaryFunc {
	return func(ctx context.Context, req connect.AnyRequest) (connect.AnyResponse, error) {
		if users.From(ctx) == users.Operator {
			return next(ctx, req)
		}
		res, err := s.serveUser(ctx, req, next)
		if err != nil {
			return nil, s.userError(ctx, err)
		}
		return res, nil
	}
}

func (s *Server) serveUser(ctx context.Context, req connect.AnyRequest, next connect.UnaryFunc) (connect.AnyResponse, error) {
	if s.opts.Confine == nil {
		return nil, detailed(connect.NewError(connect.CodePermissionDenied, errNotForUsers))
	}
	confineResponse, err := s.opts.Confine(ctx, req.Any().(proto.Message))
	if err != nil {
		return nil, detailed(err)
	}
	res, err := next(ctx, req)
	if err != nil {
		return nil, err
	}
	if err := confineResponse(res.Any().(proto.Message)); err != nil {
		return nil, detailed(err)
	}
	return res, nil
}

// userError names jobs as their user does. An internal error may be about any job, so it is only logged.
func (s *Server) userError(ctx context.Context, err error) error {
	user := users.From(ctx)
	var coded *connect.Error
	if !errors.As(err, &coded) {
		coded = detailed(err)
	}
	if coded.Code() == connect.CodeInternal {
		s.opts.Logger.ErrorContext(ctx, "a user's request failed", "token", string(user), "error", err)
		return detailed(errSeeLog)
	}
	out := connect.NewError(coded.Code(), errors.New(user.Reword(coded.Message())))
	for _, encoded := range coded.Details() {
		value, _ := encoded.Value() // nil is skipped
		m, ok := value.(*karasuv1.ErrorDetail)
		if !ok {
			continue
		}
		m.Problem, m.Remedy = user.Reword(m.GetProblem()), user.Reword(m.GetRemedy())
		if detail, err := connect.NewErrorDetail(m); err == nil {
			out.AddDetail(detail)
		}
	}
	return out
}
