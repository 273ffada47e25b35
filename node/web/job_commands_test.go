package web_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/client"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
)

func TestBrowserOffersCommandsThatSuitTheJob(t *testing.T) {
	b, d := startBrowser(t), newDaemon(t, "acme")
	b.open(d.LoginURL())
	base, none := login(t, d.Server).base, model.Unlabelled
	trials := client.Service(d.conn, karasuv1connect.NewTrialServiceClient)
	call(t, trials.SaveSetup, &karasuv1.SaveSetupRequest{Job: "batch", Setup: &karasuv1.TrialSetup{Sizing: []byte(`{"MachineType":"m5.xlarge-1cpu"}`)}})
	for _, c := range []struct {
		workload                            *karasuv1.Workload
		machineType, title, units, commands string
	}{
		{
			&karasuv1.Workload{Job: "own", Infrastructure: none, Framework: none, Algorithm: none},
			"rank", "unlabelled", "Ranks", "karasu run --job=own -- COMMAND {ranks}",
		},
		{
			&karasuv1.Workload{Job: "batch", Infrastructure: "aws-ec2", Framework: "mpi", Algorithm: "gromacs"},
			"m5.xlarge-1cpu", "aws-ec2/mpi/gromacs", "Cores", "karasu run --job=batch -- sbatch SCRIPT",
		},
		{
			&karasuv1.Workload{Job: "etl", Infrastructure: "aws-ec2", Framework: "spark", Algorithm: "sql"},
			"exec-4c-16g", "aws-ec2/spark/sql", "Executors", "karasu import spark /var/log/spark-events; karasu run --job=etl -- spark-submit APP",
		},
	} {
		job := c.workload.GetJob()
		call(t, d.api.StartSearch, &karasuv1.StartSearchRequest{Settings: &karasuv1.SearchSettings{
			Workload: c.workload, MachineTypes: []string{c.machineType}, ScaleOuts: []uint32{2, 4}, Objective: "runtime",
		}})
		for size, seconds := range map[uint32]float64{2: 610, 4: 600} {
			on := &karasuv1.Configuration{MachineType: c.machineType, ScaleOut: size}
			call(t, d.api.ReportRun, &karasuv1.ReportRunRequest{Job: job, Configuration: on, RuntimeSeconds: seconds, Outcome: karasuv1.Outcome_OUTCOME_OK})
		}
		call(t, d.api.NextConfiguration, &karasuv1.NextConfigurationRequest{Job: job, AtLimit: true})
		const offered = `[...document.querySelectorAll('pre')].map(e => e.innerText.trim()).filter(s => s.startsWith('karasu')).join('; ')`
		for page, want := range map[string]string{"search": "", "job": c.commands} {
			b.open(base + page + "?name=" + job)
			if got := b.eval(offered); got != want {
				t.Errorf("the %s page of %s offers %q, want %q", page, job, got, want)
			}
			text := fmt.Sprint(b.eval("$('main').textContent"))
			if !strings.Contains(text, c.units) || strings.Contains(text, "Nodes") {
				t.Errorf("the %s page of %s does not count %s:\n%s", page, job, c.units, text)
			}
			if page == "job" {
				b.await("$('.heading p').innerText === %q", c.title)
			} else {
				b.see("main", "within the noise", "--repeats 3")
			}
		}
	}
}
