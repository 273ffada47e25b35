package slurm

import "testing"

func TestWhichLimitAppliesToFourNodes(t *testing.T) {
	const request = "cpu=256,node=4"
	for name, c := range map[string]struct {
		isOfGroup    bool
		qos          string
		associations []string
		want         bool
	}{
		"a group limit of any account":           {true, "", []string{"node=8", "", "node=2"}, true},
		"a job limit of the nearest association": {false, "", []string{"", "node=8", "node=2"}, false},
		"an inherited job limit":                 {false, "", []string{"cpu=512", "node=2"}, true},
		"a quality of service before an account": {true, "node=4", []string{"node=2"}, false},
		"only for the resource that it limits":   {true, "node=4", []string{"cpu=128"}, true},
	} {
		var associations []amounts
		for _, limits := range c.associations {
			associations = append(associations, parseResources(limits))
		}
		if got := (resourceLimit{isOfGroup: c.isOfGroup}).isExceeded(request, parseResources(c.qos), associations); got != c.want {
			t.Errorf("%s: exceeded is %t", name, got)
		}
	}
}

func TestThePartitionsQualityOfServiceComesFirst(t *testing.T) {
	for flags, want := range map[string]float64{"": 1, "DenyOnLimit,OverPartQOS": 4} {
		job := Job{Client: answering(t, map[string]string{
			"scontrol": "echo PartitionName=capped QoS=part", "sacctmgr": "echo 'large|" + flags + "|cpu=9,node=4'; echo 'part||node=1'",
		})}
		if got := job.qosLimits(t.Context(), "large", "capped", "MaxTRESPU"); got["node"] != want || got["cpu"] != 9 {
			t.Errorf("with the flags %q, the limits are %v", flags, got)
		}
	}
}

// Slurm 26.05 prints these.
func TestAnExclusivePartitionThatSinfoDoesNotShow(t *testing.T) {
	client := answering(t, map[string]string{
		"sinfo":    "echo 'shared|4|64|1000|(null)|1-infinite|1|NO'; echo 'whole|4|64|1000|(null)|1-infinite|1|NO'",
		"scontrol": "echo PartitionName=shared Exclusive=USER; echo PartitionName=whole Exclusive=NODE",
	})
	cluster, _, err := client.Describe(t.Context())
	if p := cluster.Partitions; err != nil || p[0].Exclusive || !p[1].Exclusive {
		t.Errorf("got %+v, %v", p, err)
	}
}
