// Package users defines whose a job is on a site's daemon. A user's jobs are stored under a prefix,
// which the user neither types nor sees: the job md of ada is user:ada/md.
package users

import (
	"cmp"
	"context"
	"strings"

	"github.com/karasu-project/karasu/model/job"
)

const mark = "user:"

// TokenPrefix starts the secret of a user's token.
const TokenPrefix = "karasu_user_" //nolint:gosec // it is no secret

// User is the name of a token with the user scope. It has no slash.
type User string

// Operator stands for every other caller. It has no prefix, and owns all jobs.
const Operator User = ""

type key struct{}

// With returns the context of a user's request.
func With(ctx context.Context, u User) context.Context { return context.WithValue(ctx, key{}, u) }

// From returns who makes a request.
func From(ctx context.Context) User {
	u, _ := ctx.Value(key{}).(User)
	return u
}

// Of returns the user of a stored job.
func Of(storedJob string) User {
	rest, isMarked := strings.CutPrefix(storedJob, mark)
	name, _, hasJob := strings.Cut(rest, "/")
	if !isMarked || !hasJob {
		return Operator
	}
	return User(name)
}

// Asking returns the user for whom an answer about a job is computed. A question may name no job, and
// background work has no caller.
func Asking(ctx context.Context, storedJob string) User { return cmp.Or(From(ctx), Of(storedJob)) }

// Prefix starts the stored names of the user's jobs.
func (u User) Prefix() string {
	if u == Operator {
		return ""
	}
	return mark + string(u) + "/"
}

// Owns reports whether the user may read and change a stored job.
func (u User) Owns(storedJob string) bool { return strings.HasPrefix(storedJob, u.Prefix()) }

// Stored returns the stored form of a name that the user typed.
func (u User) Stored(name string) string { return u.Prefix() + name }

// Typed reverses [User.Stored].
func (u User) Typed(stored string) string { return strings.TrimPrefix(stored, u.Prefix()) }

// Reword returns a text with the user's jobs named as the user types them.
func (u User) Reword(text string) string { return strings.ReplaceAll(text, u.Prefix(), "") }

// SimilarJobs is [job.Similar] among the stored jobs of the same user.
func SimilarJobs(storedJob string, known []string) []string {
	u := Of(storedJob)
	var own []string
	for _, name := range known {
		if u.Owns(name) {
			own = append(own, u.Typed(name))
		}
	}
	similar := job.Similar(u.Typed(storedJob), own)
	for i, name := range similar {
		similar[i] = u.Stored(name)
	}
	return similar
}
