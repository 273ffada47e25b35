// Package definition reads and changes the size in a platform's cluster or job definition. It
// replaces values in the source text and adds none, so all other bytes stay as they are.
// Definitions may hold secrets: no error or reason quotes their values.
package definition

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/platform"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// format describes one platform's definitions.
type format struct {
	read func(*layout, value)
	// settings lists what does not depend on the machine type; nil if the type never changes.
	settings *vocabulary
	// recognises finds the definition among several documents; nil if it must stand alone.
	recognises func(value) bool
}

var formats = map[string]format{
	"emr":            {read: (*layout).emr, settings: emrSettings},
	"databricks":     {read: (*layout).databricks, settings: databricksSettings},
	"dataproc":       {read: (*layout).dataproc, settings: dataprocSettings},
	"glue":           {read: (*layout).glue},
	"emr-serverless": {read: (*layout).emrServerless},
	"spark-operator": {read: (*layout).sparkApplication, recognises: isSparkApplication},
	"spark-conf":     {read: (*layout).sparkConf},
}

// choose returns the document that defines the job.
func (f format) choose(documents []value) (value, error) {
	if len(documents) == 1 {
		return documents[0], nil
	}
	if f.recognises == nil {
		return value{}, errors.New("must be a single JSON or YAML object")
	}
	jobs := slices.DeleteFunc(slices.Clone(documents), func(d value) bool { return !f.recognises(d) })
	if len(jobs) != 1 {
		return value{}, fmt.Errorf("must hold exactly one application, but has %d; give each its own file", len(jobs))
	}
	return jobs[0], nil
}

// Service implements the DefinitionService.
type Service struct{ Catalog *catalog.Catalog }

// ResizeDefinition implements the DefinitionService.
func (s Service) ResizeDefinition(_ context.Context, req *connect.Request[karasuv1.ResizeDefinitionRequest]) (*connect.Response[karasuv1.ResizeDefinitionResponse], error) {
	source, to := req.Msg.GetDefinition(), req.Msg.GetConfiguration()
	f, known := formats[req.Msg.GetFormat()]
	switch {
	case !known:
		return nil, &model.FieldError{Field: "format", Problem: "must be emr, emr-serverless, databricks, dataproc, glue, spark-operator or spark-conf"}
	case len(source) > platform.MaxDefinitionBytes:
		return nil, &model.FieldError{Field: "definition", Problem: "is larger than 1 MiB"}
	case to != nil && (to.GetScaleOut() < 1 || to.GetScaleOut() > model.MaxScaleOut):
		return nil, &model.FieldError{Field: "scale_out", Problem: "is out of range"}
	}
	documents, err := parse(source)
	if err != nil {
		return nil, &model.FieldError{Field: "definition", Problem: err.Error()}
	}
	root, err := f.choose(documents)
	if err != nil {
		return nil, &model.FieldError{Field: "definition", Problem: err.Error()}
	}
	l := readUnambiguous(source, root, func(root value) *layout {
		l := &layout{catalog: s.Catalog, jobType: req.Msg.GetJobMachineType()}
		f.read(l, root)
		l.check()
		return l
	})
	if l.obstacle == "" {
		l.findFollowers(value{children: documents})
		l.findTypeTies(source, root, f.settings)
	}
	out := &karasuv1.ResizeDefinitionResponse{
		Definition: source, Reason: l.obstacle, Infrastructure: l.infrastructure,
		VaryMachineType: l.obstacle == "" && l.typeTie == "", SizeIsCeiling: l.ceiling, SizeUnconfirmed: l.inProperties,
	}
	if !l.unknown {
		out.Present = &karasuv1.Configuration{MachineType: l.machineType, ScaleOut: uint32(l.workers())}
		out.Pricing = l.checkedPricing()
	}
	if to != nil && l.obstacle == "" {
		var edits []edit
		edits, out.Applied, out.Reason = l.resize(to)
		out.Definition, out.Edits = splice(source, documents, edits)
	}
	return connect.NewResponse(out), nil
}
