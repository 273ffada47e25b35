package elastic

import (
	"log/slog"
	"strings"
	"time"

	"connectrpc.com/connect"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/klog/v2"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/node/client"
	"github.com/karasu-project/karasu/node/training/kubernetes"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

type elasticControllerCmd struct {
	Kubeconfig string        `help:"Path of the kubeconfig file. Default: $KUBECONFIG, ~/.kube/config, or the pod's own account." placeholder:"FILE"`
	Namespace  string        `help:"Namespace of the jobs. Default: all." placeholder:"NAME"`
	Cluster    string        `help:"Cluster name, required if the daemon serves several. Also finishes jobs deleted while the controller was down." placeholder:"NAME"`
	Mode       string        `help:"advise writes recommendations to the objects; apply also applies them." words:"advise,apply" default:"advise" placeholder:"NAME"`
	Interval   time.Duration `help:"Interval for polling the daemon. Cluster changes are handled immediately." default:"30s" placeholder:"TIME"`
}

// Help implements kong's interface for examples.
func (elasticControllerCmd) Help() string {
	return `Watch ElasticJobs, PyTorchJobs, TFJobs, TrainJobs, Deployments and StatefulSets annotated with
karasu.dev/elastic, until interrupted. docs/guides/kubernetes.md lists which versions can be scaled.
It needs the roles in scripts/kubernetes/rbac.yaml and, for --mode apply, rbac-apply.yaml.

Examples:

  karasu elastic controller --kubeconfig ~/.kube/config --namespace training
  karasu elastic controller --namespace training --mode apply`
}

// Run follows the cluster until Ctrl-C.
func (c elasticControllerCmd) Run(a *cmdutil.App) error {
	if c.Mode != "advise" && c.Mode != "apply" {
		return cmdutil.Usagef("--mode must be advise or apply: %q", c.Mode)
	}
	if c.Interval < 10*time.Millisecond || c.Interval > time.Hour {
		return cmdutil.Usagef("--interval must be between 10ms and 1h: %s", c.Interval)
	}
	if strings.ContainsRune(c.Cluster, '/') {
		return cmdutil.Usagef("--cluster must not contain a slash: %q", c.Cluster)
	}
	rules := clientcmd.NewDefaultClientConfigLoadingRules()
	rules.ExplicitPath = c.Kubeconfig
	config, err := clientcmd.NewNonInteractiveDeferredLoadingClientConfig(rules, nil).ClientConfig()
	if err != nil {
		return cmdutil.Usagef("kubeconfig: %w", err)
	}
	// What matters of what these libraries would print comes back as an error.
	klog.SetSlogLogger(slog.New(slog.DiscardHandler))
	config.WarningHandler = rest.NoWarnings{}
	daemon, err := a.Client()
	if err != nil {
		return err
	}
	if _, err := daemon.ListElasticJobs(a.Ctx, connect.NewRequest(&karasuv1.ListElasticJobsRequest{})); err != nil {
		return err
	}
	k, err := kubernetes.New(kubernetes.Options{
		Config: config, Decider: client.Decider{Daemon: daemon}, Namespace: c.Namespace, Cluster: c.Cluster, Apply: c.Mode == "apply", Interval: c.Interval,
		Logger: slog.New(slog.NewTextHandler(a.Stderr, nil)),
	})
	if err != nil {
		return err
	}
	k.Run(a.Ctx)
	return nil
}
