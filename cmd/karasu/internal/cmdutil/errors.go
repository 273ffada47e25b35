package cmdutil

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/node/client"
	"github.com/karasu-project/karasu/node/report"
	service "github.com/karasu-project/karasu/node/training/elastic"
)

// Exit codes, as documented for users.
const (
	ExitOK          = 0
	ExitFailed      = 1
	ExitUsage       = 2
	ExitUnreachable = 3
	ExitInUse       = 4
	ExitBadHome     = 5
)

// UsageError is wrong use of the command line: exit code 2.
type UsageError struct{ Err error }

func (e *UsageError) Error() string { return e.Err.Error() }

func (e *UsageError) Unwrap() error { return e.Err }

// Usagef makes an error of wrong use.
func Usagef(format string, args ...any) error { return &UsageError{fmt.Errorf(format, args...)} }

// UnreachableError means that no daemon answers: exit code 3.
type UnreachableError = client.UnreachableError

// InUseError means that a running daemon has what a command needs for itself: exit
// code 4.
type InUseError struct{ Err error }

func (e *InUseError) Error() string { return e.Err.Error() }

func (e *InUseError) Unwrap() error { return e.Err }

// BadHomeError means that the daemon cannot start until its home is created or repaired,
// so that restarting it is pointless: exit code 5.
type BadHomeError struct{ Err error }

func (e *BadHomeError) Error() string { return e.Err.Error() }

func (e *BadHomeError) Unwrap() error { return e.Err }

// Describe turns an error into the line that is printed and the exit code.
func Describe(err error) (line string, code int) {
	var (
		usage       *UsageError
		unreachable *UnreachableError
		inUse       *InUseError
		remote      *connect.Error
	)
	switch {
	case err == nil:
		return "", ExitOK
	case errors.Is(err, context.Canceled):
		return "interrupted", ExitFailed
	case errors.As(err, &unreachable):
		return OneLine(unreachable.Error()), ExitUnreachable
	case errors.As(err, new(*client.OldDaemonError)):
		return OneLine(err.Error()), ExitUnreachable
	case errors.As(err, &inUse):
		return OneLine(err.Error()), ExitInUse
	case errors.As(err, new(*BadHomeError)):
		return OneLine(err.Error()), ExitBadHome
	case errors.As(err, &usage):
		return OneLine(err.Error()), ExitUsage
	case errors.As(err, &remote):
		// Its Error() would put the code in front, which says nothing to users.
		return OneLine(strings.Replace(err.Error(), remote.Error(), remoteLine(remote), 1)), remoteExit(remote)
	}
	return OneLine(err.Error()), ExitFailed
}

func remoteExit(err *connect.Error) int {
	if err.Code() == connect.CodeInvalidArgument {
		return ExitUsage
	}
	return ExitFailed
}

func remoteLine(err *connect.Error) string {
	switch err.Code() {
	case connect.CodeInvalidArgument, connect.CodeNotFound, connect.CodeFailedPrecondition, connect.CodeAlreadyExists, connect.CodePermissionDenied:
		return withFlags(err)
	case connect.CodeUnauthenticated:
		return "the token is unknown, expired or revoked; create one with karasu token create and pass it with --token-file"
	case connect.CodeUnimplemented:
		return "the daemon does not support this request; check its version with karasu status"
	case connect.CodeDeadlineExceeded:
		return "the request to the daemon timed out"
	case connect.CodeCanceled:
		return "interrupted"
	}
	return "the daemon failed: " + err.Message()
}

// withFlags returns the message of an API error with its remedy worded in terms of flags.
func withFlags(err *connect.Error) string {
	detail := client.Detail(err)
	problem := strings.TrimSuffix(err.Message(), "; "+detail.GetRemedy())
	switch detail.GetReason() {
	case "unknown_price":
		return problem + "; use --objective core-hours without a budget, or give prices in a catalog file ([catalog] in config.toml)"
	case "unknown_power":
		return problem + "; search with --objective cost or runtime, or give idle and full watts in a catalog file ([catalog] in config.toml)"
	case "unknown_grid_intensity":
		return problem + "; name one with --region, or search with --objective energy"
	}
	return err.Message()
}

// OneLine joins the lines of a message: one error, one line.
func OneLine(s string) string {
	lines := strings.FieldsFunc(s, func(r rune) bool { return r == '\n' || r == '\r' })
	return report.Clean(strings.Join(lines, "; "))
}

// Complain writes one line to standard error. What cannot be written there cannot
// be told to anybody.
func Complain(stderr io.Writer, format string, args ...any) {
	_, _ = fmt.Fprintf(ScreenOf(stderr), "karasu: "+format+"\n", args...)
}

// Note tells the user something beside the answer, on standard error.
func (a *App) Note(format string, args ...any) { Complain(a.Stderr, format, args...) }

// AsUsageError turns a validation error of a training job into a usage error; nil stays nil.
func AsUsageError(err error) error {
	if err == nil {
		return nil
	}
	return Usagef("%w", service.Plain(err))
}
