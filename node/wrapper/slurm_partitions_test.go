package wrapper

import (
	"slices"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func TestAListOfPartitionsThatTheSearchDidNotHaveIsKept(t *testing.T) {
	cluster := catalog.Cluster{Infrastructure: "uni"}
	for name, vcpus := range map[string]int{"batch": 64, "long": 64, "fat": 128} {
		cluster.Partitions = append(cluster.Partitions, catalog.Partition{Name: name, VCPUs: vcpus, MemoryGiB: 250, MinNodes: 1, MaxNodes: 8})
	}
	machines, err := catalog.Builtin().WithCluster("sinfo", cluster)
	if err != nil {
		t.Fatal(err)
	}
	words := func(partitions string) []string {
		return strings.Fields("srun --exclusive -N1 -p " + partitions + " a")
	}
	for _, c := range []struct {
		searched, now string
		isKept        bool
	}{
		{"batch", "batch,fat", true}, {"batch", "fat,batch", true}, {"batch", "long,fat", true},
		{"batch,long", "batch,fat", true}, {"batch,fat", "batch,fat", false},
	} {
		l, err := NewLauncher(words(c.searched), nil, nil, withDefaults(t, ""))
		if err == nil {
			l, err = l.At(Site{Cluster: &cluster, Catalog: machines, Infrastructure: "uni"})
		}
		if err == nil {
			l, err = l.Counting(Counting{})
		}
		if err != nil {
			t.Fatal(err)
		}
		command := (&Job{Command: words(c.now), Getenv: withDefaults(t, ""), Site: l.Site()}).parse()
		request := new(karasuv1.BeginRunRequest)
		command.describe(request)
		argv := command.build(&karasuv1.FinishRunRequest{Configuration: request.GetBaseline()}, "").Argv
		if slices.Contains(argv, c.now) != c.isKept {
			t.Errorf("after a search in %s, the list %s becomes %q", c.searched, c.now, argv)
		}
	}
}
