package report

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// ElasticPlan is a plan in a line: "4 workers of 8 cores, 32 GiB; 1 parameter server of ...".
func ElasticPlan(p *karasuv1.ElasticPlan) string {
	parts := []string{groupText(p.GetWorkers(), "worker", "workers")}
	if p.GetServers().GetReplicas() > 0 {
		parts = append(parts, groupText(p.GetServers(), "parameter server", "parameter servers"))
	}
	for _, name := range slices.Sorted(maps.Keys(p.GetPods())) {
		parts = append(parts, Clean(name)+resourcesText(p.GetPods()[name]))
	}
	if r := p.GetReplace(); len(r) > 0 {
		parts = append(parts, "reschedule: "+Clean(strings.Join(r, ", ")))
	}
	return strings.Join(parts, "; ")
}

// ElasticCost is a decision's cost in a line: "$131.09 per hour; 2h0m0s and $262.18 remaining".
// Without a price it counts GPU or core hours.
func ElasticCost(d *karasuv1.ElasticDecision) string {
	c, workers, servers := d.GetCost(), d.GetPlan().GetWorkers(), d.GetPlan().GetServers()
	text, left := Dollars(c.GetUsdPerHour())+" per hour", Dollars(c.GetUsdLeft())
	if c.GetUsdPerHour() == 0 {
		n, unit := float64(workers.GetReplicas()), "worker"
		if pod := workers.GetPod(); pod.GetGpu() > 0 {
			n, unit = n*float64(pod.GetGpu()), "GPU"
		} else if pod.GetCpu() > 0 {
			n, unit = n*pod.GetCpu()+float64(servers.GetReplicas())*servers.GetPod().GetCpu(), "core"
		}
		text, left = Counted(int(math.Ceil(n)), unit)+", price unknown", fmt.Sprintf("%.2f %s hours", n*c.GetSecondsLeft()/3600, unit)
	}
	for _, part := range []struct {
		applies bool
		text    string
	}{
		{c.GetSecondsLeft() > 0, Seconds(c.GetSecondsLeft()) + " and " + left + " remaining"},
		{c.GetPauseShare() > 0, "pauses take " + Percent(c.GetPauseShare()) + " of the time"},
		{c.GetSpentUsd() > 0, Dollars(c.GetSpentUsd()) + " spent"},
		{!c.GetTested(), "this size is untested"},
		{c.GetMissesDeadline(), "misses the deadline"},
		{c.GetExceedsBudget(), "exceeds the budget"},
	} {
		if part.applies {
			text += "; " + part.text
		}
	}
	return text
}

func groupText(g *karasuv1.ElasticGroup, one, many string) string {
	return Plural(g.GetReplicas(), one, many) + resourcesText(g.GetPod())
}

// resourcesText is " of 8 cores, 32 GiB", with what is known.
func resourcesText(r *karasuv1.ElasticResources) string {
	var parts []string
	if r.GetGpu() > 0 {
		parts = append(parts, Plural(r.GetGpu(), "GPU", "GPUs"))
	}
	if r.GetCpu() > 0 {
		parts = append(parts, fmt.Sprintf("%.4g %s", r.GetCpu(), map[bool]string{true: "core", false: "cores"}[r.GetCpu() == 1]))
	}
	if r.GetMemory() > 0 {
		parts = append(parts, BinarySize(r.GetMemory()))
	}
	if len(parts) == 0 {
		return ""
	}
	return " of " + strings.Join(parts, ", ")
}
