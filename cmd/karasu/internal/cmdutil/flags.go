package cmdutil

import (
	"errors"
	"fmt"
	"math"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/units"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// Duration is a time in seconds: 15m, 13m20s, 900s or 900.
type Duration float64

// UnmarshalText implements [encoding.TextUnmarshaler]. Zero, negative and infinite
// times are errors: leaving the flag out is how to say "none".
func (d *Duration) UnmarshalText(text []byte) error {
	s := strings.TrimSpace(string(text))
	v, err := units.ParseSeconds(s)
	if errors.Is(err, units.ErrAmbiguous) {
		return err
	}
	if err != nil {
		return fmt.Errorf("must be a time such as 15m, 13m20s or 900 (seconds): %q", s)
	}
	if err := model.ValidateSeconds("time", v); err != nil {
		var field *model.FieldError
		if errors.As(err, &field) {
			return errors.New(field.Problem)
		}
		return err
	}
	*d = Duration(v)
	return nil
}

// Seconds returns the duration in seconds, or 0 if the flag was not given.
func (d *Duration) Seconds() float64 {
	if d == nil {
		return 0
	}
	return float64(*d)
}

// ByteSize is a size in bytes: 20GB (10^9), 20GiB (2^30) or 20000000000.
type ByteSize float64

// UnmarshalText implements [encoding.TextUnmarshaler].
func (b *ByteSize) UnmarshalText(text []byte) error {
	s := strings.TrimSpace(string(text))
	v, err := units.ParseBytes(s)
	if err != nil {
		return fmt.Errorf("must be a size such as 20GB, 20GiB or a number of bytes: %q", s)
	}
	if v == 0 || v > model.MaxInputBytes {
		return fmt.Errorf("must be between 1 byte and 1 EiB, or omitted if unknown: %q", s)
	}
	*b = ByteSize(v)
	return nil
}

// WorkloadFlags describe a workload to the daemon.
type WorkloadFlags struct {
	Infrastructure string   `help:"Infrastructure, such as aws-ec2 (public). Default: the job's." placeholder:"SLUG"`
	Framework      string   `help:"Framework, such as spark (public). Default: the job's." placeholder:"SLUG"`
	Algorithm      string   `help:"Algorithm, such as pagerank (public). Default: the job's." placeholder:"SLUG"`
	Dataset        string   `help:"Name of the input dataset (never published)."`
	Input          ByteSize `help:"Input size: 20GB, 20GiB or bytes. Default: the job's recent sizes." placeholder:"SIZE"`
	ArgumentFlags
}

// Message returns the workload that the flags describe.
func (f WorkloadFlags) Message(job string) *karasuv1.Workload {
	return &karasuv1.Workload{
		Infrastructure: f.Infrastructure, Framework: f.Framework, Algorithm: f.Algorithm,
		Job: job, Dataset: f.Dataset, InputBytes: float64(f.Input), Arguments: f.Arguments(),
	}
}

// SettingsFlags are what a search and a recommendation have in common.
type SettingsFlags struct {
	Target       *Duration  `help:"Maximum runtime: 15m, 900s or 900. Default: none." placeholder:"TIME"`
	Budget       USD        `help:"Maximum cost per run in USD." placeholder:"USD"`
	Confidence   Share      `help:"Required probability of meeting target and budget: 0.95 or 95%. The default depends on the job's runs, and the answer states it." placeholder:"SHARE"`
	Objective    Goals      `help:"Quantity to minimise: cost (USD per run), runtime, energy (Wh), carbon (g CO2e) or core-hours; two or three of them, such as cost,runtime, for their Pareto front. Default: that of the job's search, else cost, or core-hours if no candidate has a price." words:"cost,runtime,energy,carbon,core-hours" placeholder:"NAMES"`
	Efficiency   Efficiency `help:"Choose the largest size with at least this parallel efficiency, such as 70%, relative to the smallest size. It replaces the objective and the limits." placeholder:"SHARE"`
	Region       string     `help:"Region for carbon intensity, such as eu-west-1. Default: by infrastructure, us-east-1 for AWS." placeholder:"NAME"`
	Method       string     `help:"evidence: own and others' runs, weighted by how well they explain the job's (the default). karasu: the published ensemble, weighted by ranking; karasu-trees: the same with trees that use utilisation metrics. cherrypick, arrow: both with the job's own runs only. random: a baseline." words:"evidence,karasu,karasu-trees,cherrypick,arrow,random" placeholder:"NAME"`
	Solo         bool       `help:"Ignore all other jobs, both peers' and your own."`
	Seed         uint64     `help:"Random seed." placeholder:"N"`
	MachineTypes []string   `help:"Candidate machine types, such as m4.large,m4.xlarge. Default: the job's and common ones." placeholder:"NAMES"`
	Nodes        NodeCounts `help:"Numbers of nodes, or of ranks for {ranks}, such as 4,8,16 or 2-20. Default: 2 to 32, and sizes around the job's; ranks start within this machine's cores." placeholder:"NODES"`
	Configs      string     `help:"Exactly these candidates: a list such as 4xm4.large,8xm4.large, or a file with one per line (- is standard input)." placeholder:"LIST|FILE"`
}

// Message returns the search settings that the flags describe.
func (f SettingsFlags) Message(a *App, w *karasuv1.Workload) (*karasuv1.SearchSettings, error) {
	s := &karasuv1.SearchSettings{
		Workload: w, TargetSeconds: f.Target.Seconds(), Objective: string(f.Objective), Method: f.Method,
		BudgetUsd: float64(f.Budget), Confidence: float64(f.Confidence), Region: f.Region, MinEfficiency: float64(f.Efficiency),
		Solo: f.Solo, Seed: f.Seed, MachineTypes: f.MachineTypes, ScaleOuts: f.Nodes,
	}
	if f.Configs == "" {
		return s, nil
	}
	if len(f.MachineTypes)+len(f.Nodes) > 0 {
		return nil, Usagef("--configs cannot be combined with --machine-types or --nodes")
	}
	configurations, err := readConfigurations(a, f.Configs)
	s.Configurations = configurations
	return s, err
}

// ConfigFlag is one configuration, such as 8xm4.xlarge.
type ConfigFlag struct{ model.Configuration }

// UnmarshalText implements [encoding.TextUnmarshaler].
func (c *ConfigFlag) UnmarshalText(text []byte) (err error) {
	c.Configuration, err = model.ParseConfiguration(string(text))
	return err
}

// Message returns the configuration as an API message.
func (c ConfigFlag) Message() *karasuv1.Configuration {
	return &karasuv1.Configuration{MachineType: c.MachineType, ScaleOut: uint32(min(c.ScaleOut, math.MaxInt32))}
}

// ArgumentFlags describe a job beyond its input size.
type ArgumentFlags struct {
	Argument []argumentFlag `short:"p" sep:"none" help:"Job argument or input property, named as in the imported runs: -p line_length=100. Can be repeated." placeholder:"NAME=VALUE"`
}

// Arguments returns the job's arguments.
func (f ArgumentFlags) Arguments() []*karasuv1.Argument {
	var out []*karasuv1.Argument
	for _, a := range f.Argument {
		out = append(out, wire.FromArguments(model.Arguments{a.Argument})...)
	}
	return out
}

// argumentFlag is one argument, such as line_length=100.
type argumentFlag struct{ model.Argument }

// UnmarshalText implements [encoding.TextUnmarshaler].
func (f *argumentFlag) UnmarshalText(text []byte) (err error) {
	name, value, ok := strings.Cut(string(text), "=")
	if !ok {
		return fmt.Errorf("must look like line_length=100: %q", text)
	}
	f.Argument, err = model.ParseArgument(name, value)
	return err
}
