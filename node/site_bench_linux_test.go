package node_test

import (
	"fmt"
	"runtime"
	"syscall"
	"testing"
	"time"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	rpc "github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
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
