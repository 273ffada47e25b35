package e2e

import (
	"maps"
	"slices"
	"strings"
	"testing"
)

func TestReleasedUpgradePublishesNoMore(t *testing.T) {
	sinceRelease(t, "0.1.0", testUpgradePublishesNoMore, "0.1.0", "0.2.0", "0.15.0")
}

func testUpgradePublishesNoMore(t *testing.T, r release, o *organisation) {
	// The catalog has known m8g.xlarge and m8i.xlarge since 0.3.0.
	const rules = `
[[workload]]
name = "^customers$"
infrastructure = "aws-emr"
algorithm = "pricing"
job = "customers"
machine_type = "m8g.xlarge"
[[workload]]
name = "^nightly-orders$"
infrastructure = "aws-emr"
algorithm = "etl"
job = "nightly-orders"
machine_type = "m5.xlarge"
`
	o.inside = newNamespace(t).enter()
	peer := o.newPeer("peer")
	settings := rules
	infersNames := r.version != "0.1.0"
	if infersNames {
		settings += "[naming]\nautomatic = true\n"
	}
	before := used(r, func() map[string]bool {
		peer.start()
		o.configure("released", peer.bootstrap()+settings)
		o.start()
		o.importSweep("table", "m5.xlarge", 4000)
		o.must("import", "spark", logsOf(t, map[string]string{"customers": "", "nightly-orders": "", "invoices": ""}))
		databricks := logsOf(t, map[string]string{"attribution": `"spark.master":"spark://10.0.0.1:7077","spark.databricks.workerNodeTypeId":"m8i.xlarge"`})
		o.must("import", "spark", "--infrastructure", "aws-databricks", databricks)
		if infersNames {
			o.must("share", "approve", "--future", "--yes")
		}
		o.stop()
		o.start() // a start publishes the pending revisions
		o.eventually("the table and a rule's job are published", func() bool { return o.status().OwnRecords >= 3 })
		peer.awaitRecordsOf(o)
		return o.subscriptions()
	}, o, peer)
	peer.start() // so that the same code shows the records before and after
	maps.Copy(before, peer.recordedFacts())

	o.configure("released", peer.bootstrap()+settings) // the peer has a new port
	o.start()
	o.must("jobs", "apply") // returns once the logs have been named again
	o.must("share", "publish")
	after := peer.learnedFrom(o)
	for _, fact := range slices.Sorted(maps.Keys(after)) {
		if !before[fact] {
			t.Errorf("the upgrade published: %s", fact)
		}
	}
	for _, topic := range []string{"aws-ec2/spark/sort", "aws-emr/spark/etl"} {
		if !slices.ContainsFunc(slices.Collect(maps.Keys(after)), func(fact string) bool { return strings.HasPrefix(fact, "/karasu/1/"+topic) }) {
			t.Errorf("the upgrade withdrew the unchanged job in %s", topic)
		}
	}

	const added = "subscribes to /karasu/1/aws-emr/spark/pricing"
	if !before[added] {
		if report, _, _ := o.run("doctor"); !strings.Contains(report, "customers") {
			t.Errorf("doctor does not name the withheld job:\n%s", report)
		}
	}
	o.must("share", "approve", "--yes")
	if approved := peer.learnedFrom(o); !approved[added] {
		t.Errorf("the approval did not publish the job that the catalog added: %v", slices.Sorted(maps.Keys(approved)))
	}
}
