package api

import (
	"context"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/node/network/interest"
)

// StoredOnlyHeader marks a request that must be answered from the stored records, without a question to any peer.
// The pages send it. It is not a stable interface.
const StoredOnlyHeader = "Karasu-Stored-Only"

// keepStoredOnly applies [StoredOnlyHeader].
func keepStoredOnly(next connect.UnaryFunc) connect.UnaryFunc {
	return func(ctx context.Context, req connect.AnyRequest) (connect.AnyResponse, error) {
		if req.Header().Get(StoredOnlyHeader) != "" {
			ctx = interest.WithoutAsking(ctx)
		}
		return next(ctx, req)
	}
}
