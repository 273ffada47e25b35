package web_test

import (
	"strings"
	"testing"

	"github.com/karasu-project/karasu/node/client"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
)

// testSearch follows a search from before its first trial to its stop.
func (d *daemon) testSearch(t *testing.T, b *browser) {
	const job = "searched " + markupJob
	b.open(login(t, d.Server).base + "searches") // the list gains the search by itself
	call(t, d.api.StartSearch, &karasuv1.StartSearchRequest{Settings: &karasuv1.SearchSettings{
		Workload:     &karasuv1.Workload{Job: job, Infrastructure: "aws-ec2", Framework: "spark", Algorithm: "sql"},
		MachineTypes: []string{"m5.xlarge", "m6i.xlarge"}, ScaleOuts: []uint32{2, 4, 8, 16}, TargetSeconds: 2000,
	}})
	b.follow(job, "Jobs", "Searches", job)
	b.see("#status", "The next trial is on")
	b.see("#trials", "No run")
	b.see("#sources", "Peer </title>")

	// The page shows why a command has given up, until the next trial.
	failure := &karasuv1.TrialsFailure{
		Kind: karasuv1.TrialsFailureKind_TRIALS_FAILURE_KIND_NOT_STARTED, Configuration: &karasuv1.Configuration{MachineType: "m5.xlarge", ScaleOut: 2}, ExitCode: 3,
	}
	call(t, client.Service(d.conn, karasuv1connect.NewTrialServiceClient).EndTrials, &karasuv1.EndTrialsRequest{Job: job, Failure: failure})
	b.see("#status", "The search has failed", "could start no trial", "exit code 3 on 2 × m5.xlarge")

	claimed := call(t, d.api.NextConfiguration, &karasuv1.NextConfigurationRequest{Job: job, Claim: true}).GetSuggestion()
	b.see("#status", "waiting for 1 trial")
	call(t, d.api.ReportRun, &karasuv1.ReportRunRequest{Job: job, Configuration: claimed.GetPrediction().GetConfiguration(), Abandon: true})
	for nodes, seconds := range map[uint32]float64{4: 2400, 16: 1800} {
		c := &karasuv1.Configuration{MachineType: "m5.xlarge", ScaleOut: nodes}
		call(t, d.api.ReportRun, &karasuv1.ReportRunRequest{Job: job, Configuration: c, RuntimeSeconds: seconds, Outcome: karasuv1.Outcome_OUTCOME_OK})
	}
	call(t, d.api.NextConfiguration, &karasuv1.NextConfigurationRequest{Job: job, AtLimit: true})
	b.see("#status", "Why it stopped", "was stopped with its best size")
	b.see("#best", "Result", "16 × m5.xlarge")
	b.see("#spent", "$2.05", "2 trials") // 10.7 node hours at $0.192
	b.see("#trials", "40 min", "too slow")
	b.see("#curve .legend", "80% interval", "Deadline")
	b.see("#history", "Best cost so far", "Missed the goal")
	b.await("$(%q)", `#curve [data-tip^="8 × m5.xlarge"][data-tip*="80%"]`)

	b.fill("type", "m6i.xlarge")
	b.follow("Show")
	b.await("$(%q)", `#curve [data-tip^="8 × m6i.xlarge"]`)
	b.follow("The job", "Its search")
	b.see("h1", job)
}

func TestASearchInDoubtHasNoResultUntilItsRunsAreConfirmed(t *testing.T) {
	d := newDaemon(t, "acme")
	user := login(t, d.Server)
	d.storeDoubtfulJob(t, "kept")
	inProduction := daily("kept", 4, 5, 4000)
	for i := range inProduction {
		inProduction[i].Configuration.ScaleOut = 16
	}
	d.store(t, inProduction)
	for job, lead := range map[string]string{
		"new":  "No size is recommended, because the job's runs are in doubt.",
		"kept": "Keep 16 × m5.xlarge, because the job's runs are in doubt.",
	} {
		call(t, d.api.StartSearch, &karasuv1.StartSearchRequest{Settings: &karasuv1.SearchSettings{
			Workload:     &karasuv1.Workload{Job: job, Infrastructure: "aws-ec2", Framework: "spark", Algorithm: "sql"},
			MachineTypes: []string{"m5.xlarge"}, ScaleOuts: []uint32{2, 4, 8, 16},
		}})
		for _, nodes := range map[string][]uint32{"new": {16, 4, 2}}[job] { // it is slower on more nodes, like the other
			c := &karasuv1.Configuration{MachineType: "m5.xlarge", ScaleOut: nodes}
			call(t, d.api.ReportRun, &karasuv1.ReportRunRequest{Job: job, Configuration: c, RuntimeSeconds: 250 * float64(nodes), Outcome: karasuv1.Outcome_OUTCOME_OK})
		}
		call(t, d.api.NextConfiguration, &karasuv1.NextConfigurationRequest{Job: job, AtLimit: true})

		page := "search?name=" + job
		check := func(isInDoubt bool) {
			_, body := user.fetch(t, page, "")
			tile := user.text(t, page, `id="best"`, "</div>")
			if strings.Contains(tile, "2 × m5.xlarge") == isInDoubt || strings.Contains(body, ">best<") == isInDoubt {
				t.Errorf("%s, in doubt: %t; the tile or the badge is wrong: %s", job, isInDoubt, tile)
			}
			headline := lead + " They suggest 2 × m5.xlarge."
			if text := user.text(t, page, "<main", "</main>"); strings.Contains(text, headline) != isInDoubt {
				t.Errorf("%s, in doubt: %t; the page says: %s", job, isInDoubt, text)
			}
		}
		check(true)
		user.fetch(t, "job", "name="+job+"&do=confirm", "Origin", user.origin)
		check(false)
	}
}

// TestBrowserShowsAFinishedSearch also takes the picture for make screenshot. All of its runs are synthetic.
func TestBrowserShowsAFinishedSearch(t *testing.T) {
	b, d := startBrowser(t), newDaemon(t, "acme")
	for _, name := range []string{"north", "south", "west"} {
		d.join(t, member{name: "synthetic-" + name, topic: name + "/mpi/gromacs", nodes: allNodes[:7]})
	}
	const job = "membrane"
	state := call(t, d.api.StartSearch, &karasuv1.StartSearchRequest{Settings: &karasuv1.SearchSettings{
		Workload:     &karasuv1.Workload{Job: job, Infrastructure: "aws-ec2", Framework: "mpi", Algorithm: "gromacs"},
		MachineTypes: []string{"m5.4xlarge"}, ScaleOuts: []uint32{1, 2, 4, 8, 12, 16, 24, 32, 64}, TargetSeconds: 900,
	}}).GetState()
	for range state.GetCandidates() {
		if state.GetNext().GetStop() {
			break
		}
		c := state.GetNext().GetPrediction().GetConfiguration()
		seconds := 7200 * (0.02 + 1/float64(c.GetScaleOut()))
		state = call(t, d.api.ReportRun, &karasuv1.ReportRunRequest{Job: job, Configuration: c, RuntimeSeconds: seconds, Outcome: karasuv1.Outcome_OUTCOME_OK}).GetState()
	}
	b.open(d.LoginURL())
	b.open(login(t, d.Server).base + "search?name=" + job)
	b.photograph("search")
	b.see("#status", "Why it stopped")
	b.see("#best", "12 × m5.4xlarge") // the smallest size that meets the target
	b.see("#sources", "synthetic-north")
	b.open(login(t, d.Server).base + "network")
	b.see("#effects", job+": Based on")
}
