package web_test

import (
	"fmt"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/client"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
)

func cpuTime(b *testing.B) time.Duration {
	b.Helper()
	var u syscall.Rusage
	must(b, syscall.Getrusage(syscall.RUSAGE_SELF, &u))
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

func measure(b *testing.B, name string, request func(*testing.B)) {
	b.Run(name, func(b *testing.B) {
		start := cpuTime(b)
		for b.Loop() {
			request(b)
		}
		b.ReportMetric(1000*(cpuTime(b)-start).Seconds()/float64(b.N), "cpu-ms/op")
	})
}

func (s session) page(path, want string) func(*testing.B) {
	return func(b *testing.B) {
		if _, body := s.fetch(b, path, ""); !strings.Contains(body, want) {
			b.Fatalf("%s lacks %q: %.2000s", path, want, body)
		}
	}
}

// BenchmarkPages serves pages over HTTP from a daemon with 10,000 jobs of 10 runs and one of
// 1,000. CPU time covers the client, the web server and the daemon.
func BenchmarkPages(b *testing.B) {
	d := newDaemon(b, "acme")
	user := login(b, d.Server)
	for batch := range 100 {
		var runs []model.Run
		for i := 100 * batch; i < 100*(batch+1); i++ {
			runs = append(runs, daily(fmt.Sprint("job-", i), 0, 10, float64(100+i))...)
		}
		for i := range runs {
			runs[i].AutoNamed = true // as after importing logs
		}
		d.store(b, runs)
	}
	d.store(b, daily("long", -1000, 1000, 600))
	analyze := client.Service(d.conn, karasuv1connect.NewAnalyzeServiceClient)
	list := func(b *testing.B) { call(b, analyze.AnalyzeFleet, &karasuv1.AnalyzeFleetRequest{Limit: 50}) }
	measure(b, "list-while-analyzing", user.page("jobs", "job-"))
	list(b)
	measure(b, "list-api-only", list)
	measure(b, "list", user.page("jobs", "10,001 jobs"))
	measure(b, "job", user.page("job?name=job-5000", "Pareto"))
	measure(b, "job-1000-runs", user.page("job?name=long", "Pareto"))
	measure(b, "sharing", user.page("sharing", "10,000 jobs"))
}

// BenchmarkCommunityPages serves pages from a daemon with the records of 1,000 organisations.
func BenchmarkCommunityPages(b *testing.B) {
	d := newDaemon(b, "acme")
	user := login(b, d.Server)
	d.join(b, thousandMembers()...)
	program := user.page("topic?name=mpi/gromacs", "Pooled model")
	program(b) // fits the pool
	measure(b, "programs", user.page("programs", "82 programs"))
	measure(b, "program", program)
	measure(b, "network", user.page("network", "These are 50 of"))
}
