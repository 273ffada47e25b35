package kubetest

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
)

const auditLog = "audit.log"

// auditPolicy has the API server write down what service accounts asked.
const auditPolicy = `
apiVersion: audit.k8s.io/v1
kind: Policy
omitStages: [RequestReceived, ResponseStarted]
rules:
  - {level: Metadata, userGroups: ["system:serviceaccounts"]}
  - {level: None}
`

// Used is what service accounts were allowed and asked to do so far, as "verb group/resource"
// with "/part" for parts of objects; the group of pods is empty.
func (c *Cluster) Used() map[string]bool {
	c.t.Helper()
	raw, err := os.ReadFile(filepath.Join(c.dir, auditLog))
	if err != nil {
		c.t.Fatal(err)
	}
	out := map[string]bool{}
	for line := range strings.Lines(string(raw)) {
		var e struct {
			Verb      string `json:"verb"`
			ObjectRef struct {
				APIGroup    string `json:"apiGroup"`
				Resource    string `json:"resource"`
				Subresource string `json:"subresource"`
			} `json:"objectRef"`
			Annotations map[string]string `json:"annotations"`
		}
		if err := json.Unmarshal([]byte(line), &e); err != nil {
			c.t.Fatalf("%s: %v", auditLog, err)
		}
		if e.Annotations["authorization.k8s.io/decision"] == "allow" {
			out[Right(e.Verb, e.ObjectRef.APIGroup, strings.TrimSuffix(e.ObjectRef.Resource+"/"+e.ObjectRef.Subresource, "/"))] = true
		}
	}
	return out
}

// Right is one verb on one resource, or a part of it, as [Cluster.Used] has it.
func Right(verb, group, resource string) string { return verb + " " + group + "/" + resource }
