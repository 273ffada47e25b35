package e2e

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"
)

const createdHome = "created a personal home in "

func TestPersonalFirstCommand(t *testing.T) {
	t.Parallel()
	p := newNamespace(t).person("ada")
	const job = " -- ../../../scripts/examples/kmeans {nodes} {machine_type} 20"
	p.types("search run --job segments --infrastructure aws-ec2 --framework spark --algorithm kmeans --input 20GB"+job, "", 0,
		createdHome+filepath.Dir(p.configFile()), "Result: ", "Not published now: this personal home")
	p.hasNoSocket("--all")
	p.types("share publish", "", 0, "publishes nothing until")
	p.types("share preview", "", 0, "Run data would be published in 2 records")
	p.types("status", "", 0, "0 own, 0 received", "exits after 2m")
	p.types("doctor", "", 0, "this personal home has no peers")
	p.types("invite globex --circle demo", "", 2, "would be published", "add --org NAME")
	p.types("backup "+p.home+"/b.tar.gz", "", 0, "a personal home")
	p.types("restore "+p.home+"/b.tar.gz --home "+p.home+"/r", "", 0, "a personal home")
	p.types("share resume --yes --home "+p.home+"/r", "", 0)
	p.types("status --home "+p.home+"/r", "", 0, "searches      1", "0 own")
	p.types("fsck --home "+p.home+"/r", "", 0)

	p.exitSoon()
	p.types("status", "", 0, "exits after 1")
	p.awaitNoProcess()
	p.types("run --job segments"+job, "", 0, "the result of the job's search")
	p.awaitNoProcess()
}

func TestPersonalSearchOutlastsItsDaemon(t *testing.T) {
	t.Parallel()
	p := newNamespace(t).person("ada")
	p.must("init", "--personal")
	p.exitSoon()
	// Each trial lasts until the daemon has exited.
	job := writeFile(t, p.home, "job", fmt.Sprintf(`for i in $(seq 300); do test -e %s/daemon.lease || break; sleep 0.1; done
echo $((600 / $1)) >"$KARASU_RUNTIME_FILE"`, p.dataDir()))
	p.types("search run --job j --infrastructure aws-ec2 --framework spark --algorithm kmeans --min-runs 2 --max-runs 2 -- sh "+job+" {nodes} {machine_type}", "", 0, "Result: ")
	if exits, runs := strings.Count(p.daemonLog(), "reason=idle"), p.status().Runs; exits < 2 || runs != 2 {
		t.Errorf("got %d idle exits and %d runs, want 2 of each", exits, runs)
	}
}

func TestPersonalHomeIsNotCreated(t *testing.T) {
	t.Parallel()
	p := newNamespace(t).person("ada")
	p.types("status", "", 3)
	p.types("doctor", "", 1)
	p.types("run --job j --baseline 2xm5.xlarge -- echo on {nodes}", "", 0, "on 2")
	p.types("import csv - --dry-run", kmeansRuns("j"), 0)
	p.types("recommend --nonsense", "", 2)
	p.types(recommendKMeans+" --home "+p.home+"/typo", "", 3)
	p.with("KARASU_HOME="+p.home+"/typo").types(recommendKMeans, "", 3)
	p.with("KARASU_TOKEN=t").types(recommendKMeans+" --api http://127.0.0.1:7747", "", 3)

	// This would fail if one of those had created a home. An organisation's daemon is never started.
	p.must("init", "--org", "acme")
	p.types(recommendKMeans, "", 3, "start it with: karasu daemon")
	p.types("daemon --stop", "", 2)
	p.start()
	p.stop()
	if err := os.Remove(p.configFile()); err != nil {
		t.Fatal(err)
	}
	p.types(recommendKMeans, "", 3)
}

// importAll imports four runs for each of several jobs at once, and returns the output.
func (p person) importAll(prefix string, jobs int) string {
	outputs := make([]string, jobs)
	var commands sync.WaitGroup
	for i := range jobs {
		commands.Go(func() {
			_, stderr, code := p.runInput(kmeansRuns(fmt.Sprint(prefix, i)), "import", "csv", "-")
			if outputs[i] = stderr; code != 0 {
				p.t.Errorf("import %d: exit code %d: %s", i, code, stderr)
			}
		})
	}
	commands.Wait()
	return strings.Join(outputs, "")
}

func TestPersonalTwentyAtOnce(t *testing.T) {
	t.Parallel()
	p := newNamespace(t).person("ada")
	homes := strings.Count(p.importAll("job", 20), createdHome)
	starts := strings.Count(p.daemonLog(), "msg=ready")
	if runs, daemons := p.status().Runs, len(p.daemons()); homes != 1 || starts != 1 || daemons != 1 || runs != 80 {
		t.Errorf("got %d homes, %d starts, %d daemons and %d runs:\n%s", homes, starts, daemons, runs, p.daemonLog())
	}
}

func TestPersonalKills(t *testing.T) {
	t.Parallel()
	p := newNamespace(t).person("ada")
	p.must("init", "--personal")
	p.exitSoon()
	random := rand.New(rand.NewPCG(1, 2))
	killAfter := func(within time.Duration, event func() bool) {
		for began := time.Now(); !event() && time.Since(began) < waitLimit; {
			time.Sleep(5 * time.Millisecond)
		}
		time.Sleep(time.Duration(random.Int64N(int64(within))))
		p.killDaemons()
	}
	acknowledged := 0
	for round := range 8 {
		var killer sync.WaitGroup
		killer.Go(func() { killAfter(200*time.Millisecond, func() bool { return len(p.daemons()) > 0 }) })
		_, _, code := p.runInput(kmeansRuns(fmt.Sprint("starting", round)), "import", "csv", "-")
		killer.Wait()
		if code == 0 {
			acknowledged += 4
		}
		p.types("import csv -", kmeansRuns(fmt.Sprint("exiting", round)), 0)
		acknowledged += 4
		stored := p.status().Runs
		if stored < acknowledged {
			t.Fatalf("round %d: %d runs were acknowledged, and %d are stored", round, acknowledged, stored)
		}
		acknowledged = stored
		killAfter(30*time.Millisecond, func() bool {
			log := p.daemonLog()
			return strings.LastIndex(log, "msg=stopping") > strings.LastIndex(log, "msg=ready")
		})
		p.awaitNoProcess()
	}
	if stored := p.status().Runs; stored != acknowledged {
		t.Errorf("%d runs were acknowledged, and %d are stored", acknowledged, stored)
	}
	p.must("fsck")
}

func TestPersonalTakeOver(t *testing.T) {
	t.Parallel()
	p := newNamespace(t).person("ada")
	login := p.with("XDG_RUNTIME_DIR=" + p.home + "/run")
	login.importAll("login", 1)
	p.importAll("cron", 1)
	if starts := strings.Count(p.daemonLog(), "msg=ready"); starts != 1 {
		t.Errorf("two sessions started %d daemons", starts)
	}

	login.launch()
	login.importAll("during", 8)
	login.eventually("the daemon takes over", func() bool { return strings.Contains(login.log.String(), "msg=ready") && len(p.daemons()) == 0 })
	if out := login.types("status", "", 0, "40 of 10"); strings.Contains(out, "on demand") {
		t.Errorf("the daemon would exit when idle:\n%s", out)
	}
	login.types("daemon", "", 1, "already running")
	login.types("daemon --stop", "", 0, "No daemon")
	login.types("records export --org uni --yes "+p.home+"/f.karasu", "", 0, "Exported")
	login.stop()
	p.types("status", "", 0, "40 of 10", "on demand", "uni")
}

func TestPersonalFailedStart(t *testing.T) {
	t.Parallel()
	p := newNamespace(t).person("ada")
	p.importAll("job", 1)
	p.editConfig("listen = []", `listen = ["/ip4/127.0.0.1/tcp/0"]`)
	p.must("status") // the running daemon is kept
	p.types("daemon --stop", "", 0, "Stopped")
	p.types(recommendKMeans, "", 3, "the daemon did not start", "config.toml", "before it meets peers")
	p.types("run --job j --baseline 2xm5.xlarge -- echo on {nodes}", "", 0, "on 2")
}

func TestPersonalExport(t *testing.T) {
	t.Parallel()
	host := newNamespace(t)
	p, other := host.person("ada"), host.person("bo")
	file := p.home + "/f.karasu"
	p.importAll("job", 1)
	p.types("records export "+file, "", 2, "would be published", "add --org NAME")
	p.types("records export "+file, "a\u202eb\ny\n", 2, "organisation")
	p.types("records export "+file, "Uni\nn\n", 1, "nothing was exported")
	p.types("status", "", 0, "publishes nothing", "0 own")
	p.types("records export "+file, "Uni \"Köln\"\ny\n", 0, "LOG RUNTIME", "Exported 2 records")
	p.types("records export --org other "+file, "", 2, "this home belongs to")
	p.hasNoSocket("--all")

	held := host.person("cy")
	held.types("import csv -", regexp.MustCompile(`(?m),\d+$`).ReplaceAllString(kmeansRuns("flat"), ",600"), 0)
	held.types("records export --org uni --yes "+held.home+"/f.karasu", "", 0, "are in doubt", "in 0 topics")

	other.types("init --personal --home "+other.home+"/any", "", 0, "export KARASU_HOME=")
	other = other.with("KARASU_HOME=" + other.home + "/any")
	other.must("records", "import", file)
	other.types(recommendKMeans, "", 0, `1 kmeans job of Uni "Köln"`)
}

func TestPersonalJoin(t *testing.T) {
	t.Parallel()
	host := newNamespace(t)
	hub, p := host.person("hub"), host.person("ada")
	hub.must("init", "--org", "acme", "--hub", "--local", "--listen", "/ip4/127.0.0.1/tcp/4747")
	hub.start()
	p.types("import csv -", strings.ReplaceAll(kmeansRuns("own"), "kmeans", "sort"), 0)
	join := "join " + hub.status().Addresses[0]
	p.types(join+" --yes", "", 2, "add --org NAME")
	p.types(join, "Uni\nn\n", 1, "would be published", "not joined")
	p.types("status", "", 0, "publishes nothing", "0 connected")
	p.types(join, "Uni\ny\n", 0, "PUBLIC SIZES", "Joined")
	hub.eventually("the summary arrives", func() bool { return strings.Contains(hub.must("records", "list", "--kind", "run_summary"), "Uni") })
	p.hasNoSocket("--listening")

	p.must("daemon", "--stop")
	hub.importAll("later", 1)
	hub.must("share", "publish")
	p.types(recommendKMeans, "", 0, "acme", "last updated less than a minute ago\n")
	p.must("daemon", "--stop")
	hub.stop()
	p.types(recommendKMeans, "", 0, "acme", "ago, and no peer is connected")
	writeFile(t, p.dataDir(), "last-exchange", fmt.Sprint(time.Now().Add(-75*time.Hour).Unix()))
	p.types(recommendKMeans, "", 0, "last updated 3 days ago")

	hub.start()
	var invitation struct{ Token string }
	hub.query(&invitation, "invite", "globex", "--circle", "demo", "--address", "127.0.0.1:4747")
	invited := host.person("bo")
	invited.importAll("own", 1)
	invited.types("join "+invitation.Token, "y\n", 0, "would be published", "Joined circle demo")
	hub.eventually("the member's summary arrives", func() bool {
		return strings.Contains(hub.must("records", "list", "--kind", "run_summary"), "globex")
	})

	hub.query(&invitation, "invite", "initech", "--address", "127.0.0.1:4747")
	host.person("without-a-home").types("join --yes "+invitation.Token, "", 0, "Joined circle demo. Next: karasu daemon")
}
