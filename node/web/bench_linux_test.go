package web_test

import (
	"strings"
	"syscall"
	"testing"
	"time"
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
