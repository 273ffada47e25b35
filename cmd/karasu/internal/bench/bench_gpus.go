package bench

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/cmd/karasu/internal/consortium"
	"github.com/karasu-project/karasu/node/report"
)

type benchGPUsCmd struct {
	Runs           string `help:"Table (CSV) of several owners' runs on GPUs." placeholder:"FILE" type:"path" required:""`
	Prices         string `help:"Table (CSV) of the hourly price of one GPU of each model." placeholder:"FILE" type:"path" required:""`
	Rounds         int    `help:"How often each job is asked about, with other sizes and prices." default:"6"`
	Seed           uint64 `help:"Seed of the sizes, prices and noise." default:"1"`
	ProductionRuns uint32 `help:"Number of production runs for which the searches plan, as in search run. Default: 30." placeholder:"N"`
	cmdutil.JSONFlag
}

// Help implements kong's interface for examples.
func (benchGPUsCmd) Help() string {
	return `Each owner publishes its runs on a node of its own, under its own infrastructure label and names. Each in
turn is then asked for a first size and for a search, alone and with the others' records.

The runs have the columns ` + strings.Join(consortium.GPURunColumns, ", ") + `.
An outcome is ok or OUT_OF_MEMORY. They may also have input_bytes, and the owner's name for the model in
source_machine. The prices have ` + strings.Join(consortium.GPUPriceColumns, " and ") + `.
In both tables, machine_type is a GPU model, and a node is one GPU.

Example:
  karasu bench gpus --runs runs.csv --prices catalog.csv`
}

const gpusLegend = `
Costs are in percent over the optimum. CHANGE is the paired difference from karasu alone, with one standard error
over the pairs of an owner and a program. ERROR is the absolute error of the log runtime on untried sizes, times 100,
and COVERAGE the percentage of runs within their 80% interval.
`

// Run measures and prints the tables.
func (c benchGPUsCmd) Run(a *cmdutil.App) error {
	const maxRounds = 1000
	if c.Rounds < 1 || c.Rounds > maxRounds {
		return cmdutil.Usagef("--rounds must be between 1 and %d: %d", maxRounds, c.Rounds)
	}
	var table *consortium.GPUTable
	err := readTable("--runs", c.Runs, func(in io.Reader) (err error) {
		table, err = consortium.ReadGPUs(in)
		return err
	})
	if err != nil {
		return err
	}
	if err := readTable("--prices", c.Prices, table.ReadPrices); err != nil {
		return err
	}
	choice := consortium.GPUChoice{Table: table, Rounds: c.Rounds, Seed: c.Seed, ProductionRuns: c.ProductionRuns, Progress: cmdutil.Progress(a, "nodes")}
	ctx, doubts := consortium.CountDoubts(a.Ctx)
	result, err := choice.Run(ctx)
	if err != nil {
		return err
	}
	if c.JSON {
		return cmdutil.WriteJSON(a.Stdout, struct {
			*consortium.GPUResult
			Doubts *consortium.DoubtCount `json:"doubts"`
		}{result, doubts})
	}
	return a.Print(func(w *bytes.Buffer) {
		printGPUResult(w, result)
		printDoubts(w, doubts)
	})
}

// readTable passes the file that a flag names to read.
func readTable(flag, path string, read func(io.Reader) error) error {
	file, err := os.Open(path)
	if err != nil {
		return fmt.Errorf("%s: %w", flag, err)
	}
	defer file.Close() //nolint:errcheck // only read
	if err := read(file); err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	return nil
}

func printGPUResult(w *bytes.Buffer, r *consortium.GPUResult) {
	fmt.Fprintf(w, "%s of %s of an owner and a program:\n\n", report.Counted(uint32(r.Draws), "draw"), report.Counted(uint32(r.Pairs), "pair"))
	costs := report.NewTable("DEADLINE", "METHOD", ">FIRST SIZE", ">CHANGE", ">10 RUNS", ">CHANGE", ">100 RUNS", ">CHANGE", ">TRIALS")
	for _, m := range r.Methods {
		cells := []string{map[bool]string{false: "no", true: "yes"}[m.Deadline], m.Method}
		for _, cost := range []consortium.GPUCost{m.First, m.With10, m.With100} {
			cells = append(cells, fmt.Sprintf("%.1f", 100*cost.Mean), fmt.Sprintf("%+.1f ± %.1f", 100*cost.Change.Mean, 100*cost.Change.SE))
		}
		costs.Add(append(cells, fmt.Sprintf("%.1f", m.Trials))...)
	}
	costs.Print(w, "No job has enough sizes to choose from.")
	w.WriteString("\n")
	forecasts := report.NewTable("FORECAST AFTER", "METHOD", ">SIZES", ">ERROR", ">COVERAGE")
	for _, f := range r.Forecasts {
		forecasts.Add(f.After, f.Method, fmt.Sprint(f.Sizes), percent(f.LogError), percent(f.Held))
	}
	forecasts.Print(w, "No forecast could be rated.")
	w.WriteString(gpusLegend)
}
