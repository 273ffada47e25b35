package network

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"time"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
)

type topicsShowCmd struct {
	Topic string           `arg:"" help:"A topic, a pattern such as aws-emr/*/*, a program such as spark/kmeans, or an algorithm."`
	Input cmdutil.ByteSize `help:"Also name the three curves whose input is nearest to this size." placeholder:"SIZE"`
}

// Help implements kong's interface for examples.
func (topicsShowCmd) Help() string {
	return `Summarises the stored records, including your own, and subscribes to nothing. The figures are
the organisations' own claims. All spellings of a program are included. VERDICT says whether a
workload, or an organisation on the whole, scales like the others, according to the model from which
new jobs are sized. karasu ui draws that model and the curves on one chart.

Examples:

  karasu topics show aws-emr/spark/kmeans
  karasu topics show gromacs --input 20MB
  karasu topics show kmeans --json`
}

// Run describes the matching topics.
func (c topicsShowCmd) Run(a *cmdutil.App, flags *TopicsCmd) error {
	if flags.All {
		return cmdutil.Usagef("--all is for listing topics; topics show describes the stored records")
	}
	service, err := cmdutil.Service(a, karasuv1connect.NewCommonsServiceClient)
	if err != nil {
		return err
	}
	res, err := service.DescribeTopic(a.Ctx, connect.NewRequest(&karasuv1.DescribeTopicRequest{Topic: c.Topic, InputBytes: float64(c.Input), CompareForecasts: true}))
	if err != nil {
		return err
	}
	m := res.Msg
	return flags.JSONFlag.Show(a, m, func(w *bytes.Buffer) {
		if m.GetOrganisations() == 0 {
			fmt.Fprintf(w, "No summary or support model of %s is stored, apart from any that you ignore. karasu topics --all lists the known topics.\n", m.GetPattern())
			return
		}
		fmt.Fprintf(w, "%s: %s from %s.\n", report.FirstNames(m.GetTopics()), report.Counted(m.GetWorkloads(), "workload"), report.Counted(m.GetOrganisations(), "organisation"))
		printContributors(w, m, a.Now())
		for _, p := range m.GetPrograms() {
			printGPUs(w, p)
		}
		printCurves(w, m, a.Now())
		if c.Input > 0 {
			report.PrintMeasuredCurves(w, m.GetNearestCurves())
		}
		printMachineTypes(w, m)
		printFailures(w, m)
		printNewest(w, m)
	})
}

func printNewest(w *bytes.Buffer, m *karasuv1.DescribeTopicResponse) {
	var newest int64
	for _, c := range m.GetContributors() {
		newest = max(newest, c.GetPublished())
	}
	if newest > 0 {
		fmt.Fprintf(w, "\nThe newest record of the listed organisations was published on %s.\n", report.Day(newest))
	}
}

func printOmitted(w *bytes.Buffer, shown int, total uint32) {
	if uint32(shown) < total {
		fmt.Fprintf(w, "The first %d of %s are shown.\n", shown, report.Number(total))
	}
}

func printContributors(w *bytes.Buffer, m *karasuv1.DescribeTopicResponse, now time.Time) {
	t := report.NewTable("ORGANISATION", ">WORKLOADS", ">MODEL ONLY", ">RUNS", ">AGE", "VERDICT", "ID")
	for _, c := range m.GetContributors() {
		id := c.GetOrganisationId()
		if c.GetOwn() {
			id = "this organisation"
		}
		t.Add(report.TableName(report.Dash(c.GetOrganisation())), report.Number(c.GetWorkloads()), report.Number(c.GetModelOnlyWorkloads()), report.Number(c.GetRuns()),
			report.Age(c.GetPublished(), now), report.Dash(report.ContributorVerdict(c.GetVerdict())), id)
	}
	t.HideUnknown("AGE", "VERDICT").Print(w, "")
	printOmitted(w, len(m.GetContributors()), m.GetOrganisations())
	for _, remark := range m.GetNotes() {
		fmt.Fprintln(w, report.Clean(remark)+".")
	}
	for _, p := range m.GetPrograms() {
		fmt.Fprintln(w, report.PoolText(p))
		if c := p.GetForecastComparison(); c != nil {
			fmt.Fprintln(w, report.ComparisonOfJobs(c, p.GetName()))
		}
	}
	if compared := len(m.GetPrograms()); uint32(compared) < m.GetTotalPrograms() {
		fmt.Fprintf(w, "Contributors are compared in only %d of %s programs; name one to see more.\n", compared, report.Number(m.GetTotalPrograms()))
	}
	isDisagreeingPeer := func(c *karasuv1.TopicContributor) bool {
		return c.GetVerdict() == karasuv1.Verdict_VERDICT_DISAGREES && !c.GetOwn()
	}
	if slices.ContainsFunc(m.GetContributors(), isDisagreeingPeer) {
		fmt.Fprintln(w, "To keep an organisation out of your answers: karasu peers ignore ID")
	}
}

func printGPUs(w *bytes.Buffer, p *karasuv1.PooledProgram) {
	if len(p.GetGpus()) == 0 {
		return
	}
	fmt.Fprintf(w, "\nGPU models for %s:\n", report.Clean(p.GetName()))
	t := report.NewTable("GPU", ">GIB", ">SPEED", ">COST", "PRICED AS", ">COMPARED BY")
	for _, g := range p.GetGpus() {
		t.Add(report.Clean(g.GetTitle()), fmt.Sprintf("%g", g.GetMemoryGib()), report.Times(g.GetRelativeSpeed()), report.GPUCost(g),
			report.TableName(report.Dash(g.GetMachineType())), report.Number(g.GetComparingOrganisations()))
	}
	t.HideUnknown("COST", "PRICED AS").Print(w, "")
	fmt.Fprintln(w, report.GPUComparisonNote(p))
}

func printCurves(w *bytes.Buffer, m *karasuv1.DescribeTopicResponse, now time.Time) {
	fmt.Fprintln(w, "\nScaling, from each workload's smallest size to its largest. Inputs are rounded to a power of two:")
	t := report.NewTable("ORGANISATION", "WORKLOAD", "MACHINE TYPE", ">CORES", ">INPUT", ">SIZES", ">SPEED-UP", ">OF LINEAR", ">EFFICIENT", ">AGE", "VERDICT")
	for _, c := range m.GetCurves() {
		smallest, largest := c.GetPoints()[0], c.GetPoints()[len(c.GetPoints())-1]
		speedUp, input := 1/largest.GetRelativeRuntime(), report.Unknown
		if c.GetInputBytes() > 0 {
			input = report.Size(c.GetInputBytes())
		}
		t.Add(report.TableName(report.Dash(c.GetOrganisation())), report.Short(c.GetWorkload()), report.TableName(c.GetMachineType()), fmt.Sprintf("%g", c.GetMeasured().GetVcpus()), input,
			sizesOf(c), report.Times(speedUp), report.Percent(speedUp*smallest.GetVcpus()/largest.GetVcpus()),
			fmt.Sprintf("%d (%s)", c.GetMeasured().GetEfficientNodes(), report.Percent(c.GetMeasured().GetEfficiency())),
			report.Age(c.GetPublished(), now), report.Dash(report.ContributorVerdict(c.GetVerdict())))
	}
	t.HideUnknown("AGE", "VERDICT").Print(w, "No workload has run at two sizes of one machine type.")
	if curves := m.GetCurves(); len(curves) > 0 {
		fmt.Fprintf(w, "CORES are those of one node. EFFICIENT is the largest size with a parallel efficiency of at least %s.\n", report.Percent(curves[0].GetMeasured().GetMinEfficiency()))
	}
	printOmitted(w, len(m.GetCurves()), m.GetTotalCurves())
}

// sizesOf returns a curve's range of sizes, with their unit if the machine type reveals one. The pseudonym
// of a private type may stand for a node or for a part of one.
func sizesOf(c *karasuv1.TopicCurve) string {
	points := c.GetPoints()
	sizes := fmt.Sprintf("%d to %d", points[0].GetNodes(), points[len(points)-1].GetNodes())
	infrastructure, _, _ := strings.Cut(c.GetTopic(), "/")
	if units := report.SizeUnits(infrastructure, c.GetMachineType()); units != "nodes" {
		return sizes + " " + units
	}
	return sizes
}

func printMachineTypes(w *bytes.Buffer, m *karasuv1.DescribeTopicResponse) {
	fmt.Fprintln(w, "\nMachine types, relative to the mean of those that the same workloads used, at equal total vCPUs:")
	t := report.NewTable("MACHINE TYPE", ">VCPUS", ">GIB", ">RUNTIME", ">WORKLOADS", ">ORGANISATIONS")
	for _, x := range m.GetMachineTypes() {
		t.Add(report.TableName(x.GetMachineType()), fmt.Sprintf("%g", x.GetVcpus()), fmt.Sprintf("%g", x.GetMemoryGib()), report.Times(x.GetRelativeRuntime()),
			report.Number(x.GetWorkloads()), report.Number(x.GetOrganisations()))
	}
	t.Print(w, "No workload has run on two machine types at comparable sizes.")
	printOmitted(w, len(m.GetMachineTypes()), m.GetTotalMachineTypes())
}

func printFailures(w *bytes.Buffer, m *karasuv1.DescribeTopicResponse) {
	fmt.Fprintln(w, "\nWhere runs failed:")
	t := report.NewTable("MACHINE TYPE", ">SIZE", ">TOTAL GIB", ">FAILED", ">TIMED OUT", ">RUNS", ">ORGANISATIONS")
	for _, f := range m.GetFailures() {
		t.Add(report.TableName(f.GetMachineType()), report.Number(f.GetNodes()), fmt.Sprintf("%.0f", f.GetMemoryGib()), report.Number(f.GetFailed()),
			report.Number(f.GetTimedOut()), report.Number(f.GetRuns()), report.Number(f.GetOrganisations()))
	}
	t.Print(w, "No failure or timeout is published.")
	printOmitted(w, len(m.GetFailures()), m.GetTotalFailures())
}
