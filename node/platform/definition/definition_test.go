package definition

import (
	"context"
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"connectrpc.com/connect"
	"go.yaml.in/yaml/v3"
	"pgregory.net/rapid"

	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// <a|b> marks a value that changes from a to b.
var marker = regexp.MustCompile(`<([^|<>]*)\|([^|<>]*)>`)

const (
	application = "apiVersion: sparkoperator.k8s.io/v1beta2\n"
	coreGroup   = `"Instances": {"InstanceGroups": [{"InstanceRole": "CORE", "InstanceType": "m5.xlarge", "InstanceCount": 4}]}`
)

var cases = []struct{ name, format, present, to, reason, text string }{
	{"task groups shrink first", "emr", "20 m5.xlarge", "10 r6i.xlarge", "", `{"Instances": {"InstanceGroups": [
		{"InstanceRole": "MASTER", "InstanceType": "m5.xlarge", "InstanceCount": 1},
		{"InstanceRole": "CORE", "InstanceType": "<m5|r6i>.xlarge", "InstanceCount": 2},
		{"InstanceRole": "TASK", "Market": "SPOT", "InstanceType": "<m5|r6i>.xlarge", "InstanceCount": <18|8>}]}}`},
	{"replication", "emr", "8 m5.xlarge", "1", "allow 3", `{"Instances": {"InstanceCount": <9|4>, "SlaveInstanceType": "m5.xlarge"},
		"Configurations": [{"Classification": "hdfs-site", "Properties": {"dfs.replication": "3"}}]}`},
	{"fleet", "emr", "10 m5.xlarge", "3", "", `{"Instances": {"InstanceFleets": [{"InstanceFleetType": "CORE", "TargetOnDemandCapacity": <16|8>, "TargetSpotCapacity": <24|4>,
		"InstanceTypeConfigs": [{"InstanceType": "m5.xlarge", "WeightedCapacity": 4}, {"InstanceType": "m5a.xlarge", "WeightedCapacity": 4}]}]}}`},
	{"mixed fleet", "emr", "0", "3", "different sizes", `{"Instances": {"InstanceFleets": [{"InstanceFleetType": "CORE", "TargetSpotCapacity": 8,
		"InstanceTypeConfigs": [{"InstanceType": "m5.xlarge"}, {"InstanceType": "m5.4xlarge"}]}]}}`},
	{"managed scaling", "emr", "20 m5.xlarge", "2", "allow 6", `{` + coreGroup + `, "ManagedScalingPolicy": {"ComputeLimits":
		{"UnitType": "Instances", "MinimumCapacityUnits": 2, "MaximumCoreCapacityUnits": 6, "MaximumCapacityUnits": <20|6>}}}`},
	{"Arm", "emr", "4 m5.xlarge", "2 m6g.xlarge", "cannot safely replace m5.xlarge: only common types", `{` + coreGroup + `}`},
	{"sized executors", "emr", "4 m5.xlarge", "2 c5.xlarge", "cannot safely replace m5.xlarge: the definition ties", `{` + coreGroup + `, "Steps": [{"HadoopJarStep": {"Args": ["--executor-memory", "10g"]}}]}`},
	{"job cluster", "databricks", "8 m5d.xlarge", "12 r5d.xlarge", "", `{"job_clusters": [{"new_cluster":
		{"num_workers": "<8|12>", "node_type_id": "<m5d|r5d>.xlarge", "driver_node_type_id": "m5d.xlarge"}}]}`},
	{"implicit driver", "databricks", "8 m5d.xlarge", "4 c5d.xlarge", "cannot safely", `{"num_workers": 8, "node_type_id": "m5d.xlarge"}`},
	{"pool", "databricks", "8", "2", "allow 4", `{"instance_pool_id": "p", "autoscale": {"min_workers": 3, "max_workers": <8|4>}}`},
	{"ceiling", "databricks", "8", "12", "allow 8", `{"instance_pool_id": "p", "autoscale": {"min_workers": 3, "max_workers": 8}}`},
	{"policy", "databricks", "8 Standard_D4ds_v5", "4", "policy", `{"num_workers": 8, "node_type_id": "Standard_D4ds_v5", "policy_id": "p"}`},
	{"single node", "databricks", "0", "4", "no usable number", `{"num_workers": 0, "node_type_id": "m5d.xlarge"}`},
	{"template", "databricks", "0", "4", "whole number", `{"num_workers": "${var.secret}", "node_type_id": "m5d.xlarge"}`},
	{"secondary workers", "dataproc", "10 n2-standard-4", "5 n2-highmem-4", "", `{"config": {"secondaryWorkerConfig": {"numInstances": <6|1>},
		"workerConfig": {"numInstances": 4, "machineTypeUri": "zones/a/machineTypes/n2-<standard|highmem>-4"}}}`},
	{"two primary workers", "dataproc", "4 n2-standard-4", "1", "allow 2", `{"worker_config": {"num_instances": <4|2>, "machine_type_uri": "n2-standard-4"}}`},
	{"autoscaling policy", "dataproc", "0", "2", "policy", `{"autoscalingConfig": {"policyUri": "p"}, "workerConfig": {"numInstances": 4, "machineTypeUri": "n2-standard-4"}}`},
	{"template parameter", "dataproc", "0", "6", "the parameter WORKERS replaces", workflowTemplate("2", "WORKERS", "workerConfig.numInstances")},
	{"secondary workers' parameter", "dataproc", "0", "6", "the parameter SPOT replaces", workflowTemplate("2", "SPOT", "secondary_worker_config.num_instances")},
	{"invalid parameter name", "dataproc", "0", "6", "a parameter replaces", workflowTemplate("2", "a secret", "workerConfig.numInstances")},
	{"other parameter", "dataproc", "2 n2-standard-4", "6", "", workflowTemplate("<2|6>", "MASTERS", "masterConfig.numInstances")},
	{"driver", "glue", "9 exec-8c-32g", "4", "", `{"WorkerType": "G.2X", "NumberOfWorkers": <10|5>}`},
	{"streaming", "glue", "0", "4", "batch jobs", `{"Command": {"Name": "gluestreaming"}, "WorkerType": "G.2X", "NumberOfWorkers": 10}`},
	{"initial executors", "emr-serverless", "20 exec-2c-16g", "2", "allow 3", `{"jobDriver": {"sparkSubmit":
		{"sparkSubmitParameters": "--executor-cores 2 --conf spark.dynamicAllocation.maxExecutors=<20|3> --conf a=20"}}}`},
	{"no maximum", "emr-serverless", "0", "2", "maxExecutors", `{"jobDriver": {"sparkSubmit": {"entryPoint": "a.py"}}}`},
	{"templated cores", "spark-conf", "0", "3", "plain", `{"spark.master": "yarn", "spark.executor.instances": 8, "spark.executor.cores": "${CORES}", "spark.executor.memory": "4g"}`},
	{"templated memory", "spark-conf", "0", "3", "plain", `{"spark.master": "yarn", "spark.executor.instances": 8, "spark.executor.cores": 2, "spark.executor.memory": "${MEM}"}`},
	{"standalone", "spark-conf", "8 exec-2c-4g", "3", "", `{"spark.master": "spark://a", "spark.cores.max": <16|6>, "spark.executor.cores": 2, "spark.executor.memory": "4g"}`},
	{"comments", "spark-operator", "8 exec-1c-14g", "12", "", application +
		"spec:\n  type: Python # 8\n  executor: {é: 😀, instances: <8|12>, memory: 10g}\n\n  sparkConf:\n    spark.executor.instances: '<8|12>'\n"},
	{"merge key", "spark-operator", "8 exec-2c-11g", "4", "", application + "spec:\n  driver: &d {cores: 2, memory: 10g}\n  executor:\n    <<: *d\n    instances: <8|4>\n"},
	{"empty documents", "glue", "9 exec-8c-32g", "4", "", "# a\nWorkerType: G.2X\nNumberOfWorkers: <10|5>\n---\n# b\n---\n"},
	{"other executors", "glue", "9 exec-8c-32g", "4 exec-4c-16g", "cores and memory are never edited", `{"WorkerType": "G.2X", "NumberOfWorkers": 10}`},
	{"other format", "emr", "0", "4", "not a request of this platform's API", `{"WorkerType": "G.2X", "NumberOfWorkers": 10}`},
	{"anchor", "spark-operator", "8 exec-8c-11g", "4", "anchor", application + "spec:\n  executor: {instances: &n 8, cores: *n, memory: 10g}\n"},

	{"capital boolean", "spark-operator", "16 exec-1c-11g", "4", "", executors("2") + "  dynamicAllocation: {enabled: True, maxExecutors: <16|4>}\n"},
	{"YAML 1.1 boolean", "spark-operator", "16 exec-1c-11g", "4", "", executors("2") + "  dynamicAllocation: {enabled: yes, maxExecutors: <16|4>}\n"},
	{"templated boolean", "spark-operator", "0", "4", "neither true nor false", executors("2") + "  sparkConf: {spark.dynamicAllocation.enabled: $DYNAMIC}\n"},
	{"other documents", "spark-operator", "16 exec-1c-11g", "4", "", "kind: Claim\n---\n" + executors("<16|4>") + "---\nkind: Service\n"},
	{"unrelated repeated key", "spark-operator", "16 exec-1c-11g", "4", "", executors("<16|4>") + "  sparkConf: {a: 1, a: 2}\n"},
	{"repeated count", "spark-operator", "0", "4", "repetition near line 4", executors("16") + "  executor: {instances: 16, memory: 10g}\n"},
	{"repeated role", "emr", "0", "2", "repeated key", `{"Instances": {"InstanceGroups": [{"InstanceRole": "CORE", "InstanceRole": "MASTER", "InstanceType": "m5.xlarge", "InstanceCount": 4}]}}`},
	{"default memory", "spark-operator", "8 exec-1c-1.5g", "4", "", application + "spec:\n  executor: {instances: <8|4>}\n"},
	{"templated type", "databricks", "16", "4", "", "new_cluster:\n  node_type_id: ${var.type}\n  num_workers: <16|4>\n"},
	{"custom type", "dataproc", "8", "4", "", `{"workerConfig": {"numInstances": <8|4>, "machineTypeUri": "custom-6-23040"}}`},
	{"custom and other type", "dataproc", "0", "4", "different machine types", `{"workerConfig": {"numInstances": 8, "machineTypeUri": "custom-6-23040"},
		"secondaryWorkerConfig": {"numInstances": 2, "machineTypeUri": "n2-standard-4"}}`},
	{"dynamic by default", "emr-serverless", "0", "4", "on by default", `{"jobDriver": {"sparkSubmit": {"sparkSubmitParameters": "--conf spark.executor.instances=16"}}}`},
	{"batch without properties", "dataproc", "0", "4", "on by default", `{"pyspark_batch": {"main_python_file_uri": "a.py"}}`},
	{"only cores missing", "spark-conf", "0", "4", "a plain value for spark.executor.cores", `{"spark.master": "yarn", "spark.executor.instances": 8, "spark.executor.memory": "4g"}`},
	{"memory-optimised Glue", "glue", "9 exec-4c-32g", "4", "", `{"WorkerType": "R.1X", "NumberOfWorkers": <10|5>}`},

	{"step's executors", "emr", "4 m5.xlarge", "10", "", emrStep("<4|10>", `"--num-executors", "<8|20>", "--conf", "spark.dynamicAllocation.minExecutors=<2|5>"`)},
	{"executors in a script", "emr", "4 m5.xlarge", "2", "", emrStep("<4|2>", `"-c", "spark-submit --num-executors=<7|3> a.py"`)},
	{"no limit", "emr", "4 m5.xlarge", "2", "", emrStep("<4|2>", `"--conf", "spark.dynamicAllocation.maxExecutors=10000"`)},
	{"templated executors", "emr", "4 m5.xlarge", "10", "--num-executors must change", emrStep("4", `"--num-executors", "$N"`)},
	{"escaped executors", "emr", "4 m5.xlarge", "10", "escaped", emrStep("4", `"spark-submit --num-executors 4 \"a.py\""`)},
	{"program's own count", "emr", "4 m5.xlarge", "10", "num_workers repeats", emrStep("4", `"a.py", "--num_workers", "4"`)},
	{"cluster's executors", "dataproc", "8 n2-standard-4", "4", "", `{"workerConfig": {"numInstances": <8|4>, "machineTypeUri": "n2-standard-4"},
		"softwareConfig": {"properties": {"spark:spark.executor.instances": "<16|8>"}}}`},
	{"total cores", "databricks", "8 m5d.xlarge", "12", "spark.cores.max must change", `{"num_workers": 8, "node_type_id": "m5d.xlarge", "spark_conf": {"spark.cores.max": "32"}}`},
	{"gang", "spark-operator", "16 exec-1c-11g", "4", "", executors("<16|4>") +
		`  driver: {annotations: {yunikorn.apache.org/task-groups: '[{"minMember": 1}, {"minMember": <16|4>}]'}}`},
	{"gang in another document", "spark-operator", "16 exec-1c-11g", "4", "", executors("<16|4>") + "---\nkind: PodGroup\nspec: {minMember: <17|5>}\n"},
	{"gang of another size", "spark-operator", "16 exec-1c-11g", "4", "minMember must change", executors("16") + "---\nspec: {minMember: 9}\n"},
	{"gang's resources", "spark-operator", "16 exec-1c-11g", "4", "total resources", executors("16") + "  batchSchedulerOptions: {resources: {cpu: 17}}\n"},
	{"cluster mode", "emr", "4 m5.xlarge", "1", "allow 2", emrStep("<4|2>", `"--deploy-mode", "cluster"`)},

	{"known settings", "emr", "4 m5.xlarge", "4 m6i.xlarge", "", `{"ReleaseLabel": "emr-6.6.0", "Tags": [{"Key": "a"}], ` + strings.Replace(coreGroup, "m5", "<m5|m6i>", 1) + `,
		"Steps": [{"HadoopJarStep": {"Args": ["spark-submit", "--class", "A", "--conf", "spark.sql.ansi.enabled=true", "a.jar", "--day", "1"]}}]}`},
	{"early release", "emr", "4 m5.xlarge", "4 m6i.xlarge", "release", `{"ReleaseLabel": "emr-6.5.0", ` + coreGroup + `}`},
	{"no release has it", "emr", "4 m6g.xlarge", "4 m9g.xlarge", "release", `{` + strings.Replace(coreGroup, "m5", "m6g", 1) + `}`},
	{"unknown setting", "emr", "4 m5.xlarge", "4 r5.xlarge", "InventedNextYear on line 1", `{"InventedNextYear": 1, ` + coreGroup + `}`},
	{"bootstrap script", "emr", "4 m5.xlarge", "4 r5.xlarge", "BootstrapActions", `{"BootstrapActions": [{"Name": "a"}], ` + coreGroup + `}`},
	{"unknown option", "emr", "4 m5.xlarge", "4 r5.xlarge", "Args", emrStep("4", `"--properties-file", "a.conf", "a.py"`)},
	{"program's threads", "emr", "4 m5.xlarge", "4 r5.xlarge", "Args", emrStep("4", `"a.py", "--threads", "3"`)},
	{"task cores", "databricks", "4 m5d.2xlarge", "8 m5d.xlarge", "spark.task.cpus", databricksWith("m5d.2xlarge", `"spark_conf": {"spark.task.cpus": "8"}`)},
	{"Python's memory", "databricks", "4 m5d.2xlarge", "8 m5d.xlarge", "pyspark.memory", databricksWith("m5d.2xlarge", `"spark_conf": {"spark.executor.pyspark.memory": "20g"}`)},
	{"fallback types", "databricks", "4 m5d.2xlarge", "8 r5d.xlarge", "flexibility", databricksWith("m5d.2xlarge", `"worker_node_type_flexibility": {"alternate_node_type_ids": ["m5ad.2xlarge"]}`)},
	{"local disk without its letter", "databricks", "4 Standard_E8as_v4", "4 Standard_E8s_v5", "same local disks", databricksWith("Standard_E8as_v4", `"spark_version": "15.4"`)},
}

func executors(instances string) string {
	return application + "spec:\n  executor: {instances: " + instances + ", memory: 10g}\n"
}

func emrStep(workers, arguments string) string {
	return `{` + strings.Replace(coreGroup, "4", workers, 1) + `, "Steps": [{"HadoopJarStep": {"Args": ["spark-submit", ` + arguments + `]}}]}`
}

func workflowTemplate(workers, parameter, field string) string {
	return fmt.Sprintf(`{"placement": {"managedCluster": {"config": {"workerConfig": {"numInstances": %s, "machineTypeUri": "n2-standard-4"}}}},
		"parameters": [{"name": %q, "fields": ["placement.managedCluster.config.%s"]}]}`, workers, parameter, field)
}

func databricksWith(machineType, setting string) string {
	return fmt.Sprintf(`{"num_workers": 4, "node_type_id": %q, "driver_node_type_id": %[1]q, %s}`, machineType, setting)
}

func resize(format, text, to string) (*karasuv1.ResizeDefinitionResponse, error) {
	c := new(karasuv1.Configuration)
	_, _ = fmt.Sscan(to, &c.ScaleOut, &c.MachineType) // the machine type is optional
	res, err := Service{catalog.Builtin()}.ResizeDefinition(context.Background(), connect.NewRequest(&karasuv1.ResizeDefinitionRequest{Format: format, Definition: text, Configuration: c}))
	if err != nil {
		return nil, err
	}
	return res.Msg, nil
}

func size(c *karasuv1.Configuration) string {
	return strings.TrimSpace(fmt.Sprint(c.GetScaleOut(), " ", c.GetMachineType()))
}

func TestResize(t *testing.T) {
	for _, c := range cases {
		for _, text := range []string{c.text, byteOrderMark + strings.ReplaceAll(c.text, "\n", "\r\n")} {
			got, err := resize(c.format, marker.ReplaceAllString(text, "$1"), c.to)
			if got.GetDefinition() != marker.ReplaceAllString(text, "$2") || size(got.GetPresent()) != c.present ||
				!strings.Contains(got.GetReason(), c.reason) || c.reason == "" && size(got.GetApplied())[0] != c.to[0] {
				t.Errorf("%s: %v %v", c.name, got, err)
			}
		}
	}
}

func TestOnlyTheSizeChanges(t *testing.T) {
	counts := regexp.MustCompile(`((?:InstanceCount|Target\w+Capacity|MaximumCapacityUnits|(?:num|max)_workers|[iI]nstances|NumberOfWorkers|(?:min|max)Executors|cores\.max|minMember|num-executors)[\\":=,\s-]+)\d+`)
	rapid.Check(t, func(t *rapid.T) {
		c := rapid.SampledFrom(cases).Draw(t, "case")
		var doc map[string]any
		if strings.Contains(c.name, "repeated") || strings.Contains(c.name, "document") {
			t.Skip("a map cannot hold it")
		}
		if err := yaml.Unmarshal([]byte(marker.ReplaceAllString(c.text, "$1")), &doc); err != nil {
			t.Fatal(err)
		}
		for _, key := range []string{"A", "z"} {
			doc[key] = []any{"x" + rapid.String().Draw(t, "string"), rapid.Int64().Draw(t, "number"), nil}
		}
		encoded, err := rapid.SampledFrom([]func(any) ([]byte, error){json.Marshal, yaml.Marshal}).Draw(t, "encoding")(doc)
		if err != nil {
			t.Fatal(err)
		}
		text := string(encoded)
		got, err := resize(c.format, text, fmt.Sprint(rapid.IntRange(1, 120).Draw(t, "workers")))
		if err != nil || size(got.GetPresent()) != c.present || counts.ReplaceAllString(got.GetDefinition(), "$1") != counts.ReplaceAllString(text, "$1") {
			t.Fatalf("%s became %v: %v", text, got, err)
		}
		checkRoundTrip(t, c.format, text, got)
	})
}

// checkRoundTrip checks that the result has the applied size, and that the present one changes nothing.
func checkRoundTrip(t rapid.TB, format, text string, got *karasuv1.ResizeDefinitionResponse) {
	checkEdits(t, text, got)
	if got.GetApplied() == nil {
		if got.GetDefinition() != text || got.GetReason() == "" {
			t.Fatalf("rejected, but changed or without a reason: %v", got)
		}
		return
	}
	for text, own := range map[string]string{text: size(got.GetPresent()), got.GetDefinition(): size(got.GetApplied())} {
		if again, err := resize(format, text, own); again.GetDefinition() != text || size(again.GetPresent()) != own {
			t.Fatalf("%s is not of size %s: %v %v", text, own, again, err)
		}
	}
}

func TestLeadingEmptyDocument(t *testing.T) {
	const text = "---\n# a template that rendered nothing\n---\nWorkerType: G.1X\nNumberOfWorkers: "
	if got, err := resize("glue", text+"10", "4"); got.GetDefinition() != text+"5" {
		t.Error(got, err)
	}
}

func TestErrorsQuoteNothing(t *testing.T) {
	for _, text := range []string{"", "secret", `{"a": secret}`, `{"a": 1} secret`, "a: *secret", "---\n---\n", "a: 1\n---\n---\nb: secret", "a: 1\n---\nb: [secret", "a: &secret [*secret]"} {
		if _, err := resize("emr", text, "2"); err == nil || strings.Contains(err.Error(), "secret") {
			t.Errorf("%q: %v", text, err)
		}
	}
}

func FuzzResize(f *testing.F) {
	for _, c := range cases {
		f.Add(c.format, marker.ReplaceAllString(c.text, "$1"))
	}
	f.Fuzz(func(t *testing.T, format, text string) {
		if got, err := resize(format, text, "5"); err == nil {
			checkRoundTrip(t, format, text, got)
		}
	})
}
