package api

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// pageWorkloads cuts a page from a sorted list. The token is the sort key of the last
// workload, so it stays valid when workloads are added or deleted.
func pageWorkloads(all []*karasuv1.WorkloadRuns, req *karasuv1.ListWorkloadsRequest) (*karasuv1.ListWorkloadsResponse, error) {
	after, err := hex.DecodeString(req.GetPageToken())
	if err != nil {
		return nil, &model.FieldError{Field: "page token", Problem: fmt.Sprintf("must come from the previous page: %q", model.Clip(req.GetPageToken()))}
	}
	key := func(w *karasuv1.WorkloadRuns) []byte {
		return []byte(strings.Join(append(strings.Split(w.GetTopic(), "/"), w.GetJob(), w.GetDataset()), "\x00"))
	}
	first, found := slices.BinarySearchFunc(all, after, func(w *karasuv1.WorkloadRuns, k []byte) int { return bytes.Compare(key(w), k) })
	if found {
		first++
	}
	out := &karasuv1.ListWorkloadsResponse{Workloads: all[first:]}
	if n := int(req.GetPageSize()); n > 0 && n < len(out.Workloads) {
		out.Workloads, out.NextPageToken = out.Workloads[:n], hex.EncodeToString(key(out.Workloads[n-1]))
	}
	return out, nil
}
