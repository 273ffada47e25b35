package catalog

import (
	"bytes"
	"cmp"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Cmd is the command karasu catalog.
type Cmd struct {
	List  catalogListCmd  `cmd:"" help:"List machine types."`
	Show  catalogShowCmd  `cmd:"" help:"Show one machine type."`
	Cost  catalogCostCmd  `cmd:"" help:"Calculate the cost of a run, with driver, fees and discounts."`
	Space catalogSpaceCmd `cmd:"" help:"List the default candidates of a search."`
	Add   catalogAddCmd   `cmd:"" help:"Add a machine type of your own."`
	Slurm catalogSlurmCmd `cmd:"" help:"Add the partitions of this Slurm cluster as machine types."`

	Regions catalogRegionsCmd `cmd:"" help:"List regions with the carbon intensity of their grids."`
}

// catalogFlags say which catalog is shown.
type catalogFlags struct {
	Infrastructure string `help:"Filter by infrastructure or cloud, such as aws-emr or gcp." placeholder:"NAME"`
	Catalog        string `help:"Catalog file to use instead of the one in config.toml." placeholder:"FILE" type:"path"`
	JSON           bool   `name:"json" help:"Print JSON instead of a table."`
}

type catalogListCmd struct {
	catalogFlags
	Name      string           `arg:"" optional:"" help:"Pattern, such as 'm5.*' or '*highmem*'." placeholder:"PATTERN"`
	MinVCPUs  float64          `name:"min-vcpus" help:"Minimum vCPUs." placeholder:"N"`
	MaxVCPUs  float64          `name:"max-vcpus" help:"Maximum vCPUs." placeholder:"N"`
	MinMemory cmdutil.ByteSize `help:"Minimum memory, such as 16GiB." placeholder:"SIZE"`
	MaxMemory cmdutil.ByteSize `help:"Maximum memory." placeholder:"SIZE"`
	MinGPUs   int              `name:"min-gpus" help:"Minimum GPUs." placeholder:"N"`
	MaxPrice  float64          `help:"Maximum USD per hour; excludes unknown prices." placeholder:"USD"`
	Sort      string           `help:"Sort by ${enum}." enum:"name,price,vcpus,memory" default:"name"`
}

// Help implements kong's interface for examples.
func (catalogListCmd) Help() string {
	return `Examples:

  karasu catalog list 'm5.*'
  karasu catalog list --infrastructure aws-emr --min-memory 64GiB --max-price 0.60 --sort price`
}

// Run lists the machine types that pass the filters.
func (c catalogListCmd) Run(a *cmdutil.App) error {
	all, err := a.Catalog(c.Catalog)
	if err != nil {
		return err
	}
	if _, err := path.Match(c.Name, ""); err != nil {
		return cmdutil.Usagef("invalid pattern %q: * matches any characters, ? matches one", c.Name)
	}
	machines := all.MachineTypes(c.Infrastructure)
	if len(machines) == 0 {
		_, err := all.Lookup(c.Infrastructure, "")
		return &cmdutil.UsageError{Err: err}
	}
	machines = slices.DeleteFunc(machines, func(m catalog.MachineType) bool { return !c.matches(m) })
	slices.SortStableFunc(machines, func(x, y catalog.MachineType) int {
		switch c.Sort {
		case "price": // unknown is last, not cheapest
			return cmp.Or(cmp.Compare(b2i(x.USDPerHour == 0), b2i(y.USDPerHour == 0)), cmp.Compare(x.USDPerHour, y.USDPerHour))
		case "vcpus":
			return cmp.Compare(x.VCPUs, y.VCPUs)
		case "memory":
			return cmp.Compare(x.MemoryGiB, y.MemoryGiB)
		}
		return 0
	})
	return printMachines(a, machines, nil, c.JSON)
}

func (c catalogListCmd) matches(m catalog.MachineType) bool {
	const gib = 1 << 30
	if c.Name != "" {
		if ok, _ := path.Match(strings.ToLower(c.Name), strings.ToLower(m.Name)); !ok {
			return false
		}
	}
	return m.GPUs >= c.MinGPUs && m.VCPUs >= c.MinVCPUs && (c.MaxVCPUs == 0 || m.VCPUs <= c.MaxVCPUs) &&
		m.MemoryGiB*gib >= float64(c.MinMemory) && (c.MaxMemory == 0 || m.MemoryGiB*gib <= float64(c.MaxMemory)) &&
		(c.MaxPrice == 0 || m.USDPerHour > 0 && m.USDPerHour <= c.MaxPrice)
}

func b2i(b bool) int {
	if b {
		return 1
	}
	return 0
}

type catalogShowCmd struct {
	catalogFlags
	Name string `arg:"" help:"Machine type, such as m4.xlarge."`
}

// Run shows one machine type of every cloud that has it.
func (c catalogShowCmd) Run(a *cmdutil.App) error {
	all, err := a.Catalog(c.Catalog)
	if err != nil {
		return err
	}
	names := all.Clouds()
	if _, shape := model.ParseExecutorShape(c.Name); shape || c.Infrastructure != "" {
		names = []string{c.Infrastructure}
	}
	var found []catalog.MachineType
	var first error
	for _, name := range names {
		m, err := all.Lookup(name, c.Name)
		if err == nil {
			found = append(found, m)
		} else if first == nil {
			first = err
		}
	}
	if len(found) > 0 {
		return printMachines(a, found, familySpeed(a, found[0].Name), c.JSON)
	}
	if c.Infrastructure == "" {
		remedy := "; to add it: " + all.AddCommand("", c.Name)
		if question := didYouMean(all.Suggest("", c.Name)); question != "" {
			remedy = question + " If not, add it: " + all.AddCommand("", c.Name)
		}
		first = fmt.Errorf("%w %q%s", catalog.ErrUnknownMachineType, c.Name, remedy)
	}
	return first
}

func didYouMean(names []string) string {
	if len(names) == 0 {
		return ""
	}
	return "; did you mean " + strings.Join(names, " or ") + "?"
}

// machineJSON is the JSON form; null is unknown.
type machineJSON struct {
	Cloud       string   `json:"cloud"`
	MachineType string   `json:"machine_type"`
	VCPUs       float64  `json:"vcpus"`
	MemoryGiB   float64  `json:"memory_gib"`
	GPUs        int      `json:"gpus"`
	USDPerHour  *float64 `json:"usd_per_hour"`
	PriceDate   *string  `json:"price_date"`
	StalePrice  bool     `json:"stale_price"`
	IdleWatts   *float64 `json:"idle_watts"`
	FullWatts   *float64 `json:"full_watts"`
	Source      string   `json:"source"`

	WattsEstimated bool   `json:"watts_estimated"`
	GPUModel       string `json:"gpu_model,omitempty"`

	FamilySpeed *karasuv1.FamilySpeed `json:"family_speed,omitempty"`
}

func printMachines(a *cmdutil.App, machines []catalog.MachineType, speed *karasuv1.FamilySpeed, asJSON bool) error {
	if asJSON {
		if speed.GetJobs() == 0 {
			speed = nil
		}
		out := make([]machineJSON, 0, len(machines))
		for _, m := range machines {
			out = append(out, machineJSON{
				Cloud: m.Cloud, MachineType: m.Name, VCPUs: m.VCPUs, MemoryGiB: m.MemoryGiB, GPUs: m.GPUs, GPUModel: m.GPUModel,
				USDPerHour: known(m.USDPerHour), PriceDate: knownDate(m.PriceDate), StalePrice: a.HasStalePrice(m),
				IdleWatts: known(m.IdleWatts), FullWatts: known(m.FullWatts), WattsEstimated: m.WattsEstimated, Source: m.Source, FamilySpeed: speed,
			})
		}
		return cmdutil.WriteJSON(a.Stdout, out)
	}
	columns := []string{"CLOUD", "MACHINE TYPE", ">VCPUS", ">GIB", ">GPUS", ">USD/HOUR", "PRICE DATE", ">WATTS IDLE", ">FULL", "SOURCE"}
	if slices.ContainsFunc(machines, func(m catalog.MachineType) bool { return m.GPUModel != "" }) {
		columns = append(columns, "GPU MODEL")
	}
	t := report.NewTable(columns...)
	stale, estimated := 0, false
	for _, m := range machines {
		mark := ""
		if m.WattsEstimated {
			mark, estimated = report.EstimateMark, true
		}
		date := report.Unknown
		if !m.PriceDate.IsZero() {
			date = m.PriceDate.Format("2006-01-02")
		}
		if a.HasStalePrice(m) {
			stale++
			date += " (old)"
		}
		row := []string{
			m.Cloud, m.Name, fmt.Sprintf("%g", m.VCPUs), fmt.Sprintf("%g", m.MemoryGiB), strconv.Itoa(m.GPUs), report.Figure(m.USDPerHour, "%.4f"), date,
			report.Figure(m.IdleWatts, mark+"%.1f"), report.Figure(m.FullWatts, mark+"%.1f"), m.Source, report.Dash(m.GPUModel),
		}
		t.Add(row[:len(columns)]...)
	}
	return a.Print(func(w *bytes.Buffer) {
		t.Print(w, "No machine type matches.")
		if estimated {
			fmt.Fprintln(w, report.EstimateLegend)
		}
		notePrices(w, stale)
		if speed != nil {
			fmt.Fprintf(w, "Speed: %s.\n", speed.GetSummary())
		}
	})
}

// notePrices says that prices are old.
func notePrices(w *bytes.Buffer, stale int) {
	if stale == 0 {
		return
	}
	verb := "are"
	if stale == 1 {
		verb = "is"
	}
	fmt.Fprintf(w, "%s %s older than %d days; set current prices in a catalog file.\n", report.Counted(stale, "price"), verb, int(catalog.MaxPriceAge.Hours()/24))
}

func known(v float64) *float64 {
	if v == 0 {
		return nil
	}
	return &v
}

func knownDate(t time.Time) *string {
	if t.IsZero() {
		return nil
	}
	s := t.Format("2006-01-02")
	return &s
}
