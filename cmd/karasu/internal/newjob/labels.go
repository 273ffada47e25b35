// Package newjob completes the description of a job that has no runs, from the user's command, the
// catalog and the topics that the daemon knows. It states every assumption on standard error.
package newjob

import (
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/wrapper"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

const spark, mpi = "spark", "mpi"

// missingFlagsError has a clause for each flag that a new job needs.
type missingFlagsError []string

func (e missingFlagsError) Error() string { return strings.Join(e, "; ") }

func errSeveralInfrastructures(names []string) error {
	return missingFlagsError{"--infrastructure is missing, and several are known: " + strings.Join(names, ", ")}
}

func noteAssumed(a *cmdutil.App, flags []string) {
	for _, flag := range flags {
		a.Note("assuming %s", flag)
	}
}

// inferLabels fills in the framework and the infrastructure of a new job, or names all labels that it cannot infer.
// It returns the flags that it has assumed. launcher is nil if there is no command.
func inferLabels(a *cmdutil.App, w *karasuv1.Workload, launcher *wrapper.Launcher) (assumed []string, err error) {
	if launcher != nil && launcher.Spark && w.GetFramework() == "" {
		w.Framework = spark
	}
	var missing missingFlagsError
	if w.GetAlgorithm() == "" {
		missing = append(missing, "the job is new, so name its program with --algorithm, such as kmeans or sql")
	}
	var topics []knownTopic
	if w.GetFramework() == "" || w.GetInfrastructure() == "" {
		if topics, err = knownTopics(a); err != nil {
			return nil, err
		}
	}
	// Labels that a command infers are published without consent, so those that Karasu has assumed must not complete them.
	if launcher != nil {
		topics = slices.DeleteFunc(topics, func(t knownTopic) bool { return t.Infrastructure == catalog.Hosts })
	}
	for _, label := range []struct {
		flag  string
		value *string
		infer func() (string, error)
	}{
		{"--framework", &w.Framework, func() (string, error) { return framework(topics, w.GetAlgorithm(), launcher) }},
		{"--infrastructure", &w.Infrastructure, func() (string, error) { return infrastructure(a, topics, w, launcher) }},
	} {
		if *label.value != "" {
			continue
		}
		*label.value, err = label.infer()
		clauses, isMissing := errors.AsType[missingFlagsError](err)
		if err != nil && !isMissing {
			return nil, err
		}
		missing = append(missing, clauses...)
		if *label.value != model.Unlabelled {
			assumed = append(assumed, label.flag+" "+report.Clean(*label.value))
		}
	}
	if len(missing) > 0 {
		return nil, &cmdutil.UsageError{Err: missing}
	}
	return assumed, nil
}

// knownTopic is a topic with the most common label of its program.
type knownTopic struct {
	model.Topic
	program model.Topic
}

func (t knownTopic) hasAlgorithm(name string) bool {
	return strings.EqualFold(t.Algorithm, name) || strings.EqualFold(t.program.Algorithm, name)
}

func (t knownTopic) hasFramework(name string) bool {
	return strings.EqualFold(t.Framework, name) || strings.EqualFold(t.program.Framework, name)
}

func knownTopics(a *cmdutil.App) ([]knownTopic, error) {
	res, err := cmdutil.Call(a, cmdutil.Daemon.ListTopics, &karasuv1.ListTopicsRequest{})
	if err != nil {
		return nil, err
	}
	var topics []knownTopic
	for _, m := range res.GetTopics() {
		t, err := model.ParseTopic(m.GetName())
		if err != nil {
			continue
		}
		known := knownTopic{t, t}
		known.program.Framework, known.program.Algorithm, _ = strings.Cut(m.GetProgram(), "/")
		topics = append(topics, known)
	}
	return topics, nil
}

// topicsOfOwnRuns returns those of the latest runs, which may not be published.
func topicsOfOwnRuns(a *cmdutil.App) (topics []knownTopic, err error) {
	const latestRuns = 500
	res, err := cmdutil.Call(a, cmdutil.Daemon.ListRuns, &karasuv1.ListRunsRequest{Limit: latestRuns})
	for _, r := range res.GetRuns() {
		if namesNoMachines(r) {
			continue
		}
		w := r.GetWorkload()
		t := model.Topic{Infrastructure: w.GetInfrastructure(), Framework: w.GetFramework(), Algorithm: w.GetAlgorithm()}
		topics = append(topics, knownTopic{t, t})
	}
	return topics, err
}

// framework returns the only one under which the algorithm is known. If there is none, it is the one that the
// name implies, else MPI for a Slurm job, and Spark for a job without a command. A job without an
// algorithm needs none.
func framework(topics []knownTopic, algorithm string, launcher *wrapper.Launcher) (string, error) {
	found := map[string]bool{}
	for _, t := range topics {
		if t.hasAlgorithm(algorithm) {
			found[t.program.Framework] = true
		}
	}
	implied := model.FrameworkOf(strings.ToLower(algorithm))
	switch names := slices.Sorted(maps.Keys(found)); {
	case len(names) == 1:
		return names[0], nil
	case len(names) > 1:
		return "", missingFlagsError{"--framework is missing, and several are known: " + strings.Join(names, ", ")}
	case implied.Known():
		return implied.Name, nil
	case launcher == nil:
		return spark, nil
	case launcher.Slurm:
		return mpi, nil
	case algorithm == model.Unlabelled:
		return model.Unlabelled, nil
	}
	return "", missingFlagsError{"name the job's framework with --framework, such as spark or mpi"}
}

// infrastructure returns the only one on which the job can be sized and its program is known, or else
// the user's only cluster, or that of the user's runs. For spark-submit, it may also be the label that an import would assign to its log.
func infrastructure(a *cmdutil.App, topics []knownTopic, w *karasuv1.Workload, launcher *wrapper.Launcher) (string, error) {
	isSpark := launcher != nil && launcher.Spark
	if isSpark && launcher.Manager == "kubernetes" {
		return launcher.Manager, nil
	}
	if launcher != nil && launcher.Site().Infrastructure != "" {
		return launcher.Site().Infrastructure, nil
	}
	var clusters []string
	if machines := localCatalog(a); machines != nil {
		clusters = machines.OwnClusters()
		isForeign := func(t knownTopic) bool { // another organisation's cluster
			return len(machines.MachineTypes(t.Infrastructure)) == 0 && !machines.SizedInExecutors(t.Infrastructure, t.Framework)
		}
		topics = slices.DeleteFunc(slices.Clone(topics), isForeign)
	}
	names := infrastructuresOf(topics, w)
	if len(names) == 0 {
		names = clusters
	}
	if len(names) == 0 && !isSpark {
		own, err := topicsOfOwnRuns(a)
		if err != nil {
			return "", err
		}
		names = infrastructuresOf(own, w)
	}
	switch {
	case len(names) == 1:
		return names[0], nil
	case len(names) > 1:
		return "", errSeveralInfrastructures(names)
	case isSpark:
		return "on-premises", nil
	}
	return "", missingFlagsError{"--infrastructure is missing and cannot be inferred; give one such as aws-ec2 or kubernetes, or a name for your own cluster"}
}

// infrastructuresOf returns those of the topics with a workload's algorithm, or else with its framework.
func infrastructuresOf(topics []knownTopic, w *karasuv1.Workload) []string {
	same, alike := map[string]bool{}, map[string]bool{}
	for _, t := range topics {
		if !t.hasFramework(w.GetFramework()) {
			continue
		}
		alike[t.Infrastructure] = true
		if t.hasAlgorithm(w.GetAlgorithm()) {
			same[t.Infrastructure] = true
		}
	}
	if len(same) == 0 {
		same = alike
	}
	return slices.Sorted(maps.Keys(same))
}

// localCatalog returns the daemon's catalog, or nil if it cannot be read. Of a remote daemon's clients, only a site's users have it.
func localCatalog(a *cmdutil.App) *catalog.Catalog {
	if a.API != "" && !a.IsSiteUser() {
		return nil
	}
	machines, err := a.Catalog("")
	if err != nil { // the daemon keeps its previous catalog
		return nil
	}
	return machines
}
