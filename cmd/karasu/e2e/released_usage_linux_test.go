package e2e

import (
	"strings"
	"testing"
)

// Release 0.12.0 added Slurm's usage, trials that are set aside, chosen versions, public names and warm starts.
func TestReleasedUsageAndChoicesAreKept(t *testing.T) {
	sinceRelease(t, "0.12.0", testUsageAndChoicesAreKept, "0.12.0", "0.15.0")
}

func (o *organisation) useUsageAndChoices() {
	t := o.t
	peer := startHomeOf(t, o.program, "acme")
	peer.line(importAcmeRuns)
	writeFile(t, o.home, "machines.csv", "cloud,machine_type,vcpus,memory_gib,usd_per_hour,public\nlab,icelake,32,128,1,true\nlab,secret,16,64,1,false\n")
	w := newWorkplace(t, o, "#SBATCH --time=1440\necho 2400 >$ELAPSED")
	o.stop()
	o.configure("released", peer.bootstrap()+"[catalog]\nfile = 'machines.csv'\n")
	o.start()
	w.line(productionOfMD)

	for _, machineType := range []string{"icelake", "secret"} {
		w.importTable(curveTable("on-"+machineType, "lab", machineType, func(n float64) float64 { return 20 + 3000/n }))
	}

	w.eventually("acme's records arrive", func() bool { return w.status().ReceivedRecords == 2 })
	w.line("search start --job warm " + kmeansLabels)
	w.line("search next --job warm")
	w.line("search report --job warm --config 6xm7i.2xlarge --runtime 360")

	study := func(job, seconds, flags string) {
		writeFile(t, w.folder, job+".sh", "echo $(("+seconds+" / $1)) >$KARASU_RUNTIME_FILE")
		w.line(strings.Replace(cloudStudy, "--job md", "--job "+job, 1) + flags + " --no-detached -- sh " + job + ".sh {nodes}")
	}
	study("chosen", "60 + 2400", "")
	study("chosen", "400 + 3200", "")
	w.line("jobs set chosen --use-version 1")
	study("aside", "60 + 2400", "")
	study("aside", "60 + 2400", "--restart --max-runs 1")
	w.line("share publish")
}

// warmStart returns that of the search named warm.
func (o *organisation) warmStart() any {
	start := o.answer("search status --job warm").(object)["state"].(object)["warm_start"]
	if stored, exists := start.(object); exists { // the ratios are forecasts
		delete(stored, "runtime_ratio")
		delete(stored, "cost_ratio")
	}
	return start
}

func testUsageAndChoicesAreKept(t *testing.T, r release, o *organisation) {
	type reported struct {
		Answers   object
		WarmStart any
	}
	check := func(was reported, name string, home *organisation) {
		for query, answer := range was.Answers {
			covers(t, name+": "+query, answer, home.answer(query), true)
		}
		covers(t, name+": warm start", was.WarmStart, home.warmStart(), true)
		user := person{organisation: home}
		user.types("recommend --job md", "", 0, "40m of its 24h")
		user.types("recommend --job chosen", "", 0, "16xc5.xlarge")
		user.types("recommend --job aside", "", 0, "16xc5.xlarge")
		if preview := home.line("share preview --json"); !strings.Contains(preview, `"icelake"`) || strings.Contains(preview, `"secret"`) {
			t.Errorf("%s: want only the declared name:\n%s", name, preview)
		}
	}
	was := used(r, func() reported {
		o.useUsageAndChoices()
		was := reported{object{}, o.warmStart()}
		for _, query := range []string{"runs list", "jobs show chosen", "jobs show aside", "records list --topic lab/*/*"} {
			was.Answers[query] = o.answer(query)
		}
		if was.WarmStart == nil {
			t.Fatal("the release has stored no warm start")
		}
		check(was, "released", o)
		o.backUp()
		return was
	}, o)
	o.isolateIfKept(r)
	o.upgradeAndRestore(func(name string, home *organisation) { check(was, name, home) })
}
