package spark

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/lazyregexp"
	"github.com/karasu-project/karasu/store/internal/sparkcluster"
)

// Managed services, as [model.Cluster.Platform] names them.
const (
	databricks    = "databricks"
	emr           = "emr"
	emrServerless = "emr-serverless"
	glue          = "glue"
	dataproc      = "dataproc"
)

const (
	usageTags = "spark.databricks.clusterUsageTags."
	maxTags   = 64
)

// servicePrefixes start settings that only the service sets. Plain "spark.databricks." is not
// one: open-source Delta Lake uses it everywhere.
var servicePrefixes = []struct{ prefix, service string }{
	{usageTags, databricks}, {"spark.databricks.workerNodeTypeId", databricks}, {"spark.databricks.driverNodeTypeId", databricks},
	{"spark.databricks.clusterSource", databricks},
	{"spark.emr.", emr}, {"spark.sql.emr.", emr}, {"spark.emr-serverless.", emrServerless},
	{"spark.glue.JOB_RUN_ID", glue}, {"spark.glue.GLUE_VERSION", glue}, {"spark.dataproc.", dataproc},
}

func (v *environment) detectServices(e environmentUpdate) {
	if v.services == nil {
		v.services = make(map[string]bool)
	}
	mark := func(service string, found bool) {
		if found {
			v.services[service] = true
		}
	}
	for name := range e.Spark {
		for _, s := range servicePrefixes {
			mark(s.service, strings.HasPrefix(name, s.prefix))
		}
	}
	mark(databricks, e.Spark["spark.app.name"] == "Databricks Shell")
	mark(emr, e.System["EMR_CLUSTER_ID"] != "")
	mark(emrServerless, strings.Contains(e.Spark["spark.master"], emrServerless))
	mark(dataproc, strings.Contains(e.Spark["spark.yarn.tags"], "dataproc_"))
}

// platform returns where the application ran, as far as settings and version show it.
func (v *environment) platform(version string) string {
	onEMR := v.services[emr] || strings.Contains(version, "-amzn-")
	switch {
	case v.services[databricks]:
		worker, _ := v.machineTypes()
		provider := cmp.Or(v.property(usageTags+"cloudProvider"), v.property("spark.databricks.cloudProvider"))
		if cloud := cmp.Or(slug(provider), cloudOf(worker)); cloud != "" {
			return databricks + "-" + cloud
		}
		return databricks
	case v.services[glue]:
		return glue
	case v.services[emrServerless]:
		return emrServerless
	case onEMR && v.manager() == "kubernetes":
		return "emr-eks"
	case onEMR:
		return emr
	case v.dataprocServerless():
		return "dataproc-serverless"
	case v.services[dataproc]:
		return dataproc
	}
	return ""
}

func (v *environment) dataprocServerless() bool {
	return sparkcluster.IsDataprocServerless(v.property("spark.master"))
}

var (
	secretKey      = lazyregexp.New(`(?i)secret|password|token|credential|(?:access|api)[._-]?key`)
	jobClusterName = lazyregexp.New(`^job-(\d+)-run-\d+(?:-(.+))?$`)
)

// readTags keeps Databricks cluster tags, Kubernetes labels and YARN tags. The derived tags come
// first, so the limit never drops them, and the executors' labels last.
func (v *environment) readTags(settings map[string]string) {
	found := make(map[string]string)
	var list []struct {
		Key   string `json:"key"`
		Value string `json:"value"`
	}
	if decode([]byte(settings[usageTags+"clusterAllTags"]), &list) == nil { // absent or redacted otherwise
		for _, t := range list {
			found[t.Key] = t.Value
		}
	}
	for name, value := range settings {
		if label, ok := strings.CutPrefix(name, "spark.kubernetes.driver.label."); ok {
			found[label] = value
		}
	}
	found["yarn"] = settings["spark.yarn.tags"]
	v.deriveTags(settings, found)
	for _, key := range slices.Sorted(maps.Keys(found)) {
		v.tag(key, found[key])
	}
	for _, name := range slices.Sorted(maps.Keys(settings)) {
		label, ok := strings.CutPrefix(name, "spark.kubernetes.executor.label.")
		namesJobs := label == model.TagJob || label == model.TagJobID || label == model.TagCluster || label == model.TagCompute
		if ok && !namesJobs {
			v.tag(label, settings[name])
		}
	}
	v.spot = v.spot || onSpot(settings)
}

func (v *environment) deriveTags(settings, found map[string]string) {
	cluster := cmp.Or(settings[usageTags+"clusterName"], found["ClusterName"])
	job := cmp.Or(found["RunName"], settings["spark.glue.JOB_NAME"],
		found["sparkoperator.k8s.io/scheduled-app-name"], found["sparkoperator.k8s.io/app-name"])
	id := found["JobId"]
	if m := jobClusterName.FindStringSubmatch(cluster); m != nil {
		id = cmp.Or(id, m[1])
		// A Databricks job can have several named clusters, each sized on its own.
		if key := m[2]; job != "" && key != "" && !strings.EqualFold(key, "job_cluster") && key != job+"_cluster" {
			job += "/" + key
		}
	}
	v.tag(model.TagJob, job)
	v.tag(model.TagJobID, id)
	v.tag(model.TagCluster, cluster)
	switch source := settings["spark.databricks.clusterSource"]; {
	case source == "JOB", id != "" && v.services[databricks]:
		v.tag(model.TagCompute, "jobs")
	case source == "UI", source == "API":
		v.tag(model.TagCompute, "all-purpose")
	}
}

// tag keeps the first value of a key.
func (v *environment) tag(key, value string) {
	key, value = cleanName(key), cleanName(value)
	if key == "" || value == "" || v.tags[key] != "" || len(v.tags) >= maxTags || secretKey.MatchString(key) {
		return
	}
	if v.tags == nil {
		v.tags = make(map[string]string)
	}
	v.tags[key] = value
}

// dynamic reports whether the number of executors followed the load.
func (v *environment) dynamic() bool {
	return sparkcluster.Autoscales(v.properties)
}

// cloudOf tells the cloud by the form of its machine types: m6gd.2xlarge,
// Standard_E8s_v3, n2-highmem-8.
func cloudOf(machineType string) string {
	switch {
	case strings.HasPrefix(machineType, "Standard_"):
		return "azure"
	case strings.Contains(machineType, "."):
		return "aws"
	case strings.Count(machineType, "-") == 2:
		return "gcp"
	}
	return ""
}

func slug(s string) string {
	s = strings.ToLower(s)
	if len(s) > 20 || strings.ContainsFunc(s, func(r rune) bool { return !(r >= 'a' && r <= 'z') }) {
		return ""
	}
	return s
}

// machineTypes returns the machine types of workers and driver, where they are told.
func (v *environment) machineTypes() (worker, driver string) {
	valid := func(names ...string) string {
		for _, name := range names {
			t := v.property(name)
			if t != "" && (model.Configuration{MachineType: t, ScaleOut: 1}).Validate() == nil {
				return t
			}
		}
		return ""
	}
	return valid("spark.databricks.workerNodeTypeId", "spark.databricks.clusterUsageTags.clusterNodeType"),
		valid("spark.databricks.driverNodeTypeId", "spark.databricks.clusterUsageTags.driverNodeType")
}
