package kubetest

import (
	"context"
	"encoding/json"
	"os"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/yaml"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/rest"
)

// Parse reads one object in YAML.
func (c *Cluster) Parse(text string) *unstructured.Unstructured {
	c.t.Helper()
	raw, err := yaml.ToJSON([]byte("---\n" + text)) // braces alone would be JSON
	if err != nil {
		c.t.Fatal(err)
	}
	o := &unstructured.Unstructured{}
	if err := o.UnmarshalJSON(raw); err != nil {
		c.t.Fatal(err)
	}
	return o
}

// Resource is where objects of a kind are kept: all kinds that tests use are named by adding
// an s.
func Resource(apiVersion, kind string) schema.GroupVersionResource {
	v, _ := schema.ParseGroupVersion(apiVersion)
	return v.WithResource(strings.ToLower(kind) + "s")
}

// unspaced are the kinds that are of no namespace.
var unspaced = map[string]bool{"Namespace": true, "ClusterRole": true, "ClusterRoleBinding": true, "CustomResourceDefinition": true}

// client is for objects like one, in its own namespace or the test's.
func (c *Cluster) client(o *unstructured.Unstructured) dynamic.ResourceInterface {
	r := c.Admin.Resource(Resource(o.GetAPIVersion(), o.GetKind()))
	if unspaced[o.GetKind()] {
		return r
	}
	if o.GetNamespace() == "" {
		o.SetNamespace(c.Namespace)
	}
	return r.Namespace(o.GetNamespace())
}

// Create creates an object as the administrator; fields that its kind does not have are
// errors. The kind of one's own that was just defined may take a moment.
func (c *Cluster) Create(text string) *unstructured.Unstructured {
	c.t.Helper()
	var out *unstructured.Unstructured
	var err error
	for range 200 {
		o := c.Parse(text)
		out, err = c.client(o).Create(context.Background(), o, metav1.CreateOptions{FieldValidation: "Strict"})
		if err == nil || !strings.Contains(err.Error(), "could not find the requested resource") {
			break
		}
		time.Sleep(50 * time.Millisecond)
	}
	if err != nil {
		c.t.Fatal(err)
	}
	return out
}

// Apply creates all objects of a manifest.
func (c *Cluster) Apply(file string) {
	c.t.Helper()
	raw, err := os.ReadFile(file)
	if err != nil {
		c.t.Fatal(err)
	}
	for text := range strings.SplitSeq(string(raw), "\n---\n") {
		c.Create(text)
	}
}

// Get returns an object of the test's namespace; nil while there is no answer.
func (c *Cluster) Get(r schema.GroupVersionResource, name string) *unstructured.Unstructured {
	o, err := c.Admin.Resource(r).Namespace(c.Namespace).Get(context.Background(), name, metav1.GetOptions{})
	if err != nil {
		return nil
	}
	return o
}

// Patch merges fields in YAML into an object of the test's namespace, as the administrator.
func (c *Cluster) Patch(r schema.GroupVersionResource, name, text string, parts ...string) {
	c.t.Helper()
	raw, err := yaml.ToJSON([]byte(text))
	if err == nil {
		_, err = c.Admin.Resource(r).Namespace(c.Namespace).
			Patch(context.Background(), name, types.MergePatchType, raw, metav1.PatchOptions{FieldManager: "admin"}, parts...)
	}
	if err != nil {
		c.t.Fatal(err)
	}
}

// Status sets fields of the status of an object of the test's namespace.
func (c *Cluster) Status(r schema.GroupVersionResource, name, text string) {
	c.t.Helper()
	c.Patch(r, name, text, "status")
}

// Delete deletes an object of the test's namespace at once.
func (c *Cluster) Delete(r schema.GroupVersionResource, name string) {
	c.t.Helper()
	err := c.Admin.Resource(r).Namespace(c.Namespace).Delete(context.Background(), name, metav1.DeleteOptions{GracePeriodSeconds: new(int64)})
	if err != nil {
		c.t.Fatal(err)
	}
}

// Until waits for something that must come.
func (c *Cluster) Until(what string, ok func() bool) {
	c.t.Helper()
	until(c.t, what, ok)
}

// Token asks the API server for a token of a service account, as the cluster gives one to
// pods.
func (c *Cluster) Token(namespace, account string) string {
	c.t.Helper()
	request := c.Parse(`{apiVersion: authentication.k8s.io/v1, kind: TokenRequest, metadata: {name: ` + account + `}, spec: {expirationSeconds: 3600}}`)
	answer, err := c.Admin.Resource(Resource("v1", "ServiceAccount")).Namespace(namespace).
		Create(context.Background(), request, metav1.CreateOptions{}, "token")
	if err != nil {
		c.t.Fatal(err)
	}
	token, _, err := unstructured.NestedString(answer.Object, "status", "token")
	if err != nil || token == "" {
		c.t.Fatalf("no token in %v: %v", answer.Object, err)
	}
	return token
}

// Account is a configuration with a token of a service account.
func (c *Cluster) Account(namespace, account string) *rest.Config {
	c.t.Helper()
	return c.config(c.Token(namespace, account))
}

// As is a configuration of the administrator, or of a user whom the administrator acts as.
func (c *Cluster) As(user string) *rest.Config {
	config := c.config(adminToken)
	config.Impersonate.UserName = user
	return config
}

// Kubeconfig writes a file that gives a token's owner the cluster, and returns its path.
func (c *Cluster) Kubeconfig(token string) string {
	c.t.Helper()
	raw, err := json.Marshal(map[string]any{
		"apiVersion": "v1", "kind": "Config", "current-context": "test",
		"clusters": []any{map[string]any{"name": "test", "cluster": map[string]any{"server": c.Host(), "insecure-skip-tls-verify": true}}},
		"users":    []any{map[string]any{"name": "test", "user": map[string]any{"token": token}}},
		"contexts": []any{map[string]any{"name": "test", "context": map[string]any{"cluster": "test", "user": "test"}}},
	})
	if err != nil {
		c.t.Fatal(err)
	}
	c.write("kubeconfig", raw)
	return c.dir + "/kubeconfig"
}
