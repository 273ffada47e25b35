package cmdutil

import (
	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/node/client"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
)

// IsSiteUser reports whether the command uses a site's daemon with a user's token.
func (a *App) IsSiteUser() bool {
	if a.API == "" {
		return false
	}
	token, _ := a.token() // the first request reports a missing token
	return client.IsUserToken(token)
}

// SiteClusters returns the infrastructures that the site's operator has described.
func (a *App) SiteClusters() (clusters []catalog.Cluster, _ error) {
	site, err := Service(a, karasuv1connect.NewSiteServiceClient)
	if err != nil {
		return nil, err
	}
	res, err := site.ListClusters(a.Ctx, connect.NewRequest(&karasuv1.ListClustersRequest{}))
	if err != nil {
		return nil, err
	}
	for _, c := range res.Msg.GetClusters() {
		cluster := catalog.Cluster{Name: c.GetName(), Infrastructure: c.GetInfrastructure()}
		for _, m := range c.GetMachineTypes() {
			cluster.Partitions = append(cluster.Partitions, catalog.Partition{
				Name: m.GetName(), VCPUs: int(m.GetVcpus()), MemoryGiB: m.GetMemoryGib(), GPUs: int(m.GetGpus()),
				MinNodes: int(m.GetMinNodes()), MaxNodes: int(m.GetMaxNodes()), GPUType: m.GetGpuType(), Parent: m.GetParent(),
			})
		}
		clusters = append(clusters, cluster)
	}
	return clusters, nil
}

// siteCatalog is [App.Catalog] for a site's user.
func (a *App) siteCatalog(file string) (*catalog.Catalog, error) {
	clusters, err := a.SiteClusters()
	if err != nil {
		return nil, err
	}
	machines := catalog.Builtin()
	for _, c := range clusters {
		if machines, err = machines.WithCluster("the site's daemon", c); err != nil {
			return nil, err
		}
	}
	if file == "" {
		return machines, nil
	}
	return catalog.Load(machines, file)
}
