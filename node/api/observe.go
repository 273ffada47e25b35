package api

import (
	"context"
	"path"
	"time"

	"connectrpc.com/connect"
)

// Observer is told of every answered request: its procedure's name, such as
// "Recommend", "ok" or the name of its error's code, and how long it took. It must be
// safe for concurrent use.
type Observer func(procedure, code string, took time.Duration)

// observe tells an observer of requests with one answer.
func observe(tell Observer) connect.UnaryInterceptorFunc {
	return func(next connect.UnaryFunc) connect.UnaryFunc {
		return func(ctx context.Context, req connect.AnyRequest) (connect.AnyResponse, error) {
			start := time.Now()
			res, err := next(ctx, req)
			tell(path.Base(req.Spec().Procedure), codeName(err), time.Since(start))
			return res, err
		}
	}
}

// track passes requests with one answer to [Options.Track].
func (s *Server) track(next connect.UnaryFunc) connect.UnaryFunc {
	if s.opts.Track == nil {
		return next
	}
	return func(ctx context.Context, req connect.AnyRequest) (connect.AnyResponse, error) {
		defer s.opts.Track(path.Base(req.Spec().Procedure), jobOf(req.Any()))()
		return next(ctx, req)
	}
}

func codeName(err error) string {
	if err == nil {
		return "ok"
	}
	return connect.CodeOf(err).String()
}
