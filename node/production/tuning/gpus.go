package tuning

import (
	"cmp"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Where Slurm has several models of GPU, the nodes with each are a machine type, such as gpu.a100. A run counts for the
// one that it got. A job that names no model states only its partition, so its baseline follows its latest run.

const (
	// maxGPUNodes bounds the list in a request. A large site has about twenty types of GPU.
	maxGPUNodes = 256
	// recentGPURuns is the number of runs that must all have had one model before the job is resized.
	recentGPURuns = 10
)

func onNode(size *karasuv1.Configuration, node string) *karasuv1.Configuration {
	return &karasuv1.Configuration{MachineType: catalog.OnNode(size.GetMachineType(), node), ScaleOut: size.GetScaleOut()}
}

func nodeOf(size *karasuv1.Configuration) string { return catalog.NodeOf(size.GetMachineType()) }

// countsNodes is false for a part of a node, whose options a client knows only for the machine type of its search.
func countsNodes(size *karasuv1.Configuration) bool { return !catalog.IsPart(size.GetMachineType()) }

// withGPUNode returns a request whose sizes name the nodes that the job is expected to get, as its runs name them.
func (l *ledger) withGPUNode(r *karasuv1.BeginRunRequest) *karasuv1.BeginRunRequest {
	stated := r.GetBaseline()
	if stated == nil {
		return r
	}
	node := nodeOf(stated)
	if latest := nodeOf(l.state.GetSettings().GetBaseline()); slices.Contains(r.GetGpuNodes(), latest) && countsNodes(stated) {
		node = latest
	} else if named := l.gpuNode(node); named.Parent != "" {
		node = l.storedAs(stated, node, named.Parent)
	}
	if node == nodeOf(stated) {
		return r
	}
	r = proto.CloneOf(r)
	r.Baseline = onNode(stated, node)
	if possible := r.GetPossibleSizes(); possible.GetMachineType() == stated.GetMachineType() {
		possible.MachineType = r.GetBaseline().GetMachineType()
	}
	return r
}

// reportWithGPUNode is [ledger.withGPUNode] for a report, whose client may have had no answer.
func (l *ledger) reportWithGPUNode(r *karasuv1.FinishRunRequest) *karasuv1.FinishRunRequest {
	run := l.withGPUNode(r.GetRun())
	if run == r.GetRun() {
		return r
	}
	out := proto.CloneOf(r)
	if out.Run = run; r.GetConfiguration().GetMachineType() == r.GetRun().GetBaseline().GetMachineType() {
		out.Configuration = onNode(r.GetConfiguration(), nodeOf(run.GetBaseline()))
	}
	return out
}

// gpuNode is zero if the catalog lacks the name.
func (l *ledger) gpuNode(name string) catalog.MachineType {
	w, _ := l.workload()
	m, _ := l.advisor.Catalog.Lookup(cmp.Or(w.Infrastructure, l.cloudOf(name)), name)
	return m
}

// storedAs returns the name under which the job's runs on some nodes with GPUs are stored. A job may have a history on
// their partition, from before its models were told apart. That history is taken to be of the first model that the
// job has had since, so that it keeps what tuning has learned. Any other model is kept apart.
func (l *ledger) storedAs(size *karasuv1.Configuration, node, partition string) string {
	if l.state.GetFirstGpuNode() == "" {
		l.state.FirstGpuNode, l.state.FirstGpuNodeAlias = node, partition
	}
	hasCompletedOn := func(node string) bool {
		machineType := catalog.OnNode(size.GetMachineType(), node)
		return slices.ContainsFunc(l.runs, func(r model.Run) bool { return r.Configuration.MachineType == machineType && r.Outcome == model.OK })
	}
	if alias := l.state.GetFirstGpuNodeAlias(); node == l.state.GetFirstGpuNode() && hasCompletedOn(alias) && !hasCompletedOn(node) {
		return alias
	}
	return node
}

// recordGPUs gives an entry the machine type of the GPUs that it got. The job's own size follows, if it names no model.
func (l *ledger) recordGPUs(e *karasuv1.TunedRun, r *karasuv1.FinishRunRequest) {
	asked, node := e.GetConfiguration(), r.GetGpuNode()
	if asked == nil || node == "" {
		return
	}
	expected := l.gpuNode(nodeOf(asked))
	if expected.GPUModel == "" {
		node = l.storedAs(asked, node, nodeOf(asked))
	} else if expected.Parent != "" {
		node = l.storedAs(asked, node, expected.Parent)
	}
	got, err := l.spelled(onNode(asked, node))
	if err != nil || proto.Equal(got, asked) { // the catalog of a site's daemon may be older than the cluster
		return
	}
	if e.Configuration = got; e.GetOnBaseline() {
		e.Expected = nil
	}

	given := l.state.GetSettings()
	hasOwnSize := proto.Equal(given.GetBaseline(), l.status.GetBaseline()) && !l.state.GetBaselineFromSearch()
	isOfPresentScript := e.GetGeneration() == l.state.GetGeneration() && nodeOf(given.GetBaseline()) == nodeOf(asked)
	leavesModelToSlurm := slices.Contains(r.GetRun().GetGpuNodes(), nodeOf(got)) && countsNodes(asked)
	if !hasOwnSize || !isOfPresentScript || !leavesModelToSlurm {
		return
	}
	isEarlierRun := func(other *karasuv1.TunedRun) bool { return other != e && other.GetResult() == succeeded }
	if slices.ContainsFunc(l.current(), isEarlierRun) { // what the baseline's runs have shown does not hold for this model
		l.state.Generation++
	}
	given.Baseline = onNode(given.GetBaseline(), nodeOf(got))
	l.correctBaseline(proto.CloneOf(given.GetBaseline()))
	if possible := given.GetPossibleSizes(); possible != nil {
		possible.MachineType = catalog.OnNode(possible.GetMachineType(), nodeOf(got))
	}
	if e.GetOnBaseline() {
		e.Generation = l.state.GetGeneration()
	}
}

// whyGPUsVary returns why no forecast holds for the job's next run, or "". Slurm may give it any of the models that it has had.
func (l *ledger) whyGPUsVary() string {
	if len(l.state.GetSettings().GetGpuNodes()) == 0 {
		return ""
	}
	var nodes []string
	for _, e := range l.status.GetHistory() {
		if e.GetResult() == succeeded && e.GetConfiguration() != nil {
			nodes = append(nodes, nodeOf(e.GetConfiguration()))
		}
	}
	isOtherPartition := func(node string) bool {
		return !slices.Contains(l.state.GetSettings().GetGpuNodes(), node) && node != l.state.GetFirstGpuNodeAlias()
	}
	nodes = slices.DeleteFunc(nodes[max(len(nodes)-recentGPURuns, 0):], isOtherPartition)
	slices.Sort(nodes)
	if nodes = slices.Compact(nodes); len(nodes) < 2 {
		return ""
	}
	return fmt.Sprintf("Slurm has given the job different models of GPU (%s), so it keeps its size; "+
		"name one, as in --gres=gpu:MODEL:1, or compare them with karasu search run --machine-types", report.Listed(nodes))
}
