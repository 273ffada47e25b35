package exchange

import (
	"fmt"
	"slices"

	"github.com/karasu-project/karasu/store/commons"
)

// packIDs concatenates ids.
func packIDs(ids []commons.ID) []byte {
	out := make([]byte, 0, len(ids)*len(commons.ID{}))
	for i := range ids {
		out = append(out, ids[i][:]...)
	}
	return out
}

// unpackIDs reverses packIDs. The error wraps [ErrProtocol].
func unpackIDs(b []byte) ([]commons.ID, error) {
	const size = len(commons.ID{})
	if len(b)%size != 0 {
		return nil, fmt.Errorf("%w: %d bytes of record ids", ErrProtocol, len(b))
	}
	out := make([]commons.ID, 0, len(b)/size)
	for part := range slices.Chunk(b, size) {
		out = append(out, commons.ID(part))
	}
	return out, nil
}
