package node_test

import (
	"fmt"
	"runtime"
	"syscall"
	"testing"
	"time"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	rpc "github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
	"github.com/karasu-project/karasu/store/wire"
)

// cpuTime returns the CPU time of this process, which has both the daemon and its clients, during some work.
func cpuTime(b *testing.B, work func()) time.Duration {
	used := func() time.Duration {
		var u syscall.Rusage
		if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
			b.Fatal(err)
		}
		return time.Duration(u.Utime.Nano() + u.Stime.Nano())
	}
	runtime.GC()
	before := used()
	work()
	return used() - before
}

// storeStudies has each of some new users make a study of three trials, and publish it as karasu search run does.
func (s *site) storeStudies(users int) {
	for i := range users {
		u, w := s.user(fmt.Sprint("user", i)), simulation("md", "gromacs")
		seconds := func(n float64) float64 { return (scalesWell(n) + float64(i%50)) * float64(1+i%7) }
		ask(u, rpc.NewKarasuServiceClient, rpc.KarasuServiceClient.StartSearch, &karasuv1.StartSearchRequest{Settings: studyOf(w)})
		for _, r := range curve(w, seconds, []int{1, 4, 16}) {
			ask(u, rpc.NewKarasuServiceClient, rpc.KarasuServiceClient.ReportRun, &karasuv1.ReportRunRequest{
				Job: w.Job, Configuration: wire.FromConfiguration(r.Configuration), RuntimeSeconds: r.RuntimeSeconds, Outcome: karasuv1.Outcome_OUTCOME_OK,
			})
		}
		if got := u.publishes(w.Job); got.GetState() != "published" {
			s.Fatalf("study %d is %v", i, got)
		}
	}
}

// BenchmarkSite reports the CPU time of storing all users' studies, and of listing the searches of a user who has none.
func BenchmarkSite(b *testing.B) {
	const lists = 2000
	for _, users := range []int{20, 200} {
		b.Run(fmt.Sprint("users=", users), func(b *testing.B) {
			var storing, listing time.Duration
			for b.Loop() {
				s := startSite(b)
				storing += cpuTime(b, func() { s.storeStudies(users) })
				bob := s.user("bob")
				listing += cpuTime(b, func() {
					for range lists {
						ask(bob, rpc.NewKarasuServiceClient, rpc.KarasuServiceClient.ListSearches, &karasuv1.ListSearchesRequest{})
					}
				})
				s.stop()
			}
			b.ReportMetric(storing.Seconds()/float64(b.N), "store-cpu-s")
			b.ReportMetric(1000*listing.Seconds()/float64(b.N*lists), "list-cpu-ms")
		})
	}
}
