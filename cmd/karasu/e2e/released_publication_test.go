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

const simulatedLogs = manualRoot + "/scripts/sparklogs/simulated"

// logsOf copies the first simulated logs of each job into a new folder. properties replaces the
// start of a job's Spark properties, which would otherwise describe EMR.
func logsOf(t *testing.T, properties map[string]string) string {
	t.Helper()
	const emr, perJob = `"spark.master":"yarn","spark.emr.clusterId":"j-SIMULATED"`, 4
	files, err := filepath.Glob(simulatedLogs + "/*.gz")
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
