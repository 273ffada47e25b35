package finding

import "testing"

func TestALongRuntimeIsInDays(t *testing.T) {
	for seconds, want := range map[float64]string{59: "59s", 99 * 3600: "99h0m0s", 237*3600 - 68: "9d21h", 1200 * 3600: "50d"} {
		if got := Seconds(seconds); got != want {
			t.Errorf("%g seconds are written %s, want %s", seconds, got, want)
		}
	}
}
