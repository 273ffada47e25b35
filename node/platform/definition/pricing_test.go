package definition

import (
	"fmt"
	"strings"
	"testing"

	"connectrpc.com/connect"
	"github.com/google/go-cmp/cmp"
	"google.golang.org/protobuf/encoding/prototext"
	"google.golang.org/protobuf/testing/protocmp"

	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func emrWith(groups, rest string) string {
	const core = `{InstanceRole: CORE, InstanceType: m5.xlarge, InstanceCount: 4}`
	return fmt.Sprintf(`{Instances: {InstanceGroups: [%s, %s]}, %s}`, core, groups, rest)
}

func databricksCluster(settings string) string {
	return `{num_workers: 8, node_type_id: m5d.xlarge, ` + settings + `}`
}

func dataprocWith(settings string) string {
	return `{workerConfig: {numInstances: 4, machineTypeUri: n2-standard-4}, ` + settings + `}`
}

func glueWith(settings string) string { return `{NumberOfWorkers: 9, ` + settings + `}` }

func pricingOf(t *testing.T, format, text string) *karasuv1.Pricing {
	t.Helper()
	request := &karasuv1.ResizeDefinitionRequest{Format: format, Definition: "# YAML\n" + text}
	response, err := Service{Catalog: catalog.Builtin()}.ResizeDefinition(t.Context(), connect.NewRequest(request))
	if err != nil {
		t.Fatal(err)
	}
	if reason := response.Msg.GetReason(); reason != "" {
		t.Fatalf("the definition cannot be resized: %s", reason)
	}
	return response.Msg.GetPricing()
}

func TestPricingIsRead(t *testing.T) {
	for _, c := range []struct{ name, format, text, want string }{
		{
			"spot task nodes", "emr", emrWith(`{InstanceRole: TASK, Market: SPOT, InstanceType: m5.xlarge, InstanceCount: 6}`, ""),
			`groups {workers: 6 minimum: 1 spot: true} groups {workers: 4 minimum: 1}`,
		},
		{
			"three spot primary nodes", "emr", emrWith(`{InstanceRole: MASTER, Market: SPOT, InstanceType: r5.4xlarge, InstanceCount: 3}`, ""),
			`groups {workers: 4 minimum: 1} driver_type: "r5.4xlarge" drivers: 3 spot_driver: true`,
		},
		{
			"uniform cluster", "emr", `{Instances: {InstanceCount: 5, MasterInstanceType: r5.xlarge, SlaveInstanceType: m5.xlarge}}`,
			`groups {workers: 4 minimum: 1} driver_type: "r5.xlarge"`,
		},
		{
			"fleets", "emr", `{Instances: {InstanceFleets: [
				{InstanceFleetType: MASTER, TargetOnDemandCapacity: 1, InstanceTypeConfigs: [{InstanceType: r5.xlarge}]},
				{InstanceFleetType: CORE, TargetOnDemandCapacity: 8, TargetSpotCapacity: 24, InstanceTypeConfigs: [{InstanceType: m5.xlarge, WeightedCapacity: 4}]}]}}`,
			`groups {workers: 6 minimum: 1 spot: true} groups {workers: 2 minimum: 1} driver_type: "r5.xlarge" drivers: 1`,
		},
		{
			"Azure with Photon", "databricks", `{num_workers: 8, node_type_id: Standard_D4ds_v5, driver_node_type_id: Standard_D8ds_v5, runtime_engine: PHOTON}`,
			`driver_type: "Standard_D8ds_v5" photon: true`,
		},
		{"on demand", "databricks", databricksCluster(`aws_attributes: {availability: ON_DEMAND}`), `groups {workers: 8 minimum: 1}`},
		{
			"first on demand", "databricks", databricksCluster(`aws_attributes: {availability: SPOT_WITH_FALLBACK, first_on_demand: 3}`),
			`groups {workers: 6 spot: true} groups {workers: 2}`,
		},
		{
			"spot by default on AWS", "databricks", databricksCluster(""),
			`groups {workers: 8 spot: true} groups {} spot_driver: true`,
		},
		{
			"secondary workers", "dataproc", dataprocWith(`secondaryWorkerConfig: {numInstances: 6}, masterConfig: {numInstances: 3, machineTypeUri: zones/a/n2-highmem-8}`),
			`groups {workers: 6 minimum: 1 spot: true} groups {workers: 4 minimum: 2} driver_type: "n2-highmem-8" drivers: 3`,
		},
		{
			"standard secondary workers", "dataproc", dataprocWith(`secondaryWorkerConfig: {numInstances: 6, preemptibility: NON_PREEMPTIBLE}`),
			`groups {workers: 6 minimum: 1} groups {workers: 4 minimum: 2}`,
		},
		{"Flex", "glue", glueWith(`WorkerType: G.1X, ExecutionClass: FLEX, GlueVersion: "5.0"`), `flex: true unbilled_queue: true glue_version: 5`},
		{"Glue 6", "glue", glueWith(`WorkerType: G.1X, GlueVersion: "6.0"`), `unbilled_queue: true glue_version: 6`},
	} {
		t.Run(c.name, func(t *testing.T) {
			want := &karasuv1.Pricing{}
			if err := prototext.Unmarshal([]byte(c.want), want); err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(want, pricingOf(t, c.format, c.text), protocmp.Transform()); diff != "" {
				t.Error(diff)
			}
		})
	}
}

func TestAnUnknownPriceHasAReasonAndQuotesNoValue(t *testing.T) {
	const scaling = `ManagedScalingPolicy: {ComputeLimits: {UnitType: Instances, MaximumCapacityUnits: 20}}`
	for _, c := range []struct{ format, text, reason string }{
		{"emr", emrWith(`{InstanceRole: MASTER, InstanceType: secret, InstanceCount: 1}`, ""), "driver's machine type"},
		{"emr", emrWith(`{InstanceRole: MASTER, InstanceType: m5.xlarge, InstanceCount: secret}`, ""), "InstanceCount is not"},
		{"emr", emrWith(`{InstanceRole: TASK, Market: secret, InstanceType: m5.xlarge, InstanceCount: 2}`, ""), "Market has a value"},
		{"emr", emrWith(`{InstanceRole: TASK, InstanceType: m5a.xlarge, InstanceCount: 2}`, ""), "different prices"},
		{"emr", emrWith(`{InstanceRole: TASK, Market: SPOT, InstanceType: m5.xlarge, InstanceCount: 0}`, scaling), "managed scaling"},
		{"emr", emrWith(`{InstanceRole: TASK, Market: SPOT, Market: ON_DEMAND, InstanceType: m5.xlarge, InstanceCount: 2}`, ""), "repeated key"},
		{"emr", emrWith(strings.Repeat(`{InstanceRole: TASK, InstanceType: m5.xlarge, InstanceCount: 2},`, 70)+"{}", ""), "too many groups"},
		{"databricks", databricksCluster(`driver_instance_pool_id: secret`), "pool"},
		{"databricks", databricksCluster(`aws_attributes: {availability: secret}`), "availability has a value"},
		{"dataproc", dataprocWith(`masterConfig: {accelerators: [{acceleratorCount: 1}]}`), "accelerators"},
		{"glue", glueWith(`WorkerType: R.1X`), "WorkerType has a value"},
		{"glue", glueWith(`WorkerType: G.1X, GlueVersion: "7.0"`), "version of Glue"},
		{"glue", glueWith(`WorkerType: G.1X, GlueVersion: auto`), "version of Glue"},
	} {
		t.Run(c.reason, func(t *testing.T) {
			got := pricingOf(t, c.format, c.text)
			if !strings.Contains(got.GetUnknownReason(), c.reason) || strings.Contains(got.String(), "secret") {
				t.Errorf("pricing is %v", got)
			}
		})
	}
}
