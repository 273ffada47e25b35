package slurm

import (
	"cmp"
	"context"
	"math"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// submissionLimit matches what Slurm prints if a user, account or group has too many jobs in the queue.
var submissionLimit = regexp.MustCompile(`(Max|Grp)SubmitJob`)

// AtSubmissionLimit reports whether the error output of a rejected submission names a limit on queued jobs.
func AtSubmissionLimit(printed string) bool { return submissionLimit.MatchString(printed) }

// refusedRequest matches the errors of sbatch after which no job exists. After a timeout, one may.
var refusedRequest = regexp.MustCompile(`Batch job submission failed: (Requested (node|partition) configuration|Job violates|Node count|More processors)`)

// RefusedRequest reports whether the error output of sbatch says that the job may not have its resources.
func RefusedRequest(printed string) bool { return refusedRequest.MatchString(printed) }

// HasJobs reports whether the user has any job in the queue. It is also true if Slurm does not answer.
func (c Client) HasJobs(ctx context.Context) bool {
	lines, err := c.run(ctx, "squeue", "--noheader", "--all", "--me", "--Format=JobID")
	return err != nil || len(lines) > 0
}

// resourceLimits gives the field of sacctmgr that holds the limit behind a pending reason.
var resourceLimits = []struct {
	reason *regexp.Regexp
	field  string
}{
	{regexp.MustCompile(`^QOSMax\w+PerUser`), "MaxTRESPU"},
	{regexp.MustCompile(`^Max\w+PerAccount`), "MaxTRESPA"},
	{regexp.MustCompile(`^(QOS|Assoc)Max\w+PerJob`), "MaxTRES"},
	{regexp.MustCompile(`^(QOS|Assoc)Grp`), "GrpTRES"},
}

// ExceedsLimit reports whether a pending job alone asks for more than the limit that it waits for. It is
// false if the limit cannot be read.
func (j *Job) ExceedsLimit(ctx context.Context, s Status) bool {
	for _, limit := range resourceLimits {
		if s.State != Pending || !limit.reason.MatchString(s.Reason) {
			continue
		}
		database := j.Client
		database.Cluster = "" // sacctmgr has no such option
		arguments := slices.Concat([]string{"--noheader", "--parsable2", "show"}, j.limitOwner(ctx, s), []string{"format=" + limit.field})
		lines, _ := database.run(ctx, "sacctmgr", arguments...)
		return slices.ContainsFunc(lines, func(line string) bool { return exceeds(s.resources, line) })
	}
	return false
}

// limitOwner selects the associations or qualities of service that limit a job.
func (j *Job) limitOwner(ctx context.Context, s Status) []string {
	if strings.HasPrefix(s.Reason, "Assoc") {
		return []string{"association", "account=" + s.account, "user=," + os.Getenv("USER")} // an empty name selects the account's own
	}
	names := []string{s.qos}
	if !strings.Contains(s.Partition, ",") {
		lines, _ := j.Client.run(ctx, "scontrol", "show", "partition", s.Partition)
		names = append(names, cmp.Or(attribute(lines, "QoS"), s.qos))
	}
	return []string{"qos", "name=" + strings.Join(names, ",")}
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

func exceeds(requested, limits string) bool {
	amounts := parseResources(requested)
	for name, limit := range parseResources(limits) {
		if amounts[name] > limit {
			return true
		}
	}
	return false
}

var resourceAmount = regexp.MustCompile(`^([^=]+)=(\d{1,12}(?:\.\d{1,6})?)([MGTP]?)$`)

// parseResources reads a list such as "cpu=16,mem=64G". Memory is in MiB.
func parseResources(list string) map[string]float64 {
	amounts := map[string]float64{}
	for item := range strings.SplitSeq(list, ",") {
		if m := resourceAmount.FindStringSubmatch(item); m != nil {
			number, _ := strconv.ParseFloat(m[2], 64) // only digits
			amounts[m[1]] = number * math.Pow(1024, float64(strings.Index("MGTP", m[3])))
		}
	}
	return amounts
}
