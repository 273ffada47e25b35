package share

import (
	"crypto/ed25519"
	"runtime"
	"runtime/metrics"
	"syscall"
	"testing"
	"time"
)

// cpuTime returns the user and system time that a function takes, over all threads.
func cpuTime(b *testing.B, work func()) time.Duration {
	b.Helper()
	used := func() time.Duration {
		var usage syscall.Rusage
		must(b, syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
		return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
	}
	runtime.GC()
	before := used()
	work()
	return used() - before
}

// liveHeap returns the bytes that the last garbage collection found reachable.
func liveHeap() float64 {
	sample := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(sample)
	return float64(sample[0].Value.Uint64())
}

// BenchmarkImport runs the command and the daemon in one process, and compares their CPU time with
// that of one bare Ed25519 verification for each record.
func BenchmarkImport(b *testing.B) {
	const records = 8000
	envelopes := signedRecords(b, records/2)
	path := saved(b, fileOf(b, envelopes))
	public, private, err := ed25519.GenerateKey(nil)
	must(b, err)
	samples := envelopes[:2:2]
	signatures := [][]byte{ed25519.Sign(private, samples[0]), ed25519.Sign(private, samples[1])}

	var importing, verifying time.Duration
	var grown float64
	for b.Loop() {
		daemon, a, stop := startDaemon(b)
		verifying += cpuTime(b, func() {
			for i := range records {
				if !ed25519.Verify(public, samples[i%2], signatures[i%2]) {
					b.Fatal("invalid signature")
				}
			}
		})
		before := liveHeap()
		importing += cpuTime(b, func() { must(b, recordsImportCmd{Source: path}.Run(a)) })
		runtime.GC()
		grown = max(grown, liveHeap()-before)
		if stored := daemon.Commons().Len(); stored < records {
			b.Fatalf("%d of %d records are stored", stored, records)
		}
		stop()
	}
	b.ReportMetric(importing.Seconds()/float64(b.N), "import-cpu-s")
	b.ReportMetric(verifying.Seconds()/float64(b.N), "verify-cpu-s")
	b.ReportMetric(importing.Seconds()/verifying.Seconds(), "import/verify")
	b.ReportMetric(grown/(1<<20), "heap-growth-MiB")
}
