package analyze

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sync/errgroup"

	"github.com/karasu-project/karasu/store/ingest/spark"
)

const benchmarkSize = 10_000

func resourceUse(b *testing.B) (cpuSeconds, peakMB float64) {
	b.Helper()
	var u syscall.Rusage
	must(b, syscall.Getrusage(syscall.RUSAGE_SELF, &u))
	return float64(u.Utime.Nano()+u.Stime.Nano()) / 1e9, float64(u.Maxrss) * 1024 / 1e6
}

// writeLogs writes uncompressed copies of a sample log, with distinct IDs and start times.
func writeLogs(b *testing.B, jobs int) string {
	b.Helper()
	files, err := filepath.Glob(sampleLogs + "/*.gz")
	must(b, err)
	packed, err := os.ReadFile(files[len(files)-1])
	must(b, err)
	r, err := gzip.NewReader(bytes.NewReader(packed))
	must(b, err)
	log, err := io.ReadAll(r)
	must(b, err)
	// The first five digits of a time in milliseconds count periods of about a day.
	period, err := strconv.Atoi(string(regexp.MustCompile(`"Timestamp":(\d{5})`).FindSubmatch(log)[1]))
	must(b, err)
	dir := b.TempDir()
	for i := range benchmarkSize {
		name := "job-" + strings.Map(func(digit rune) rune { return digit - '0' + 'k' }, strconv.Itoa(i%jobs))
		text := bytes.ReplaceAll(log, []byte("nightly-orders"), []byte(name))
		text = bytes.ReplaceAll(text, []byte(`"app-`), fmt.Appendf(nil, `"app-%d-`, i))
		text = bytes.ReplaceAll(text, fmt.Appendf(nil, `":%d`, period), fmt.Appendf(nil, `":%d`, period-i/jobs))
		must(b, os.WriteFile(filepath.Join(dir, strconv.Itoa(i)), text, 0o600))
	}
	return dir
}

// BenchmarkLogs compares analyzing 10,000 logs with only parsing them, both on all cores.
func BenchmarkLogs(b *testing.B) {
	for _, jobs := range []int{500, benchmarkSize} {
		b.Run(fmt.Sprint("jobs=", jobs), func(b *testing.B) {
			dir := writeLogs(b, jobs)
			for b.Loop() {
				start, _ := resourceUse(b)
				var group errgroup.Group
				group.SetLimit(runtime.GOMAXPROCS(0))
				for l, err := range spark.FindPath(b.Context(), dir) {
					must(b, err)
					group.Go(func() error { _, err := l.Read(b.Context(), spark.Options{}); return err })
				}
				must(b, group.Wait())
				parsed, _ := resourceUse(b)
				s, _, err := ReadLogs(b.Context(), []string{dir}, LogOptions{})
				must(b, err)
				if t := fleet(b, s, nil).GetTotals(); t.GetRuns() != benchmarkSize || int(t.GetJobsToChange()) != jobs {
					b.Fatalf("totals: %v", t)
				}
				analyzed, peakMB := resourceUse(b)
				b.ReportMetric(parsed-start, "parse-cpu-s")
				b.ReportMetric(analyzed-parsed, "analyze-cpu-s")
				b.ReportMetric(peakMB, "peak-MB")
			}
		})
	}
}
