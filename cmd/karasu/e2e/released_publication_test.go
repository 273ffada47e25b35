package e2e

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// logsOf copies the first simulated logs of each job into a new folder. properties replaces the
// start of a job's Spark properties, which would otherwise describe EMR.
func logsOf(t *testing.T, properties map[string]string) string {
	t.Helper()
	const emr, perJob = `"spark.master":"yarn","spark.emr.clusterId":"j-SIMULATED"`, 4
	files, err := filepath.Glob("../../../scripts/sparklogs/simulated/*.gz")
	if err != nil {
		t.Fatal(err)
	}
	dir, copied := t.TempDir(), map[string]int{}
	for _, file := range files {
		log := gunzip(t, file)
		for job, replacement := range properties {
			if !strings.Contains(log, `"App Name":"`+job+`"`) || copied[job] == perJob {
				continue
			}
			copied[job]++
			if replacement != "" {
				log = strings.Replace(log, emr, replacement, 1)
			}
			if err := os.WriteFile(filepath.Join(dir, strings.TrimSuffix(filepath.Base(file), ".gz")), []byte(log), 0o600); err != nil {
				t.Fatal(err)
			}
		}
	}
	if len(copied) != len(properties) {
		t.Fatalf("found logs of %v only", copied)
	}
	return dir
}

func gunzip(t *testing.T, file string) string {
	t.Helper()
	raw, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	r, err := gzip.NewReader(bytes.NewReader(raw))
	if err != nil {
		t.Fatal(err)
	}
	text, err := io.ReadAll(r)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// activeRecords lists the IDs of the records in use, without those of the control topic.
func (o *organisation) activeRecords() (ids []string) {
	o.t.Helper()
	var list struct{ Records []struct{ ID string } }
	o.query(&list, "records", "list", "--usable", "--topic", "*/spark/*")
	for _, r := range list.Records {
		ids = append(ids, r.ID)
	}
	slices.Sort(ids)
	return ids
}

// awaitRecordsOf waits until a node has all records of a publisher, and no others.
func (o *organisation) awaitRecordsOf(publisher *organisation) {
	o.t.Helper()
	o.eventually("the peer has the published records", func() bool { return slices.Equal(o.activeRecords(), publisher.activeRecords()) })
}

// recordedFacts returns what a node's records reveal: each text, and each field that is set. The value of
// a number is left out, since an upgrade may correct it.
func (o *organisation) recordedFacts() map[string]bool {
	o.t.Helper()
	facts := map[string]bool{}
	for _, id := range o.activeRecords() {
		record := o.answer("records show " + id).(object)
		held := record["held"].(object)
		delete(record, "held")
		delete(record, "record")
		collectFacts(facts, fmt.Sprint(held["topic"], " ", held["key"], " "), record)
	}
	return facts
}

// subscriptions returns the facts that a node's topics reveal to its peers.
func (o *organisation) subscriptions() map[string]bool {
	o.t.Helper()
	facts := map[string]bool{}
	for _, topic := range o.answer("topics --all").(object)["topics"].([]any) {
		if topic := topic.(object); topic["joined"] == true {
			facts[fmt.Sprint("subscribes to ", topic["name"])] = true
		}
	}
	return facts
}

// learnedFrom returns all facts that a connected publisher has revealed to a node.
func (o *organisation) learnedFrom(publisher *organisation) map[string]bool {
	o.t.Helper()
	o.awaitRecordsOf(publisher)
	facts := o.recordedFacts()
	maps.Copy(facts, publisher.subscriptions())
	return facts
}

func collectFacts(facts map[string]bool, path string, value any) {
	switch v := value.(type) {
	case object:
		for key, field := range v {
			collectFacts(facts, path+"."+key, field)
		}
	case []any:
		for _, element := range v {
			collectFacts(facts, path, element)
		}
	case string:
		facts[path+" = "+v] = true
	default:
		if v != nil && v != false && v != 0.0 {
			facts[path] = true
		}
	}
}

func TestReleasedUpgradePublishesNoMore(t *testing.T) {
	sinceRelease(t, "0.1.0", testUpgradePublishesNoMore)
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
	peer := o.newPeer("peer")
	peer.start()
	settings := rules
	infersNames := r.version != "0.1.0"
	if infersNames {
		settings += "[naming]\nautomatic = true\n"
	}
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
	before := o.subscriptions()
	o.stop()
	peer.upgrade() // so that the same code shows the records before and after
	maps.Copy(before, peer.recordedFacts())

	o.configure("released", peer.bootstrap()+settings) // the peer has a new port
	o.program = binary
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
