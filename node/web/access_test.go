package web_test

import (
	"fmt"
	"net/url"
	"os"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// TestBrowserReachesEveryPageByKeyboard visits each page in an empty home and in one with long names. It also runs
// axe-core if KARASU_AXE names its axe.min.js, and takes pictures as [browser.photograph] says.
func TestBrowserReachesEveryPageByKeyboard(t *testing.T) {
	b, d := startBrowser(t), newDaemon(t, "The Institute for Computational "+strings.Repeat("Geo", 8)+"physics")
	visit := func(prefix string, pages map[string]string) {
		b.open(d.LoginURL())
		base := login(t, d.Server).base
		for name, page := range pages {
			b.run(prefix+name, func(_ *testing.T, b *browser) {
				b.open(base + page)
				b.inspect(prefix + name)
			}, 404)
		}
	}
	pages := map[string]string{"missing": "nowhere", "topic": "topic?name=sql"}
	for _, page := range []string{"jobs", "searches", "programs", "training", "network", "sharing", "approve", "audit"} {
		pages[page] = page
	}
	visit("empty-", pages)

	long := strings.Repeat("customer_lifetime_value_", 4) + "backfill"
	d.storeSampleLogs(t)
	d.store(t, scalingJob(long))
	d.storeDoubtfulJob(t, "weak")
	unlabelled := scalingJob("table")
	for i := range unlabelled {
		w := &unlabelled[i].Workload
		w.Infrastructure, w.Framework, w.Algorithm, unlabelled[i].Configuration.MachineType = model.Unlabelled, model.Unlabelled, model.Unlabelled, "rank"
	}
	d.store(t, unlabelled)
	d.addPeer(t)
	d.interruptSearch(t)
	call(t, d.api.ReportRun, &karasuv1.ReportRunRequest{Job: "solver", Configuration: &karasuv1.Configuration{MachineType: "m5.xlarge", ScaleOut: 16}, RuntimeSeconds: 900, Outcome: karasuv1.Outcome_OUTCOME_OK})
	call(t, d.tune.BeginRun, &karasuv1.BeginRunRequest{RunId: "1", Job: long})
	call(t, d.api.PlanElasticJob, &karasuv1.PlanElasticJobRequest{Start: true, Job: &karasuv1.ElasticJob{
		Id: long, Mode: "async", Topic: &karasuv1.ElasticTopic{Infrastructure: "aws-ec2", Framework: "tensorflow", Algorithm: "cnn"},
	}})
	named := "?name=" + url.QueryEscape(long)
	for name, page := range map[string]string{
		"job": "job" + named + "&deadline=30", "logged-job": "job?name=nightly-orders", "doubtful-job": "job?name=weak", "search": "search?name=solver",
		"period": "jobs?since=2025-03-02&by=user", "answer": "topic?name=sql&program=spark/sql&on=aws-ec2&input=200GB", "training-job": "training-job" + named,
		"shared-job": "shared-job" + named, "labels": "shared-job?name=table", "confirmation": "approve?name=weak", "retraction": "retract" + named,
		"record": "record?id=" + call(t, d.api.ListRecords, &karasuv1.ListRecordsRequest{Topic: "aws-ec2/*/*"}).GetRecords()[0].GetId(),
	} {
		pages[name] = page
	}
	delete(pages, "missing")
	visit("full-", pages)
	b.run("login", func(t *testing.T, b *browser) {
		d.shareLocally(t, b, "jobs")
		b.follow("Log out")
		b.inspect("login")
	}, 401)
}

// inspect checks that the open page can be used by everyone.
func (b *browser) inspect(name string) {
	b.t.Helper()
	b.photograph(name)
	if hidden := b.eval("[...document.querySelectorAll('table.list')].filter(e => e.parentElement.scrollWidth > e.parentElement.clientWidth).length"); hidden != 0.0 {
		b.t.Errorf("%v lists need a sideways scroll", hidden)
	}
	terminal := b.eval(`[...document.querySelectorAll('main :is(p, td, dd, li, h2)')].map(e => e.innerText).join(' ').match(/\s\d+x[a-z]\S*|\b\d+m\d+s\b|--target/)?.[0] ?? ''`)
	if terminal != "" {
		b.t.Errorf("the page says %v", terminal)
	}
	b.tabThrough()
	b.runAxe()
}

// tabThrough presses Tab until every control has had a visible focus.
func (b *browser) tabThrough() {
	b.t.Helper()
	controls, _ := b.eval(`(
		document.activeElement.blur(),
		window.unreached = new Set([...document.querySelectorAll('a, button, input, select, summary, [tabindex]')].filter(e => e.checkVisibility())),
		addEventListener('focusin', e => getComputedStyle(e.target).outlineStyle !== 'none' && unreached.delete(e.target)),
		unreached.size)`).(float64)
	// A date has four stops, and the walk may begin in the middle of the page.
	for range 2*int(controls) + 10 {
		b.do("Input.dispatchKeyEvent", object{"type": "keyDown", "key": "Tab", "windowsVirtualKeyCode": 9})
		if b.eval("unreached.size") == 0.0 {
			return
		}
	}
	b.t.Errorf("Tab does not reach %v", b.eval("[...unreached].filter(e => e.isConnected).map(e => e.outerHTML.slice(0, 100))"))
}

func (b *browser) runAxe() {
	b.t.Helper()
	path := os.Getenv("KARASU_AXE")
	if path == "" {
		return
	}
	script, err := os.ReadFile(path)
	must(b.t, err)
	b.do("Runtime.evaluate", object{"expression": string(script)})
	for _, width := range []int{1280, phoneWidth} {
		b.do("Emulation.setDeviceMetricsOverride", object{"width": width, "height": 700, "deviceScaleFactor": 1, "mobile": false})
		for _, theme := range []string{"dark", "light"} {
			b.eval("document.documentElement.dataset.theme = %q", theme)
			found := b.eval(`(await axe.run({preload: false, resultTypes: ['violations']})).violations.filter(v => ['serious', 'critical'].includes(v.impact))
				.map(v => v.id + ': ' + v.nodes[0].html + ' ' + v.nodes[0].failureSummary).join('\n')`)
			if found != "" {
				b.t.Errorf("at %d px, %s: %s", width, theme, fmt.Sprint(found))
			}
		}
	}
}
