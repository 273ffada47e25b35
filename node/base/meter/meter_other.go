//go:build !linux

package meter

import "os"

// Meter sees only the CPU time of the processes that their parents have waited for.
type Meter struct{}

// OfTrial returns a meter.
func OfTrial() *Meter { return new(Meter) }

// OfProduction returns a meter.
func OfProduction(string) *Meter { return new(Meter) }

// Follow does nothing.
func (*Meter) Follow(int) {}

// Stop returns the reading for a command that has ended in a state, which may be nil.
func (*Meter) Stop(state *os.ProcessState) Reading {
	if state == nil {
		return Reading{}
	}
	return Reading{CPUSeconds: (state.UserTime() + state.SystemTime()).Seconds()}
}
