package kubernetes

import (
	"context"
	"fmt"
	"strings"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/dynamic"

	"github.com/karasu-project/karasu/node/training/kubernetes/kubetest"
)

// testRoles proves the manifests: with a token of the account that they bind, as a pod has it,
// the controller does all that it does, and what it does not is refused.
func testRoles(t *testing.T, c *kubetest.Cluster) {
	// Who may nothing is told which verb on which resource.
	log, stop := follow(t, c, c.As("nobody"), newDecider(), false)
	c.Until("denied", func() bool {
		return log.has("permission denied to list deployments.apps") && log.has("permission denied to list pods")
	})
	stop()

	config := c.Account("karasu", "karasu-elastic")
	c.Create(named(deployment, "plain"))
	d := newDecider()
	log, stop = follow(t, c, config, d, false)
	c.Until("the missing sort is said", func() bool { return log.has("has no elasticjobs.elastic.iml.github.io") })
	c.Until("a deployment is known without it", func() bool { return d.knows("plain") })
	for _, k := range kinds[2:] {
		c.Define(k.resource.GroupVersion().String(), k.name)
	}
	c.Create(named(elasticJob, "dl"))
	c.Until("it is known once its sort is there", func() bool { return d.knows("dl") })
	d.change("plain", 4, 0)
	d.change("dl", 3, 0)
	c.Until("advice is written", func() bool {
		a, b := adviceTo(kinds[0], c.Get(deployments, "plain")), adviceTo(kinds[2], c.Get(elasticJobs, "dl"))
		return a.Plan.Workers.Replicas == 4 && a.Reason == "the test says so" && a.Outcome == Advised && b.Plan.Workers.Replicas == 3
	})
	unscaled := func(who string) {
		if n, m := replicas(kinds[0], c.Get(deployments, "plain")), replicas(kinds[2], c.Get(elasticJobs, "dl")); n != 2 || m != 2 {
			t.Errorf("%s scaled: %d and %d workers, want 2 and 2", who, n, m)
		}
	}
	unscaled("advice")
	if log.has("permission denied") {
		t.Errorf("the role of an adviser lacks something:\n%s", log.b.String())
	}
	stop()

	// The role of an adviser does not let it scale, whatever it wants: it cannot even know
	// whether something else does.
	log, stop = follow(t, c, config, d, true)
	c.Until("scaling is denied", func() bool { return log.has("permission denied to list horizontalpodautoscalers.autoscaling") })
	c.Until("it is held", func() bool {
		return adviceTo(kinds[0], c.Get(deployments, "plain")).Outcome == Held && adviceTo(kinds[2], c.Get(elasticJobs, "dl")).Outcome == Held
	})
	unscaled("an adviser")
	stop()
	refused(t, c, "an adviser", append(never(), forbidden{"patch", elasticJobs, "dl", ""}, forbidden{"get", deployments, "plain", "scale"},
		forbidden{"create", podResource, "any", "eviction"}))

	c.Apply("../../../scripts/kubernetes/rbac-apply.yaml")
	refused(t, c, "who applies", never())
	log, _ = follow(t, c, config, d, true)
	c.Until("what was held is carried out", func() bool {
		return replicas(kinds[0], c.Get(deployments, "plain")) == 4 && adviceTo(kinds[2], c.Get(elasticJobs, "dl")).Standing == noScalePlans
	})
	if log.has("permission denied") {
		t.Errorf("the role of who applies lacks something:\n%s", log.b.String())
	}
}

// forbidden is a request that must be refused.
type forbidden struct {
	verb     string
	resource schema.GroupVersionResource
	name     string
	part     string
}

// never is what neither role may do.
func never() []forbidden {
	secrets, nodes := kubetest.Resource("v1", "Secret"), kubetest.Resource("v1", "Node")
	return []forbidden{
		{"list", secrets, "", ""}, {"get", secrets, "any", ""},
		{"delete", podResource, "any", ""}, {"patch", podResource, "any", ""}, {"patch", podResource, "any", "status"}, {"create", podResource, "any", ""},
		{"list", nodes, "", ""},
		{"delete", deployments, "plain", ""}, {"patch", deployments, "plain", ""}, {"create", deployments, "another", ""},
		{"delete", elasticJobs, "dl", ""}, {"create", elasticJobs, "another", ""},
		{"patch", autoscalerResource, "any", ""}, {"delete", autoscalerResource, "any", ""},
		{"create", kubetest.Resource("rbac.authorization.k8s.io/v1", "RoleBinding"), "any", ""},
		{"create", kubetest.Resource("v1", "ServiceAccount"), "karasu-elastic", "token"},
	}
}

// refused makes requests with the account's token, all of which must be refused.
func refused(t *testing.T, c *kubetest.Cluster, who string, requests []forbidden) {
	t.Helper()
	client, err := dynamic.NewForConfig(c.Account("karasu", "karasu-elastic"))
	if err != nil {
		t.Fatal(err)
	}
	ctx := context.Background()
	for _, f := range requests {
		in := client.Resource(f.resource).Namespace(c.Namespace)
		var parts []string
		if f.part != "" {
			parts = []string{f.part}
		}
		var err error
		switch f.verb {
		case "list":
			_, err = in.List(ctx, metav1.ListOptions{})
		case "get":
			_, err = in.Get(ctx, f.name, metav1.GetOptions{}, parts...)
		case "delete":
			err = in.Delete(ctx, f.name, metav1.DeleteOptions{})
		case "patch":
			_, err = in.Patch(ctx, f.name, types.MergePatchType, []byte(`{"metadata":{"labels":{"a":"b"}}}`), metav1.PatchOptions{}, parts...)
		case "create":
			o := &unstructured.Unstructured{Object: map[string]any{}}
			o.SetName(f.name)
			_, err = in.Create(ctx, o, metav1.CreateOptions{}, parts...)
		}
		if !apierrors.IsForbidden(err) {
			t.Errorf("%s may %s %s %s %s: %v", who, f.verb, f.resource.GroupResource(), f.name, f.part, err)
		}
	}
}

// testManifests: the API server takes what runs the controller in a cluster, every field
// of it, and it runs as the account that the roles are bound to.
func testManifests(t *testing.T, c *kubetest.Cluster) {
	c.Apply("../../../scripts/kubernetes/controller.yaml")
	in := *c
	in.Namespace = "karasu"
	o := in.Get(deployments, "karasu")
	if account, _, _ := unstructured.NestedString(o.Object, "spec", "template", "spec", "serviceAccountName"); account != "karasu-elastic" {
		t.Errorf("runs as %q", account)
	}
	// The home must exist before anything is mounted into it.
	first, _, _ := unstructured.NestedSlice(o.Object, "spec", "template", "spec", "initContainers")
	if text := fmt.Sprint(first); !strings.Contains(text, "init --if-missing") || strings.Contains(text, "subPath") {
		t.Errorf("init containers: %s", text)
	}
}

// testMinimal: all that the roles grant was used by what was tested before.
func testMinimal(t *testing.T, c *kubetest.Cluster) {
	used := c.Used()
	for _, name := range []string{"karasu-elastic-advise", "karasu-elastic-apply"} {
		o, err := c.Admin.Resource(kubetest.Resource("rbac.authorization.k8s.io/v1", "ClusterRole")).Get(t.Context(), name, metav1.GetOptions{})
		if err != nil {
			t.Fatal(err)
		}
		rules, _, _ := unstructured.NestedSlice(o.Object, "rules")
		if len(rules) == 0 {
			t.Errorf("%s grants nothing", name)
		}
		for _, r := range rules {
			list := func(field string) []string {
				out, _, _ := unstructured.NestedStringSlice(r.(map[string]any), field)
				return out
			}
			for _, group := range list("apiGroups") {
				for _, resource := range list("resources") {
					for _, verb := range list("verbs") {
						if !used[kubetest.Right(verb, group, resource)] {
							t.Errorf("%s grants %s, which nothing needs", name, kubetest.Right(verb, group, resource))
						}
					}
				}
			}
		}
	}
}
