package taskmatch

import (
	"testing"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func TestOnlyMatch(t *testing.T) {
	jobs := []imported{
		{job: "orders", application: "orders", script: "/jobs/sales/main.py", executors: 8},
		{job: "load-eu", application: "load-eu", script: "s3://code/load.py"},
		{job: "load-us", application: "load-us", script: "s3://code/load.py"},
		{job: "from-a-table"},
	}
	for _, c := range []struct {
		name, application, program string
		executors                  uint32
		want                       string
	}{
		{"dated name", "orders-2026-11-04", "", 4, "orders"},
		{"the program sets its own name", "arrow-spark", "file:/jobs/sales/main.py", 8, "orders"},
		{"same script on another size", "refunds", "/jobs/sales/main.py", 2, ""},
		{"same name with another script", "orders", "/jobs/billing/main.py", 8, ""},
		{"shared script, told apart by name", "load-us", "s3://code/load.py", 8, "load-us"},
		{"shared script", "load-ch", "s3://code/load.py", 8, ""},
		{"nothing stated", "", "", 8, ""},
	} {
		size := &karasuv1.Configuration{MachineType: "exec-4c-16g", ScaleOut: c.executors}
		if got, _ := onlyMatch(jobs, &karasuv1.AdoptJobRequest{Application: c.application, Program: c.program, Size: size}); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}
