package e2e

import (
	"fmt"
	"strings"
	"testing"
)

// These make up the tutorial's example.
const (
	importAcmeRuns = "import csv ../../../scripts/examples/acme-runs.csv"
	kmeansLabels   = "--infrastructure aws-ec2 --framework spark --algorithm kmeans --input 20GB"
	aboveTheCliff  = "Start with 6xm7i.2xlarge"
	guessedSpread  = "do not state how much the sizes differ"
)

func TestWeightsGiveTheFirstSizeOfTheirSummary(t *testing.T) {
	t.Parallel()
	for _, policy := range []string{"summaries", "models"} {
		acme := startHome(t, "acme", "--hub", "--share", policy)
		reader := startHome(t, "globex", "--bootstrap", acme.address)
		acme.line(importAcmeRuns)
		reader.awaits("kmeans", true)
		if out := reader.types("recommend "+kmeansLabels, "", 0, aboveTheCliff); strings.Contains(out, guessedSpread) {
			t.Errorf("%s: %s", policy, out)
		}
	}
}

func TestReleasedHomeStatesSpreadsOnlyIfAsked(t *testing.T) {
	withRelease(t, "0.12.0", func(t *testing.T, _ release, released *organisation) {
		const policy = "[share]\npolicy = 'models'\n"
		hub, acme := startHome(t, "hub", "--hub"), person{organisation: released}
		reader := startHome(t, "globex", "--bootstrap", hub.address)
		acme.configure("acme", hub.bootstrap()+policy)
		acme.start()
		acme.line(importAcmeRuns)
		acme.upgrade()
		acme.line("share publish")
		reader.awaits("kmeans", true)
		reader.types("recommend "+kmeansLabels, "", 0, guessedSpread)
		acme.types("doctor", "", 0, "model_spreads = true or false")
		acme.types("share preview --model-spreads --epsilon 10", "", 0, "spread of the log runtimes", "noise scale 0.069")
		if preview := acme.line("share preview"); strings.Contains(preview, "spread of") {
			t.Errorf("the upgrade publishes the spread:\n%s", preview)
		}

		acme.stop()
		acme.configure("acme", hub.bootstrap()+policy+"model_spreads = true\n")
		acme.start()
		reader.eventually("the spread passes the hub", func() bool { return strings.Contains(reader.line("recommend "+kmeansLabels), aboveTheCliff) })
		hub.types("recommend "+kmeansLabels, "", 0, "Based on 1 kmeans job of acme")
		reader.studies("wrf", loopbackHome{person: acme})
	})
}

// The peers' jobs fit on the smallest size, where the newcomer's is far below its memory cliff.
func TestASearchMeasuresARatioItself(t *testing.T) {
	t.Parallel()
	newcomer := startHome(t, "newcomer", "--hub")
	const peers = 6
	for i := range peers {
		table := "infrastructure,framework,algorithm,job,input_bytes,machine_type,nodes,runtime_s\n"
		for nodes := 2; nodes <= 12; nodes += 2 {
			table += fmt.Sprintf("aws-emr,spark,sgd,train,29GB,r4.2xlarge,%d,%d\n", nodes, 120+10*i+900/nodes)
		}
		startHome(t, fmt.Sprint("peer", i), "--bootstrap", newcomer.address).importTable(table)
	}
	newcomer.eventually("all records arrive", func() bool { return newcomer.status().ReceivedRecords == 2*peers })
	script := writeFile(t, t.TempDir(), "train.sh", "echo $(($1 < 4 ? 10000 : 60 + 1400 / $1)) >$KARASU_RUNTIME_FILE")
	for flags, best := range map[string]string{"--nodes 2,4,6,8,10,12": "4x", "--nodes 2,8": "8x", "--nodes 2,4,6 --max-runs 1": "2x"} {
		search := "search run --job train --infrastructure aws-emr --framework spark --algorithm sgd --input 29GB --machine-types r4.2xlarge --json "
		if out := newcomer.line(search + flags + " --no-detached -- sh " + script + " {nodes}"); !strings.Contains(out, `"best": "`+best) {
			t.Errorf("%s: want %s:\n%s", flags, best, out)
		}
		newcomer.line("jobs delete train --yes")
	}
}

// The peers' jobs are five times slower below eight nodes, where the newcomer's has no cliff.
func TestASearchChecksACliffThatHasClosedAllItsSizes(t *testing.T) {
	t.Parallel()
	newcomer := startHome(t, "newcomer", "--hub")
	const peers = 3
	for i := range peers {
		table := "infrastructure,framework,algorithm,job,input_bytes,machine_type,nodes,runtime_s\n"
		for _, nodes := range []int{2, 4, 6, 8, 12} {
			seconds := 60 + 1500/nodes
			if nodes < 8 {
				seconds *= 5
			}
			table += fmt.Sprintf("aws-emr,spark,grep,scan,20GB,m4.2xlarge,%d,%d\n", nodes, seconds+5*i)
		}
		startHome(t, fmt.Sprint("peer", i), "--bootstrap", newcomer.address).importTable(table)
	}
	newcomer.eventually("all records arrive", func() bool { return newcomer.status().ReceivedRecords == 2*peers })
	script := writeFile(t, t.TempDir(), "scan.sh", "case $1 in 2) t=328;; 4) t=215;; 6) t=195;; 8) t=190;; *) t=182;; esac; echo $t >$KARASU_RUNTIME_FILE")
	for nodes, want := range map[string]string{"2,4,6,8,12": "Result: 2x", "2,8,12": "would lack memory according to other organisations (2xm4.2xlarge)"} {
		const search = "search run --job scan --infrastructure aws-emr --framework spark --algorithm grep --input 20GB --machine-types m4.2xlarge --nodes "
		newcomer.types(search+nodes+" -- sh "+script+" {nodes}", "", 0, want)
		newcomer.line("jobs delete scan --yes")
	}
}
