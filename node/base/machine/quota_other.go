//go:build !linux

package machine

import "math"

func quota() float64 { return math.Inf(1) }
