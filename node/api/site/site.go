// Package site lets one daemon serve many users. It translates between the names that a user types and
// those under which package users stores them, so that the services behind it need not know of users.
package site

import (
	"cmp"
	"context"
	"math"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/base/users"
	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
)

// Service implements SiteService, and confines users' requests. It is safe for concurrent use.
type Service struct {
	Home    config.Home
	Catalog *catalog.Catalog
	DB      *private.DB
	// JobOf returns the job of a log by the site's naming rules, or "".
	JobOf func(model.Execution) string
}

// call is one request of a user, and its response.
type call struct {
	Service
	user users.User
	// typedIDs is nil until a request needs it; see [call.loadTypedIDs].
	typedIDs map[string]string
	// askedIDs are the request's run IDs, by the stored ones.
	askedIDs map[string]string
}

// Confine is an api.Confinement.
func (s Service) Confine(ctx context.Context, request proto.Message) (func(proto.Message) error, error) {
	c := &call{Service: s, user: users.From(ctx), askedIDs: map[string]string{}}
	if err := c.confineRequest(ctx, request); err != nil {
		return nil, err
	}
	return func(response proto.Message) error { return c.confineResponse(ctx, request, response) }, nil
}

// ListClusters implements SiteService.
func (s Service) ListClusters(context.Context, *connect.Request[karasuv1.ListClustersRequest]) (*connect.Response[karasuv1.ListClustersResponse], error) {
	stored, err := s.Home.Clusters()
	if err != nil {
		return nil, err
	}
	slurmNames := map[string]string{}
	for _, c := range stored {
		slurmNames[c.Infrastructure] = c.Name
	}
	out := new(karasuv1.ListClustersResponse)
	for _, label := range s.Catalog.OwnClusters() {
		cluster := &karasuv1.SiteCluster{Infrastructure: label, Name: slurmNames[label]}
		for _, m := range s.Catalog.MachineTypes(label) {
			cluster.MachineTypes = append(cluster.MachineTypes, &karasuv1.SiteMachineType{
				Name: m.Name, Vcpus: uint32(math.Ceil(m.VCPUs)), MemoryGib: m.MemoryGiB, Gpus: uint32(m.GPUs),
				MinNodes: uint32(m.MinNodes), MaxNodes: uint32(m.MaxNodes), GpuType: cmp.Or(m.GPUType, m.GPUModel), Parent: m.Parent,
			})
		}
		out.Clusters = append(out.Clusters, cluster)
	}
	return connect.NewResponse(out), nil
}
