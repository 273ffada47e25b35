package slurm

import (
	"strings"
	"testing"
)

func TestExpandHosts(t *testing.T) {
	for list, want := range map[string]string{
		"n1": "n1", "n[08-10,7],g-1": "n08 n09 n10 n7 g-1", "n[9-10]": "n9 n10", "r[1-2]n[1,3].ib": "r1n1.ib r1n3.ib r2n1.ib r2n3.ib",
		"": "", "None assigned": "", "n[1-": "", "n[1,,2]": "", "n[1-999999999]": "",
	} {
		if hosts, ok := expandHosts(list, 10); strings.Join(hosts, " ") != want || ok != (want != "") {
			t.Errorf("%q: got %q", list, hosts)
		}
	}
}

func FuzzHosts(f *testing.F) {
	f.Add("r[1-2]n[01-03,7],g1")
	f.Fuzz(func(t *testing.T, list string) {
		hosts, ok := expandHosts(list, 100)
		if len(hosts) > 100 || ok != (len(hosts) > 0) || strings.ContainsAny(strings.Join(hosts, ""), "[],") {
			t.Errorf("%q was read as %q", list, hosts)
		}
	})
}
