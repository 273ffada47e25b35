package cli

import (
	"testing"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
)

func TestDuration(t *testing.T) {
	for _, tt := range []struct {
		in   string
		want float64 // 0 is an error
	}{
		{"15m", 900}, {"900s", 900}, {"900", 900}, {"13m20s", 800}, {" 1.5h ", 5400}, {"0.5", .5},
		{"1:30:00", 5400}, {"90 min", 5400}, {"1h 30m", 5400},
		{"0", 0}, {"0s", 0}, {"-5", 0}, {"-5m", 0}, {"NaN", 0}, {"inf", 0}, {"1e99", 0}, {"", 0}, {"1:30", 0}, {"a", 0},
	} {
		var d cmdutil.Duration
		err := d.UnmarshalText([]byte(tt.in))
		if (err == nil) != (tt.want > 0) || float64(d) != tt.want {
			t.Errorf("duration %q = %g, %v; want %g", tt.in, float64(d), err, tt.want)
		}
	}
}

func TestByteSize(t *testing.T) {
	for _, tt := range []struct {
		in   string
		want float64 // 0 is an error
	}{
		{"20GB", 20e9}, {"20GiB", 20 << 30}, {"20 gb", 20e9}, {"1.5TB", 1.5e12}, {"1,5GB", 1.5e9}, {"123456", 123456},
		{"0", 0}, {"-1", 0}, {"", 0}, {"GB", 0}, {"20XB", 0}, {"NaN", 0}, {"2EiB", 0},
	} {
		var b cmdutil.ByteSize
		err := b.UnmarshalText([]byte(tt.in))
		if (err == nil) != (tt.want > 0) || float64(b) != tt.want {
			t.Errorf("size %q = %g, %v; want %g", tt.in, float64(b), err, tt.want)
		}
	}
}
