package web_test

import (
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/core/crypto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/client"
	"github.com/karasu-project/karasu/node/share"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
	"github.com/karasu-project/karasu/store/commons"
)

// member is a synthetic organisation that has measured one program on nodes of 16 vCPUs.
type member struct {
	name, topic string
	nodes       []int
	// wrong members report runtimes that rise with the number of nodes.
	wrong bool
	// inputBytes is published as a power of two, unless exactSizes is true.
	inputBytes float64
	exactSizes bool
}

var allNodes = []int{1, 2, 4, 8, 16, 32, 64, 128, 256}

// runs follow Amdahl's law, with a level of their own and 3% of noise.
func (m member) runs(t testing.TB) (runs []model.Run) {
	topic, err := model.ParseTopic(model.TopicPrefix + m.topic)
	must(t, err)
	random := rand.New(rand.NewChaCha8(sha256.Sum256([]byte(m.name))))
	level, serial := 600+600*random.Float64(), 0.02*math.Exp(0.2*random.NormFloat64())
	for _, n := range m.nodes {
		seconds := level * (serial + 1/float64(n))
		if m.wrong {
			seconds = level * math.Sqrt(float64(n))
		}
		runs = append(runs, model.Run{
			Workload:      model.Workload{Infrastructure: topic.Infrastructure, Framework: topic.Framework, Algorithm: topic.Algorithm, Job: m.name, InputBytes: m.inputBytes},
			Configuration: model.Configuration{MachineType: "standard", ScaleOut: n}, Outcome: model.OK, RuntimeSeconds: seconds * math.Exp(0.03*random.NormFloat64()),
		})
	}
	return runs
}

// envelopes returns the member's signed summaries. Its key depends only on its name.
func (m member) envelopes(t testing.TB) (out [][]byte) {
	key, _, err := crypto.GenerateEd25519Key(rand.NewChaCha8(sha256.Sum256([]byte(m.name))))
	must(t, err)
	signer, err := commons.NewSigner(key, nil)
	must(t, err)
	lookup := func(string, string) (model.Resources, bool, bool) {
		return model.Resources{VCPUs: 16, MemoryGiB: 64}, true, true
	}
	policy, today := share.Policy{Mode: share.Summaries, MinimumRuns: 3, ExactSizes: m.exactSizes}, time.Now().UTC().Truncate(24*time.Hour)
	drafts, _ := share.Prepare(slices.Repeat(m.runs(t), 3), policy, share.NewPseudonymizer([]byte(m.name)), lookup)
	for _, d := range drafts {
		r, err := signer.Seal(&karasuv1.Record{
			Topic: d.Topic.String(), Kind: d.Kind, Key: d.Key, Body: d.Body, Organisation: m.name, Revision: 1, Created: today.Unix(), NotAfter: today.AddDate(0, 1, 0).Unix(),
		})
		must(t, err)
		out = append(out, r.Envelope)
	}
	return out
}

// join gives the daemon the records of some members.
func (d *daemon) join(t testing.TB, members ...member) {
	t.Helper()
	service := client.Service(d.conn, karasuv1connect.NewCommonsServiceClient)
	for batch := range slices.Chunk(members, 200) {
		req := &karasuv1.ImportRecordsRequest{}
		for _, m := range batch {
			req.Envelopes = append(req.Envelopes, m.envelopes(t)...)
		}
		for _, r := range call(t, service.ImportRecords, req).GetResults() {
			if r.GetResult() != "accepted" {
				t.Fatalf("a record was rejected: %v", r)
			}
		}
	}
}

// newClusterDaemon returns a daemon whose catalog has the private infrastructure campus.
func newClusterDaemon(t *testing.T) *daemon {
	d := newDaemon(t, "acme")
	d.stop()
	d.config.Catalog.File = filepath.Join(t.TempDir(), "machines.csv")
	must(t, os.WriteFile(d.config.Catalog.File, []byte("cloud,machine_type,vcpus,memory_gib\ncampus,standard,16,64\ncampus,highmem,32,512\n"), 0o600))
	d.start(t)
	return d
}

// photograph saves the page in both themes and at two widths, if KARASU_SCREENSHOTS names a folder.
func (b *browser) photograph(name string) {
	folder := os.Getenv("KARASU_SCREENSHOTS")
	if folder == "" {
		return
	}
	b.do("Emulation.setScrollbarsHidden", object{"hidden": true})
	for _, width := range []int{1280, phoneWidth} { // the tests continue at the last
		b.do("Emulation.setDeviceMetricsOverride", object{"width": width, "height": 700, "deviceScaleFactor": 1, "mobile": false})
		for _, theme := range []string{"dark", "light"} {
			b.eval("document.documentElement.dataset.theme = %q", theme)
			image, err := base64.StdEncoding.DecodeString(b.do("Page.captureScreenshot", object{"captureBeyondViewport": true}).Data)
			must(b.t, err)
			must(b.t, os.WriteFile(filepath.Join(folder, fmt.Sprintf("%s-%s-%d.png", name, theme, width)), image, 0o600))
		}
	}
}

// contributorRows is an expression for the names and verdicts in the table of contributors.
const contributorRows = "[...$('#contributors tbody').rows].map(r => r.cells[0].textContent + ' ' + r.cells[1].textContent).join()"

func TestBrowserWithThreeContributors(t *testing.T) {
	b, d := startBrowser(t), newClusterDaemon(t)
	d.join(t,
		member{name: "Edinburgh", topic: "edinburgh/mpi/gromacs", nodes: allNodes[:7]},
		member{name: "Uppsala", topic: "uppsala/slurm/gromacs-2023", nodes: allNodes[2:8]},
		member{name: markupOrg, topic: "elsewhere/mpi/gromacs", nodes: allNodes[1:6], wrong: true},
		member{name: "Edinburgh", topic: "edinburgh/mpi/castep", nodes: allNodes[:5]},
	)
	b.run("first page", func(_ *testing.T, b *browser) {
		b.open(d.LoginURL())
		b.see(".heading", "2 programs, 4 workloads, 3 organisations")
		b.see("#programs tbody tr", "mpi/gromacs\t3\t3")
		b.photograph("3-programs")
		b.fill("filter", "openmpi/gromacs-2024")
		b.follow("Search")
		b.see(".heading", "1 program,")
		b.fill("filter", markupJob)
		b.follow("Search")
		b.see("#programs", "No program matches")
	})
	b.run("program", func(_ *testing.T, b *browser) {
		b.open(d.LoginURL())
		b.follow("mpi/gromacs")
		b.await("%s === %q", contributorRows, markupOrg+" disagrees,Edinburgh agrees,Uppsala agrees")
		b.see("#curves", "Pooled model", "80% interval", "Ideal", "Disagrees", "3 workloads from 3 organisations. 1 organisation disagrees")
		b.see("#curves .chart", "16\n64\n256\n1,024")
		b.await("$('#curves [data-tip^=%q]')", "</title><img")
	})
	b.run("own cluster", func(t *testing.T, b *browser) {
		d.store(t, member{name: markupJob, topic: "campus/openmpi/gromacs", nodes: allNodes[1:4]}.runs(t))
		b.open(d.LoginURL())
		b.see("h1", "Jobs")
		b.follow("Programs", "mpi/gromacs")
		b.see("#curves .legend", "Your runs")
		b.await("[...$('[name=on]').options].map(o => o.value).join() === 'campus,campus/highmem,campus/standard,aws,azure,gcp'")
		b.photograph("3-program")
		b.fill("on", "campus/highmem")
		b.fill("nodes", "4, 16")
		b.follow("Recommend")
		b.await("!$('#new-job pre') && [...$('#ranking tbody').rows].map(r => r.cells[0].innerText).join() === '4 × highmem,16 × highmem'")
		b.see("#ranking", "Core hours")
		b.see("#sources", "Edinburgh", "Uppsala")
		b.photograph("3-answer")
	})
	b.run("ignore", func(_ *testing.T, b *browser) {
		b.open(d.LoginURL())
		b.follow("Programs", "mpi/gromacs", "Ignore "+markupOrg)
		b.see("#ignored", markupOrg)
		b.see("#curves", "They agree with each other.")
		b.await("!$('#contributors').innerText.includes(%q)", markupOrg)
		b.photograph("3-ignored")
		b.follow("Programs", "Undo ignoring "+markupOrg, "mpi/gromacs")
		b.see("#contributors tbody tr", markupOrg, "disagrees")
		b.await("!$('#ignored')")
	})
}

// thousandMembers have all measured GROMACS, and 20 of them wrongly. Some have also measured one of 81 solvers.
func thousandMembers() (members []member) {
	for i := range 1000 {
		name, first := fmt.Sprintf("Institute %03d", i), i%(len(allNodes)-3)
		members = append(members, member{name: name, topic: fmt.Sprintf("site-%d/mpi/gromacs", i%100), nodes: allNodes[first : first+4], wrong: i%50 == 7})
		if i < 400 {
			members = append(members, member{name: name, topic: fmt.Sprintf("aws-ec2/mpi/solver-%.0f", math.Pow(float64(i)/400, 2)*80), nodes: allNodes[:3]})
		}
	}
	return members
}

func TestBrowserWithAThousandContributors(t *testing.T) {
	b, d := startBrowser(t), newClusterDaemon(t)
	d.join(t, thousandMembers()...)
	// Without its limits, the page of the largest program would have several times as many bytes.
	isBounded := func() {
		b.await("document.documentElement.outerHTML.length < 150000 && [...document.querySelectorAll('tbody')].every(t => t.rows.length <= 50)")
	}
	b.run("walk", func(_ *testing.T, b *browser) {
		b.open(d.LoginURL())
		b.see("#programs tbody tr", "mpi/gromacs\t1,000\t1,000")
		b.see(".pager", "1–50 of 82")
		isBounded()
		b.photograph("1000-programs")
		b.follow("mpi/gromacs")
		b.see(".heading", "and 96 more")
		b.see("#curves", "1,000 workloads from 1,000 organisations. 20 organisations disagree")
		b.await("%s.startsWith('Institute 007 disagrees,Institute 057 disagrees')", contributorRows)
		isBounded()
		b.photograph("1000-program")
		b.follow("Recommend")
		b.see("#sources", "Other related jobs")
		isBounded()
		b.photograph("1000-answer")
		b.fill("contributor", "institute 999")
		b.follow("Find")
		b.await("%s === 'Institute 999 agrees'", contributorRows)
		b.follow("Ignore Institute 999")
		b.see(".tiles", "999")
		b.follow("Network")
		b.see("#peers", "These are 50 of")
		isBounded()
		b.photograph("1000-network")
	})
}
