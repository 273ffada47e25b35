package platform

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Plan is a recommended configuration, ready to be formatted.
type Plan struct {
	// Notes lists the assumptions that [Plan.Format] made.
	Notes []string
	// Infrastructure is the job's, if it is known. Some services accept only their own settings.
	Infrastructure string
	// Framework is the job's. If it is empty, Spark is assumed.
	Framework string
	// TrialOptions, unless nil, returns the options of Slurm that the job's trials had on a size, or nil if it had none.
	TrialOptions func(model.Configuration) ([]string, error)
	// TrialEnvironment, unless nil, replaces [Environment] by the variables that the job's trials had on a size.
	TrialEnvironment func(*karasuv1.Configuration) []string

	configuration *karasuv1.Configuration
	machines      *catalog.Catalog
	// target is the platform that will read the format, and whose limits apply.
	target cluster.Platform
	// presentType is the machine type of the job's latest run, if it has one.
	presentType string
	// analysis is nil unless the configuration is its proposal.
	analysis *karasuv1.JobAnalysis
	// onNodes is false if the configuration counts executors.
	onNodes bool
	// keepsLimits is true if the job autoscales and its size is not to change. The configuration
	// is then the peak of its runs, which must not become its maximum.
	keepsLimits bool
	// keepsShape is true if the job already runs on the configuration's executors, with its own settings.
	keepsShape bool
}

// NewPlan takes the size that a recommendation's answer gives a script.
func NewPlan(r *karasuv1.RecommendResponse, machines *catalog.Catalog) (*Plan, error) {
	c := report.SizeForScripts(r.GetAnswer())
	if c == nil {
		return nil, errors.New("there is no size to recommend")
	}
	_, executors := model.ParseExecutorShape(c.GetMachineType())
	p := &Plan{configuration: c, machines: machines, onNodes: !executors}
	if to := r.GetAnalysis().GetAdvice().GetProposed(); to.GetMachineType() == c.GetMachineType() && to.GetScaleOut() == c.GetScaleOut() {
		p.analysis = r.GetAnalysis()
	}
	p.presentType = r.GetLatest().GetConfiguration().GetMachineType()
	p.keepsShape = p.presentType == c.GetMachineType() && !r.GetSearchResult()
	p.keepsLimits = p.analysis.GetDynamicAllocation() && !ResizesJob(p.analysis)
	if p.keepsLimits {
		p.note("the job autoscales, and its limits stay as they are")
	}
	return p, nil
}

func (p *Plan) note(format string, args ...any) {
	p.Notes = append(p.Notes, fmt.Sprintf(format, args...))
}

// ResizesJob reports whether advice changes the number of workers, or the machine type of nodes.
func ResizesJob(j *karasuv1.JobAnalysis) bool {
	switch j.GetAdvice().GetAction() {
	case report.ActionKeep, report.ActionNone:
		return false
	case report.ActionUndo:
		return report.UndoResizes(j)
	case report.ActionAddMemory, report.ActionReduceMemory:
		to := j.GetAdvice().GetProposed()
		_, executors := model.ParseExecutorShape(to.GetMachineType())
		return to.GetScaleOut() != j.GetScaleOut() || !executors && to.GetMachineType() != j.GetMachineType()
	}
	return true
}

// RequiredMachineType returns the job's present machine type if the recommendation is for another
// one that the format cannot select, and "" otherwise. Executors sized for other machines may not
// fit the cluster, so the recommendation must be repeated for this type.
func RequiredMachineType(format string, r *karasuv1.RecommendResponse) string {
	present := cmp.Or(r.GetCurrent(), r.GetLatest()).GetConfiguration().GetMachineType()
	_, executors := model.ParseExecutorShape(present)
	if size := report.SizeForScripts(r.GetAnswer()); format != "spark-conf" || executors || size == nil || size.GetMachineType() == present {
		return ""
	}
	return present
}

// advised returns the Spark properties that follow from the job's logs, if it has any.
func (p *Plan) advised() map[string]string {
	out, advice := map[string]string{}, p.analysis.GetAdvice()
	settings := advice.GetSettings()
	if !p.keepsLimits {
		settings = slices.Concat(advice.GetSizeSettings(), settings)
	}
	for _, s := range settings {
		out[s.GetKey()] = s.GetValue()
	}
	if out[KeyTotalCores] != "" { // the properties may be applied under another cluster manager
		out[KeyInstances] = strconv.Itoa(int(advice.GetProposed().GetExecutors()))
	}
	return out
}

// properties returns the advised properties, or else derives them from the configuration.
func (p *Plan) properties() (map[string]string, error) {
	if out := p.advised(); len(out) > 0 || p.keepsLimits {
		return out, nil
	}
	if shape, isShape := model.ParseExecutorShape(p.configuration.GetMachineType()); isShape {
		return p.executorProperties(shape)
	}
	return p.nodeProperties()
}

// clusterProperties returns the properties of a cluster definition. Given machines, a managed
// service sizes executors itself.
func (p *Plan) clusterProperties(infrastructure string) (map[string]string, error) {
	if !p.onNodes {
		p.note("the job's machine type is unknown, so only executors are set; import its logs with --machine-type to size the cluster")
		return p.properties()
	}
	_, err := p.machine(infrastructure)
	return p.advised(), err
}

func (p *Plan) machine(infrastructures ...string) (catalog.MachineType, error) {
	for _, infrastructure := range infrastructures {
		if m, err := p.machines.Lookup(infrastructure, p.configuration.GetMachineType()); err == nil {
			return m, nil
		}
	}
	return catalog.MachineType{}, fmt.Errorf("the recommended machine type %s is not in the catalog of %s; choose another format or --infrastructure",
		p.configuration.GetMachineType(), cmp.Or(strings.Join(infrastructures, ", "), "any cloud"))
}
