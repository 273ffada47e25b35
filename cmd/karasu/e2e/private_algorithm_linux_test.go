package e2e

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

// pricedSearch returns a search whose trials state their runtime.
func pricedSearch(job, algorithm string) []string {
	flags := strings.Fields("--infrastructure aws-ec2 --framework mpi --machine-types c5.xlarge --target 20m")
	return slices.Concat([]string{"search", "run", "--job", job, "--algorithm", algorithm}, flags,
		[]string{"--", "sh", "-c", `echo $((60 + 3600 / $0)) >"$KARASU_RUNTIME_FILE"`, "{nodes}"})
}

func (o *organisation) publishesAlgorithm(name string) bool {
	o.t.Helper()
	o.must("share", "publish")
	return strings.Contains(o.must("records", "list"), "/"+name)
}

func TestASearchAsksBeforeItPublishesAnInventedName(t *testing.T) {
	if testing.Short() {
		t.Skip("starts daemons")
	}
	t.Parallel()
	o := newHome(t, "acme")
	o.must("init", "--org", "acme", "--local", "--listen", "/ip4/127.0.0.1/tcp/0")
	o.start()
	asksAfterPreview := regexp.MustCompile(`(?s)Result: .*run_summary.*aws-ec2/mpi/project-falcon.*Publish this\? \[y/N\]`)
	for _, answer := range []string{"n", "y"} {
		shown := o.answers(answer, pricedSearch("falcon", "project-falcon")...)
		if isPublished := o.publishesAlgorithm("project-falcon"); !asksAfterPreview.MatchString(shown) || isPublished != (answer == "y") {
			t.Fatalf("after the answer %s, the name is published: %t\n%s", answer, isPublished, shown)
		}
	}
}
