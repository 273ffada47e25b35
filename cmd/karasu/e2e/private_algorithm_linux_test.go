package e2e

import (
	"fmt"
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

func TestASitesUserNamesASlurmJobAfterItsSearch(t *testing.T) {
	t.Parallel()
	w := newWorkplace(t, newLocalHome(t, "uni", ""), fmt.Sprintf(journeyScript, 4, 900, 2000, 8000)).atSite()
	const study = "search run --job md --efficiency 70% "
	w.types(study+submitMD, "", 0, "Result: ", "karasu jobs set md --algorithm NAME.")
	w.types(study+"--algorithm project-falcon"+submitMD, "", 0, "Result: ", "operator")
	w.types("jobs show md", "", 0, "uni/mpi/project-falcon", "Publication: unapproved")
	if w.daemon.publishesAlgorithm("project-falcon") {
		t.Fatal("the site has published the name without its operator")
	}
	if w.daemon.must("share", "approve", "--yes"); !w.daemon.publishesAlgorithm("project-falcon") {
		t.Error("the operator's approval has not published the job")
	}
}

func TestReleasedSearchOfAnInventedNameStaysPublished(t *testing.T) {
	withKeptRelease(t, "0.16.0", func(t *testing.T, r release, o *organisation) {
		before := used(r, func() string {
			o.configure("released", "")
			o.start()
			o.must(pricedSearch("falcon", "project-falcon")...)
			o.must("share", "publish")
			return o.must("records", "list", "--topic", "aws-ec2/*/*", "--json")
		}, o)
		o.start()
		o.must(pricedSearch("hawk", "project-hawk")...)
		o.must("share", "publish")
		if after := o.must("records", "list", "--topic", "aws-ec2/*/*", "--json"); after != before || !strings.Contains(before, "project-falcon") {
			t.Errorf("the records were\n%s\nand are now\n%s", before, after)
		}
	})
}
