package kubernetes

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/node/training/kubernetes/kubetest"
)

const statusBySDK = `import sys
from kubeflow.trainer import KubernetesBackendConfig, TrainerClient
client = TrainerClient(KubernetesBackendConfig(config_file=sys.argv[1], namespace=sys.argv[2]))
print(client.get_job("train").status)`

// checkRunningInSDK starts the two pods of the TrainJob train, and asks Kubeflow's own SDK for its status.
// make kubernetes installs that SDK, and names its Python in KARASU_KUBEFLOW.
func checkRunningInSDK(t *testing.T, c *kubetest.Cluster, train *kind) {
	t.Helper()
	python := os.Getenv("KARASU_KUBEFLOW")
	if python == "" {
		return
	}
	const pod = `spec: {containers: [{name: node, image: trainer}]}`
	c.Define("trainer.kubeflow.org/v1alpha1", "TrainingRuntime")
	c.Create(`{apiVersion: trainer.kubeflow.org/v1alpha1, kind: TrainingRuntime, metadata: {name: torch, labels: {trainer.kubeflow.org/framework: torch}},
spec: {mlPolicy: {numNodes: 1, torch: {}}, template: {spec: {replicatedJobs: [{name: node,
  template: {metadata: {labels: {trainer.kubeflow.org/trainjob-ancestor-step: trainer}}, spec: {template: {` + pod + `}}}}]}}}}`)
	for i := range 2 {
		name := fmt.Sprint("train-node-", i)
		c.Create(fmt.Sprintf(`{apiVersion: v1, kind: Pod, metadata: {name: %s, labels: {jobset.sigs.k8s.io/jobset-name: train,
  jobset.sigs.k8s.io/replicatedjob-name: node, batch.kubernetes.io/job-completion-index: "%d"}}, %s}`, name, i, pod))
		c.Status(podResource, name, `status: {phase: Running}`)
	}
	wantStatus := func(want string) {
		t.Helper()
		sdk := exec.CommandContext(t.Context(), python, "-c", statusBySDK, c.Kubeconfig(c.As("").BearerToken), c.Namespace)
		var errorOutput strings.Builder
		sdk.Env, sdk.Stderr = []string{"HOME=" + t.TempDir()}, &errorOutput
		if out, err := sdk.Output(); err != nil || strings.TrimSpace(string(out)) != want {
			t.Errorf("Kubeflow's SDK reports %q, want %s: %v\n%s", out, want, err, &errorOutput)
		}
	}
	wantStatus("Running")
	// This is why the advice must not be a condition.
	c.Status(train.resource, "train", `status: {conditions: [{type: Advice, status: "True", reason: Any, message: "", lastTransitionTime: "2026-03-01T12:00:00Z"}]}`)
	wantStatus("Created")
}
