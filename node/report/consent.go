package report

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model/gp"
	"github.com/karasu-project/karasu/optimizer/search"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// PrintPublishedJobs prints a line for each job of a preview, with its public labels and sizes. The records that are
// about no single job have a line for each topic.
func PrintPublishedJobs(w *bytes.Buffer, m *karasuv1.PreviewShareResponse) {
	type line struct {
		job, topic string
	}
	sizes, kinds := map[line]publishedSizes{}, map[line][]string{}
	for _, r := range m.GetRecords() {
		pseudonym := cmp.Or(r.GetSummary().GetWorkload(), r.GetModel().GetWorkload())
		at := line{cmp.Or(m.GetPrivateJobNames()[pseudonym], Short(pseudonym)), TopicTitle(r.GetRecord().GetTopic())}
		sizes[at] = sizes[at].with(r)
		if pseudonym == "" {
			kinds[at] = append(kinds[at], strings.ReplaceAll(RecordKind(r.GetRecord().GetKind()), "_", " "))
		}
	}
	if len(sizes) > 0 {
		fmt.Fprintln(w, "Records of these jobs would be published:")
	}
	t := NewTable("JOB (PRIVATE)", "PUBLIC LABELS", "PUBLIC SIZES").KeepAll()
	for _, at := range slices.SortedFunc(maps.Keys(sizes), func(a, b line) int { return cmp.Or(cmp.Compare(a.job, b.job), cmp.Compare(a.topic, b.topic)) }) {
		t.Add(Dash(at.job), at.topic, cmp.Or(Listed(slices.Compact(slices.Sorted(slices.Values(kinds[at])))), sizes[at].String()))
	}
	t.Print(w, "No job has a record yet.")
}

// PrintWithheldJobs counts the jobs of a preview that have no record, if there are any.
func PrintWithheldJobs(w *bytes.Buffer, m *karasuv1.PreviewShareResponse) {
	withheld := map[string]bool{}
	for _, x := range m.GetWithheld() {
		withheld[x.GetJob()] = true
	}
	for _, job := range m.GetPrivateJobNames() {
		delete(withheld, job)
	}
	if len(withheld) > 0 {
		fmt.Fprintf(w, "%s private for now; karasu share preview says why.\n", Plural(len(withheld), "job stays", "jobs stay"))
	}
}

// publishedSizes are the sizes in a job's summaries and in its models, each by the description of their machine.
type publishedSizes struct{ summarised, modelled map[string][]int }

func (s publishedSizes) with(r *karasuv1.PreviewedRecord) publishedSizes {
	if s.summarised == nil {
		s = publishedSizes{map[string][]int{}, map[string][]int{}}
	}
	for _, c := range r.GetSummary().GetConfigurations() {
		machine := c.GetMachineType()
		if search.IsHidden(machine) {
			machine = cmp.Or(TableName(c.GetPublicName()), vCPUs(c.GetVcpus()))
		}
		s.summarised[machine] = append(s.summarised[machine], int(c.GetScaleOut()))
	}
	if m := r.GetModel(); m != nil {
		for inputs := range slices.Chunk(m.GetInputs(), int(m.GetDimensions())) {
			features := make([]float64, len(inputs))
			for i, x := range inputs {
				features[i] = float64(x)
			}
			size, node := gp.FromFeatures(features)
			s.modelled[vCPUs(node.VCPUs)] = append(s.modelled[vCPUs(node.VCPUs)], size.ScaleOut)
		}
	}
	return s
}

func vCPUs(n float64) string {
	if n == 1 {
		return "1 vCPU"
	}
	return fmt.Sprintf("%.4g vCPUs", n)
}

// String is such as "2, 4, 8 x m5.xlarge", or "4 to 48 x 9 machine types" for a longer list.
func (s publishedSizes) String() string {
	const maxListed = 4
	byMachine := s.summarised
	if len(byMachine) == 0 { // a model has the same sizes as its summary, but no names
		byMachine = s.modelled
	}
	counts := slices.Compact(slices.Sorted(slices.Values(slices.Concat(slices.Collect(maps.Values(byMachine))...))))
	if len(counts) == 0 {
		return Unknown
	}
	listed := strings.ReplaceAll(strings.Trim(fmt.Sprint(counts), "[]"), " ", ", ")
	if len(counts) > maxListed {
		listed = fmt.Sprintf("%d to %d", counts[0], counts[len(counts)-1])
	}
	machines := slices.Collect(maps.Keys(byMachine))
	if len(machines) > 1 {
		return listed + " x " + Counted(len(machines), "machine type")
	}
	return listed + " x " + machines[0]
}

// OptIns says in a sentence what a policy publishes beyond the least that Karasu can, or returns "".
func OptIns(p *karasuv1.SharePolicy) string {
	var active []string
	for _, o := range []struct {
		isOn    bool
		reveals string
	}{
		{p.GetAbsoluteRuntimes(), "runtimes in seconds"},
		{p.GetExactSizes(), "exact input sizes"},
		{p.GetAccelerators(), "numbers of GPUs"},
		{p.GetGpuModels(), "GPU models"},
		{p.GetModelSpreads(), "the spread of the runtimes"},
		{p.GetRuntimeModels(), "runtime models"},
		{p.GetBellamyWeights(), "Bellamy networks"},
		{p.GetStageModels(), "stage models"},
		{p.GetThroughput(), "training throughput"},
		{p.GetTrainingSpeeds(), "training speeds"},
	} {
		if o.isOn {
			active = append(active, o.reveals)
		}
	}
	if len(active) == 0 {
		return ""
	}
	return fmt.Sprintf("Your settings under [share] add %s.", Listed(active))
}
