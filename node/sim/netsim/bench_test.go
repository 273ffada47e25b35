package netsim

import (
	"fmt"
	"testing"
)

// BenchmarkBurst is the first row of `karasu bench network`, for use with -cpuprofile.
func BenchmarkBurst(b *testing.B) {
	for _, size := range [][2]int{{12, 100}, {24, 100}} {
		b.Run(fmt.Sprintf("%dx%d", size[0], size[1]), func(b *testing.B) {
			for b.Loop() {
				r, err := Run(b.Context(), Options{Nodes: size[0], Records: size[1], Held: 1, Seed: 1, Dir: b.TempDir()})
				if err != nil || !r.Converged {
					b.Fatal(r, err)
				}
				b.ReportMetric(float64(r.BytesPerNode)/float64(r.BytesMinimum), "x-minimum")
			}
		})
	}
}
