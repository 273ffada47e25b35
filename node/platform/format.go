package platform

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/karasu-project/karasu/node/base/terminal"
	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
)

type object = map[string]any

// Format returns the plan as spark-conf, env, sbatch, emr, databricks, dataproc, spark-operator, emr-serverless or glue,
// without a final newline. All but the first three are JSON to merge into the user's own definition;
// scripts/formats checks them against the platforms' schemas.
func (p *Plan) Format(name string) (string, error) {
	if err := p.checkFormat(name); err != nil {
		return "", err
	}
	p.target = p.targetOf(name)
	if err := p.checkLimits(name); err != nil {
		return "", err
	}
	switch name {
	case "spark-conf":
		return p.sparkConf()
	case "env":
		return p.env(), nil
	case "sbatch":
		return p.sbatch()
	}
	build := map[string]func() (object, error){
		"emr": p.emr, "databricks": p.databricks, "dataproc": p.dataproc, "spark-operator": p.operator, "emr-serverless": p.emrServerless, "glue": p.glue,
	}[name]
	if build == nil {
		return "", fmt.Errorf("unknown format %q", name)
	}
	fragment, err := build()
	if err != nil {
		return "", err
	}
	text, err := json.MarshalIndent(fragment, "", "  ")
	return string(text), err
}

func (p *Plan) sparkConf() (string, error) {
	properties, err := p.properties()
	var words []string
	for _, key := range slices.Sorted(maps.Keys(properties)) {
		value := properties[key]
		if key != keyMaster { // quotes around local[4] would reach Spark from a command substitution
			value = terminal.ShellWord(value)
		}
		words = append(words, "--conf", key+"="+value)
	}
	return strings.Join(words, " "), err
}

func (p *Plan) env() string {
	lines := Environment(p.configuration)
	if p.TrialEnvironment != nil {
		lines = p.TrialEnvironment(p.configuration)
	}
	for i, line := range lines {
		name, value, _ := strings.Cut(line, "=")
		lines[i] = name + "=" + terminal.ShellWord(value)
	}
	return strings.Join(lines, "\n")
}

// emr returns part of a RunJobFlow request.
func (p *Plan) emr() (object, error) {
	properties, err := p.clusterProperties("aws-emr")
	out := object{}
	if c := p.configuration; p.onNodes && !p.keepsLimits {
		out["Instances"] = object{"InstanceGroups": []object{{"InstanceRole": "CORE", "InstanceType": c.GetMachineType(), "InstanceCount": c.GetScaleOut()}}}
	}
	if len(properties) > 0 {
		out["Configurations"] = []object{{"Classification": "spark-defaults", "Properties": properties}}
	}
	return out, err
}

// databricks returns part of a job's new_cluster. Databricks runs one executor per worker.
func (p *Plan) databricks() (object, error) {
	if p.keepsLimits {
		return object{}, nil
	}
	c := p.configuration
	out := object{"num_workers": c.GetScaleOut()}
	if p.analysis.GetDynamicAllocation() && c.GetScaleOut() > 1 {
		out = object{"autoscale": object{"min_workers": 1, "max_workers": c.GetScaleOut()}}
		p.note("min_workers is 1; keep your own value if it is below max_workers")
	}
	if !p.onNodes {
		p.note("the job's machine type is unknown; choose a node_type_id that holds one %s", c.GetMachineType())
		return out, nil
	}
	out["node_type_id"] = c.GetMachineType()
	m, err := p.machine("aws-databricks", "azure-databricks", "gcp-databricks")
	if err != nil {
		return nil, err
	}
	if volume := p.databricksVolume(m); volume != nil {
		out["aws_attributes"] = volume
	}
	return out, nil
}

// dataproc returns part of a Cluster resource, or of a Batch on Dataproc Serverless.
func (p *Plan) dataproc() (object, error) {
	if p.target.Name == cluster.DataprocServerless {
		properties, err := p.properties()
		return object{"runtimeConfig": object{"properties": properties}}, err
	}
	properties, err := p.clusterProperties("gcp-dataproc")
	if err != nil {
		return nil, err
	}
	config, prefixed := object{}, object{}
	if c := p.configuration; p.onNodes && !p.keepsLimits {
		config["workerConfig"] = object{"numInstances": c.GetScaleOut(), "machineTypeUri": c.GetMachineType()}
	}
	for key, value := range properties {
		prefixed["spark:"+key] = value
	}
	if len(prefixed) > 0 {
		config["softwareConfig"] = object{"properties": prefixed}
	}
	return object{"config": config}, nil
}

// operator returns a merge patch for a SparkApplication. The operator's typed fields take
// precedence over sparkConf, so a value is set in both.
func (p *Plan) operator() (object, error) {
	properties, err := p.properties()
	if err != nil {
		return nil, err
	}
	delete(properties, KeyTotalCores)
	executor, dynamic := object{}, object{}
	for key, value := range properties {
		field := key[strings.LastIndex(key, ".")+1:]
		switch key {
		case KeyInstances, KeyCores:
			executor[field], err = strconv.Atoi(value)
		case KeyMemory, KeyOverhead:
			executor[field] = value
		case KeyMinExecutors, KeyMaxExecutors, KeyInitialExecutors:
			dynamic[field], err = strconv.Atoi(value)
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", key, err)
		}
	}
	if p.onNodes {
		executor["nodeSelector"] = object{"node.kubernetes.io/instance-type": p.configuration.GetMachineType()}
	}
	spec := object{"sparkConf": properties, "executor": executor}
	if len(dynamic) > 0 {
		spec["dynamicAllocation"] = dynamic
	}
	return object{"spec": spec}, nil
}
