package e2e

import (
	"strings"
	"testing"
	"time"
)

func TestAPersonalHomesRetractionOutlastsAnOutage(t *testing.T) {
	t.Parallel()
	n := newNamespace(t)
	hub := loopbackHome{person: person{organisation: n.started("hub", "--hub", "--local", "--listen", "/ip4/127.0.0.1/tcp/4747")}}
	ada := n.person("ada")
	ada.must("init", "--personal")
	ada.types("import csv -", kmeansRuns("first"), 0)
	ada.types("import csv -", strings.ReplaceAll(kmeansRuns("second"), "kmeans", "sort"), 0)
	ada.types("join --org ada --yes /ip4/127.0.0.1/tcp/4747/p2p/"+hub.status().PeerID, "", 0)
	hub.awaits("kmeans", true)
	hub.awaits("sort", true)
	ada.exitSoon()
	ada.must("daemon", "--stop")

	// The command itself starts the daemon, which has no connection yet.
	ada.types("share retract --job second", "", 0, "Confirmed by 1 peer")
	ada.awaitNoProcess()

	hub.stop()
	ada.types("share retract --job first", "", 0, "No peer has confirmed 2 retractions", "for up to a day")
	ada.types("status", "", 0, "after a day while a retraction is pending")
	ada.types("daemon --stop", "", 0)
	ada.awaitNoProcess()
	if out, _, _ := ada.run("doctor"); !strings.Contains(out, "2 retractions in aws-ec2/spark/kmeans") {
		t.Errorf("doctor does not name the retraction:\n%s", out)
	}
	time.Sleep(3 * time.Second) // three times the idle time
	if len(ada.daemons()) == 0 {
		t.Fatal("the daemon has exited with an undelivered retraction")
	}
	hub.start()
	hub.awaits("kmeans", false)
	ada.awaitNoProcess()
}
