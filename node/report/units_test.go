package report

import (
	"math"
	"testing"
)

func TestSeconds(t *testing.T) {
	for _, tt := range []struct {
		in   float64
		want string
	}{
		{0, "-"}, {0.0123, "12.3ms"}, {0.9, "900ms"}, {1, "1s"}, {45.24, "45.2s"}, {59.94, "59.9s"}, {59.97, "1m0s"},
		{800, "13m20s"}, {799.6, "13m20s"}, {7200, "2h0m0s"}, {1534419, "17d18h"}, {4e6, "46d"}, {5274787289, "167y"}, {1e12, "3.17e+04y"},
	} {
		if got := Seconds(tt.in); got != tt.want {
			t.Errorf("seconds(%g) = %q, want %q", tt.in, got, tt.want)
		}
	}
}

func TestDollars(t *testing.T) {
	for _, tt := range []struct {
		in   float64
		want string
	}{
		{0, "$0"}, {0.0000123, "$0.000012"}, {4.1e-13, "<$0.000001"}, {0.05, "$0.050"}, {0.0501, "$0.050"}, {0.005, "$0.0050"}, {0.0045, "$0.0045"}, {0.0892, "$0.089"}, {0.36, "$0.360"}, {0.9996, "$1.00"}, {0.00996, "$0.010"}, {12.345, "$12.35"}, {1234567, "$1,234,567"},
	} {
		if got := Dollars(tt.in); got != tt.want {
			t.Errorf("dollars(%g) = %q, want %q", tt.in, got, tt.want)
		}
	}
}

func TestOtherUnits(t *testing.T) {
	for _, tt := range []struct{ got, want string }{
		{Target(360001), "100h0m1s"}, {Target(5 * 24 * 3600), "5d0h"},
		{Energy(92.61), "92.6 Wh"}, {Energy(1523), "1.52 kWh"},
		{Size(0), "-"}, {Size(20e9), "20 GB"}, {Size(math.NaN()), "-"}, {Size(math.Inf(1)), "-"},
		{Percent(0), "0%"}, {Percent(.004), "<1%"}, {Percent(.384), "38%"}, {Percent(1), "100%"}, {Percent(.997), ">99%"}, {Percent(.99), "99%"},
		{Chance(0), "<1%"}, {Chance(.004), "<1%"}, {Chance(.5), "50%"}, {Chance(.9999999999), ">99%"}, {Chance(1), ">99%"},
		{Times(.97), "x 0.97"}, {Times(.00123), "x 0.0012"}, {Times(12.3), "x 12.30"}, {Times(0), "x 0.00"},
		{Listed([]string{"cost"}), "cost"}, {Listed([]string{"cost", "runtime"}), "cost and runtime"},
		{Listed([]string{"cost", "runtime", "energy"}), "cost, runtime and energy"},
		{Counted(1, "run"), "1 run"}, {Counted(1242, "run"), "1,242 runs"}, {Counted(0, "run"), "0 runs"},
		{Objective("runtime", 90), "1m30s"}, {Objective("energy", 90), "90 Wh"}, {Objective("cost", 90), "$90.00"},
	} {
		if tt.got != tt.want {
			t.Errorf("%q, want %q", tt.got, tt.want)
		}
	}
}
