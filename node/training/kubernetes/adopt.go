package kubernetes

import (
	"context"
	"strings"
)

// adopt takes over the jobs of this cluster that the decider keeps, once: those whose objects
// are gone end at the next look at their kind.
func (c *Controller) adopt(ctx context.Context) {
	if c.adopted || c.Cluster == "" {
		return
	}
	ids, err := c.Decider.Jobs(ctx)
	c.say("jobs", err)
	if err != nil {
		return
	}
	c.adopted = true
	for _, id := range ids {
		if k, namespace := parseJobID(c.Cluster, id); k != nil && (c.Namespace == "" || c.Namespace == namespace) {
			c.jobs[id] = k
		}
	}
}

// parseJobID is the reverse of jobID, with a cluster: the kind is nil where a job is none of
// that cluster.
func parseJobID(cluster, id string) (k *kind, namespace string) {
	rest, ok := strings.CutPrefix(id, cluster+"/")
	parts := strings.Split(rest, "/")
	if !ok || len(parts) != 3 {
		return nil, ""
	}
	for _, k := range kinds {
		if strings.ToLower(k.name) == parts[1] {
			return k, parts[0]
		}
	}
	return nil, ""
}
