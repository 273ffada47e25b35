package slurm

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/user"
	"slices"
	"strings"
)

// Allowance is the time and memory that a job gets if it states none, the most that it can state, and how it is billed.
// Each 0 is none. It can be stored as JSON.
type Allowance struct {
	DefaultSeconds, MaxSeconds  float64
	DefaultMemory               Memory `json:",omitzero"`
	MaxMiBPerCPU, MaxMiBPerNode int    `json:",omitempty"`
	DefaultCPUsPerGPU           int    `json:",omitempty"`
	// Release is Slurm's, such as 241105 for 24.11.5.
	Release int `json:",omitempty"`
	// HasHiddenLimits is true if the cluster enforces limits that sacctmgr does not show.
	HasHiddenLimits bool    `json:",omitempty"`
	Billing         Billing `json:",omitzero"`
}

// Allowance reads that of a command's job in a partition. It omits the limits of its quality of service and
// its account if sacctmgr does not show them.
func (c Client) Allowance(ctx context.Context, command *Command, partition string) (Allowance, error) {
	details, err := c.ask(ctx, "scontrol", "--all", "show", "partition", partition)
	if err != nil {
		return Allowance{}, err
	}
	settings, err := c.ask(ctx, "scontrol", "show", "config")
	if err != nil {
		return Allowance{}, err
	}
	a := Allowance{MaxSeconds: parseLimit(attribute(details, "MaxTime")), Billing: readBilling(command, details, settings)}
	a.Release = parseRelease(setting(settings, "SLURM_VERSION"))
	a.readMemory(command, details, settings)
	if strings.Contains(setting(settings, "AccountingStorageEnforce"), "limits") {
		owner := c.associationOf(ctx, command, setting(settings, "ClusterName"), partition)
		qos := cmp.Or(command.value("qos"), owner.defaultQOS)
		seconds, perNode := 0.0, amounts{}
		ofQOS := c.qosRows(ctx, qos, details, wallAndNodeColumns...)
		a.HasHiddenLimits = len(ofQOS) == 0
		for _, limits := range append(ofQOS, owner.limits) {
			seconds = cmp.Or(seconds, parseLimit(limits[0]))
			perNode.complete(parseResources(limits[1]))
		}
		a.MaxSeconds = lowerLimit(a.MaxSeconds, seconds)
		a.MaxMiBPerNode = lowerLimit(a.MaxMiBPerNode, int(perNode["mem"]))
	}
	a.DefaultSeconds = lowerLimit(parseLimit(attribute(details, "DefaultTime")), a.MaxSeconds)
	return a, ctx.Err()
}

// parseRelease returns 0 for a text that does not begin like 24.11.5.
func parseRelease(text string) int {
	var year, month, patch int
	if _, err := fmt.Sscanf(text, "%2d.%2d.%2d", &year, &month, &patch); err != nil {
		return 0
	}
	return (100*year+month)*100 + patch
}

// Or returns the allowance with those parts of an earlier one that Slurm has not shown this time.
func (a Allowance) Or(earlier Allowance) Allowance {
	if a.HasHiddenLimits && !earlier.HasHiddenLimits && earlier.Billing.IsKnown {
		a.MaxSeconds, a.MaxMiBPerNode = lowerLimit(a.MaxSeconds, earlier.MaxSeconds), lowerLimit(a.MaxMiBPerNode, earlier.MaxMiBPerNode)
		a.DefaultSeconds, a.HasHiddenLimits = lowerLimit(a.DefaultSeconds, a.MaxSeconds), false
	}
	a.Billing = cmp.Or(a.Billing, earlier.Billing)
	return a
}

// readMemory prefers the settings of the partition to those of the cluster.
func (a *Allowance) readMemory(command *Command, partition, cluster []string) {
	read := func(prefix string) (perCPU, perNode int) {
		perCPU, perNode = positive(attribute(partition, prefix+"CPU")), positive(attribute(partition, prefix+"Node"))
		if perCPU+perNode > 0 {
			return perCPU, perNode
		}
		return positive(setting(cluster, prefix+"CPU")), positive(setting(cluster, prefix+"Node"))
	}
	a.MaxMiBPerCPU, a.MaxMiBPerNode = read("MaxMemPer")

	perCPU, perNode := read("DefMemPer")
	jobDefaults := strings.Split(attribute(partition, "JobDefaults")+","+setting(cluster, "JobDefaults"), ",")
	a.DefaultCPUsPerGPU = positive(attribute(jobDefaults, "DefCpuPerGPU"))
	perGPU := positive(attribute(jobDefaults, "DefMemPerGPU"))
	switch {
	case perGPU > 0 && command.request().gpus > 0:
		a.DefaultMemory = Memory{Per: PerGPU, MiB: perGPU}
	case perCPU > 0:
		a.DefaultMemory = Memory{Per: PerCPU, MiB: perCPU}
	case perNode > 0:
		a.DefaultMemory = Memory{Per: PerNode, MiB: perNode}
	}
}

// lowerLimit treats 0 as no limit.
func lowerLimit[T int | float64](a, b T) T { return min(cmp.Or(a, b), cmp.Or(b, a)) }

var wallAndNodeColumns = []string{"MaxWall", "MaxTRESPerNode"}

// association is what applies to a user's jobs in one account.
type association struct {
	defaultQOS string
	// limits are the values of wallAndNodeColumns. sacctmgr includes those that parent accounts pass down.
	limits []string
}

// associationOf returns the one under which a command's job would run.
func (c Client) associationOf(ctx context.Context, command *Command, cluster, partition string) association {
	query := []string{"association", "cluster=" + cluster, "user=" + userName()}
	if account := command.value("account"); account != "" {
		query = append(query, "account="+account)
	} else {
		query = append(query, "onlydefaults")
	}
	rows := c.database(ctx, slices.Concat([]string{"Partition", "DefaultQOS", "QOS"}, wallAndNodeColumns), query...)
	found := association{defaultQOS: "normal", limits: make([]string, len(wallAndNodeColumns))}
	// An association for the job's partition replaces the user's general one.
	for _, name := range []string{partition, ""} {
		at := slices.IndexFunc(rows, func(row []string) bool { return strings.EqualFold(row[0], name) })
		if at < 0 {
			continue
		}
		stated, allowed := rows[at][1], rows[at][2]
		if isOnlyChoice := !strings.Contains(allowed, ","); isOnlyChoice {
			stated = cmp.Or(stated, allowed)
		}
		return association{defaultQOS: cmp.Or(stated, found.defaultQOS), limits: rows[at][3:]}
	}
	return found
}

func userName() string {
	if current, err := user.Current(); err == nil {
		return current.Username
	}
	return os.Getenv("USER")
}
