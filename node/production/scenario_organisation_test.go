package production_test

import (
	"context"
	"crypto/sha256"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/model"
	predict "github.com/karasu-project/karasu/model/runtime"
	"github.com/karasu-project/karasu/node/advisor"
	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/production/analyze"
	"github.com/karasu-project/karasu/node/production/tuning"
	"github.com/karasu-project/karasu/node/runs/importer"
	"github.com/karasu-project/karasu/node/runs/jobs"
	"github.com/karasu-project/karasu/node/share"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
	"github.com/karasu-project/karasu/store/commons/commonstest"
	"github.com/karasu-project/karasu/store/ingest/naming"
	"github.com/karasu-project/karasu/store/private"
	"github.com/karasu-project/karasu/store/wire"
)

const jobName = "orders"

// organisation is a node's services over a real store, with one job and a clock that runs follow.
type organisation struct {
	ctx      context.Context
	db       *private.DB
	advisor  *advisor.Advisor
	importer *importer.Importer
	tuner    *tuning.Service
	analyzer *analyze.Service
	received *received

	now      time.Time
	launches int
	workload model.Workload
	size     model.Configuration
	// settings are what karasu run passes for the job.
	settings *karasuv1.BeginRunRequest
	program  program
}

func newOrganisation(t testing.TB) *organisation {
	o := &organisation{ctx: t.Context(), now: time.Date(2026, 1, 4, 2, 0, 0, 0, time.UTC), received: &received{}}
	o.db = must(private.Open(t.TempDir(), private.Options{}))
	o.advisor = must(advisor.New(advisor.Options{
		Organisation: "acme", Self: func() commons.Writer { return commons.Writer{} }, Runs: jobs.Share(o.db), Commons: o.received, RuntimeModels: noRuntimeModels{},
		Catalog: catalog.Builtin(), Lookup: lookup, Pseudonyms: share.NewPseudonymizer(make([]byte, 32)),
		Join: func(context.Context, model.Topic) {}, Now: func() time.Time { return o.now },
	}))
	t.Cleanup(func() {
		o.advisor.Close()
		_ = o.db.Close()
	})
	o.importer = must(importer.New(config.Home{}, config.Default("acme"), catalog.Builtin(), o.db, slog.New(slog.DiscardHandler)))
	o.tuner = must(tuning.New(o.ctx, o.db, o.advisor, o.importer))
	o.analyzer = analyze.New(o.db, catalog.Builtin(), o.advisor)
	return o
}

func lookup(infrastructure, name string) (resources model.Resources, public, known bool) {
	resources, known = catalog.Builtin().ResourcesOf(infrastructure, name)
	return resources, true, known
}

func (o *organisation) describeJob(a arguments) string {
	o.size = a.size("size", model.Configuration{})
	o.workload = model.Workload{Job: jobName, Infrastructure: a.text("on", "aws-ec2"), Framework: "spark", Algorithm: a.text("algorithm", "kmeans")}
	o.settings = &karasuv1.BeginRunRequest{
		Job: jobName, Infrastructure: o.workload.Infrastructure, Framework: "spark", Algorithm: o.workload.Algorithm, Baseline: wire.FromConfiguration(o.size),
		TargetSeconds: a.seconds("target", 0), LimitSeconds: a.seconds("timeout", 0), BudgetRuns: a.number("budget", 0), VaryMachineType: a.flag("vary-machine-type"),
		CanSetMemory: a.flag("tune-memory"), SizeUnconfirmed: a.flag("size-unconfirmed"),
	}
	return ""
}

// conditions are the arguments that history and run have in common.
type conditions struct {
	runs           int
	interval       time.Duration
	input, sundays float64
	factor         float64
	stages         int
}

func (o *organisation) conditions(a arguments) conditions {
	c := conditions{
		runs: int(a.number("runs", 1)), interval: duration(a.seconds("every", 24*3600)),
		input: a.bytes("input", o.program.input), factor: a.number("slower", 1), stages: int(a.number("stages", float64(len(o.program.stages)))),
	}
	c.sundays = a.bytes("sundays", c.input)
	return c
}

// launch starts the job at the present time. Runtimes vary by 1% in a fixed pattern.
func (o *organisation) launch(size model.Configuration, c conditions) launch {
	o.launches++
	resources, _, _ := lookup(o.workload.Infrastructure, size.MachineType)
	l := launch{size: size, resources: resources, start: o.now, input: c.input, stages: c.stages, factor: c.factor * (0.99 + 0.01*float64(o.launches%3))}
	if o.now.Weekday() == time.Sunday {
		l.input = c.sundays
	}
	return l
}

// importHistory stores runs that were made without Karasu.
func (o *organisation) importHistory(a arguments) string {
	c, size, outcome := o.conditions(a), a.size("size", o.size), a.text("outcome", "ok")
	slowEvery, slowBy := int(a.number("slow-every", 0)), a.number("slow-by", 1)
	var table []model.Run
	for i := range c.runs {
		o.now = o.now.Add(c.interval)
		l := o.launch(size, c)
		l.fails = outcome == "failed"
		if slowEvery > 0 && i%slowEvery == slowEvery/2 {
			l.factor *= slowBy
		}
		if len(o.program.stages) > 0 {
			o.importLog(l, outcome == "killed")
			continue
		}
		r := model.Run{Workload: o.workload, Configuration: size, Start: o.now, RuntimeSeconds: o.program.seconds(l), Outcome: model.OK}
		r.Workload.InputBytes = l.input
		if o.program.fails(l) {
			r.Outcome = model.Failed
		}
		table = append(table, r)
	}
	o.importRuns(table)
	return ""
}

func (o *organisation) importRuns(runs []model.Run) {
	for batch := range slices.Chunk(runs, 500) {
		if _, _, err := o.db.AddRuns(o.ctx, batch); err != nil {
			panic(err)
		}
	}
}

func (o *organisation) importLog(l launch, killed bool) {
	x := o.labelled(o.program.log(l), "")
	if killed {
		x.Outcome = 0
	}
	must(o.importer.ImportExecutions(o.ctx, []model.Execution{x}, naming.Hints{}))
}

// labelled adds the properties by which karasu run names a log.
func (o *organisation) labelled(x model.Execution, runID string) model.Execution {
	maps.Copy(x.Properties, map[string]string{
		naming.PropertyJob: jobName, naming.PropertyRun: runID,
		naming.PropertyAlgorithm: o.workload.Algorithm, naming.PropertyInfrastructure: o.workload.Infrastructure,
	})
	return x
}

// addRelated gives organisations jobs with the runs of a table. The organisation "own" is this one.
func (o *organisation) addRelated(a arguments) string {
	w := o.workload
	w.Algorithm, w.InputBytes = a.text("algorithm", w.Algorithm), a.bytes("input", o.program.input)
	count := int(a.number("jobs", 1))
	for _, name := range a.list("organisations") {
		var runs []model.Run
		for range count {
			o.launches++
			w.Job = name + strconv.Itoa(o.launches)
			runs = append(runs, tableRuns(w, a.rows())...)
		}
		if name == "own" {
			o.importRuns(runs)
		} else {
			o.received.add(name, runs)
		}
	}
	return ""
}

// tableRuns returns two runs for each row, such as "8xm5.xlarge 20m" or "4xm5.xlarge failed".
func tableRuns(w model.Workload, rows [][]string) (runs []model.Run) {
	for _, words := range rows {
		r := model.Run{Workload: w, Configuration: must(model.ParseConfiguration(words[0])), Outcome: model.Failed, RuntimeSeconds: 60}
		if words[1] != "failed" {
			r.Outcome, r.RuntimeSeconds = model.OK, must(parseSeconds(words[1]))
		}
		for range 2 {
			r.Start = time.Date(2025, 12, 1, len(runs), 0, 0, 0, time.UTC)
			runs = append(runs, r)
		}
	}
	return runs
}

// received holds what peers published under the default policy.
type received struct{ commonstest.Records }

func (p *received) add(organisation string, runs []model.Run) {
	drafts, _ := share.Prepare(runs, share.Policy{Mode: share.Both, MinimumRuns: 3}, share.NewPseudonymizer([]byte(organisation)), lookup)
	for _, d := range drafts {
		r := &commons.Record{ID: sha256.Sum256(fmt.Append(nil, organisation, d.Key)), Author: peer.ID(organisation), Organisation: organisation}
		r.Topic, r.Kind, r.Key, r.Body = d.Topic, d.Kind, d.Key, d.Body
		p.Records = append(p.Records, r)
	}
}

type noRuntimeModels struct{}

func (noRuntimeModels) For(model.Topic, commons.Writer, func(*predict.Weights) error) (usable, skipped []commons.RuntimeModel, err error) {
	return nil, nil, nil
}
