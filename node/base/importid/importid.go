// Package importid passes the identity of an import of logs from its request to the importer. It travels in the
// context, because the released methods between the two cannot gain a parameter.
package importid

import "context"

// MaxLength bounds an identity, in bytes.
const MaxLength = 64

type key struct{}

// With returns the context of a request that belongs to an import.
func With(ctx context.Context, id string) context.Context { return context.WithValue(ctx, key{}, id) }

// From returns the identity of a request's import, or "".
func From(ctx context.Context) string {
	id, _ := ctx.Value(key{}).(string)
	return id
}
