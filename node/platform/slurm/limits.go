package slurm

import (
	"cmp"
	"context"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/karasu-project/karasu/model/lazyregexp"
)

// Slurm looks for each resource's limit in this order, and uses the first that it finds: the partition's quality of
// service, the job's, the user's association, and its accounts up to the root. A job's quality of service with the flag
// OverPartQOS comes first. Among associations, every group limit applies. See Slurm's page on resource limits.

// maxAccountDepth bounds the accounts above a job that are read.
const maxAccountDepth = 16

// resourceLimit is a kind of limit that a job may wait for.
type resourceLimit struct {
	// reason matches the pending reasons, and field is the column of sacctmgr.
	reason *lazyregexp.Regexp
	field  string
	// associations is false if only a quality of service has such a limit.
	associations, isOfGroup bool
}

var resourceLimits = []resourceLimit{
	{reason: lazyregexp.New(`^QOSMax\w+PerUser`), field: "MaxTRESPU"},
	{reason: lazyregexp.New(`^Max\w+PerAccount`), field: "MaxTRESPA"},
	{reason: lazyregexp.New(`^(QOS|Assoc)Max\w+PerJob`), field: "MaxTRES", associations: true},
	{reason: lazyregexp.New(`^(QOS|Assoc)Grp`), field: "GrpTRES", associations: true, isOfGroup: true},
}

// amounts are resources or their limits, by name. Memory is in MiB.
type amounts map[string]float64

// complete adds the limits of the resources that have none yet.
func (a amounts) complete(others amounts) {
	for name, limit := range others {
		if _, isSet := a[name]; !isSet {
			a[name] = limit
		}
	}
}

// ExceedsLimit reports whether a pending job alone asks for more than the limit that it waits for. It is
// false if the limit cannot be read. A job that lists several partitions must exceed it in each.
func (j *Job) ExceedsLimit(ctx context.Context, s Status) bool {
	at := slices.IndexFunc(resourceLimits, func(l resourceLimit) bool { return l.reason.MatchString(s.Reason) })
	if s.State != Pending || at < 0 {
		return false
	}
	limit := resourceLimits[at]
	var owners []amounts
	if limit.associations {
		owners = j.associationLimits(ctx, s, limit.field)
	}
	fitsPartition := func(partition string) bool {
		first := j.qosLimits(ctx, s.qos, partition, limit.field)
		return !limit.isExceeded(s.resources, first, owners)
	}
	return !slices.ContainsFunc(strings.Split(s.Partition, ","), fitsPartition)
}

// isExceeded compares a request with the limits of its qualities of service, and of its associations from the user's upwards.
func (l resourceLimit) isExceeded(requested string, ofQOS amounts, associations []amounts) bool {
	inherited := maps.Clone(ofQOS)
	for _, own := range associations {
		group := maps.Clone(ofQOS)
		group.complete(own)
		if l.isOfGroup && exceeds(requested, group) {
			return true
		}
		inherited.complete(own)
	}
	return exceeds(requested, inherited)
}

// qosLimits returns the limits that a job's quality of service and that of a partition set together.
func (j *Job) qosLimits(ctx context.Context, jobQOS, partition, field string) amounts {
	details, _ := j.Client.run(ctx, "scontrol", "show", "partition", partition)
	limits := amounts{}
	for _, row := range j.Client.qosRows(ctx, jobQOS, details, field) {
		limits.complete(parseResources(row[0]))
	}
	return limits
}

// qosRows returns some columns for a job's quality of service and for that in a partition's details, in the order in which they apply.
func (c Client) qosRows(ctx context.Context, jobQOS string, partition []string, columns ...string) (rows [][]string) {
	jobQOS = strings.ToLower(jobQOS)
	order := []string{cmp.Or(strings.ToLower(attribute(partition, "QoS")), jobQOS), jobQOS}
	byName := map[string][]string{}
	for _, row := range c.database(ctx, append([]string{"Name", "Flags"}, columns...), "qos", "name="+strings.Join(order, ",")) {
		name := strings.ToLower(row[0])
		byName[name] = row[2:]
		if name == jobQOS && strings.Contains(row[1], "OverPartQOS") {
			slices.Reverse(order)
		}
	}
	for _, name := range order {
		if row, exists := byName[name]; exists {
			rows = append(rows, row)
		}
	}
	return rows
}

// associationLimits returns the limits of the user's association on this cluster, and then of each account above it.
func (j *Job) associationLimits(ctx context.Context, s Status, field string) (limits []amounts) {
	cluster := j.Client.Cluster
	if cluster == "" {
		settings, _ := j.Client.run(ctx, "scontrol", "show", "config")
		cluster = setting(settings, "ClusterName")
	}
	details, _ := j.Client.run(ctx, "scontrol", "show", "job", j.ID)
	user, _, _ := strings.Cut(attribute(details, "UserId"), "(")
	account := s.account
	for depth := 0; depth < maxAccountDepth && account != "" && cluster != ""; depth++ {
		rows := j.Client.database(ctx, []string{"User", "Partition", "ParentName", field}, "association", "cluster="+cluster, "account="+account)
		find := func(user, partition string) int {
			return slices.IndexFunc(rows, func(row []string) bool { return row[0] == user && row[1] == partition })
		}
		if depth == 0 && user != "" {
			// An association for the job's partition replaces the user's general one.
			at := find(user, s.Partition)
			if at < 0 {
				at = find(user, "")
			}
			if at >= 0 {
				limits = append(limits, parseResources(rows[at][3]))
			}
		}
		own := find("", "")
		if own < 0 { // a site may hide it
			break
		}
		limits, account = append(limits, parseResources(rows[own][3])), rows[own][2]
	}
	return limits
}

// database returns some columns of the rows that sacctmgr shows for a query, or nil if it fails.
func (c Client) database(ctx context.Context, columns []string, query ...string) (rows [][]string) {
	c.Cluster = "" // sacctmgr has no such option
	lines, _ := c.ask(ctx, "sacctmgr", slices.Concat([]string{"--noheader", "--parsable2", "show"}, query, []string{"format=" + strings.Join(columns, ",")})...)
	for _, line := range lines {
		if row := strings.Split(line, "|"); len(row) == len(columns) {
			rows = append(rows, row)
		}
	}
	return rows
}

// attribute returns the value of NAME=VALUE in the output of scontrol, or "".
func attribute(lines []string, name string) string {
	for word := range strings.FieldsSeq(strings.Join(lines, " ")) {
		if value, found := strings.CutPrefix(word, name+"="); found {
			return value
		}
	}
	return ""
}

func exceeds(requested string, limits amounts) bool {
	wanted := parseResources(requested)
	for name, limit := range limits {
		if wanted[name] > limit {
			return true
		}
	}
	return false
}

var resourceAmount = lazyregexp.New(`^([^=]+)=(\d{1,12}(?:\.\d{1,6})?)([MGTP]?)$`)

// parseResources reads a list such as "cpu=16,mem=64G".
func parseResources(list string) amounts {
	parsed := amounts{}
	for item := range strings.SplitSeq(list, ",") {
		if m := resourceAmount.FindStringSubmatch(item); m != nil {
			number, _ := strconv.ParseFloat(m[2], 64) // only digits
			parsed[m[1]] = number * math.Pow(1024, float64(strings.Index("MGTP", m[3])))
		}
	}
	return parsed
}
