//go:build !linux

package machine

import "math"

func quota() float64 { return math.Inf(1) }

// SecondsUnderQuota returns 0, since only Linux has quotas.
func SecondsUnderQuota() float64 { return 0 }
