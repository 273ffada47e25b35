package wrapper

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model/lazyregexp"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// submitters hand their job to a service, so it continues when they are killed.
var submitters = []string{"aws", "az", "databricks", "flink", "gcloud", "kubectl", "qsub", "sbatch", "sky"}

// plainCommand is one of neither Spark nor Slurm. It applies its size itself, and is measured by its
// time and exit code.
type plainCommand struct {
	template
	site Site
	// hidesSlurm is true if it submits a Slurm job through another program, so that its time includes the queue.
	hidesSlurm bool
}

var (
	mentionsSubmission = lazyregexp.New(`(^|[\s;&|(/'"])(sbatch|salloc)\s`)
	mentionsSrun       = lazyregexp.New(`(^|[\s;&|(/'"])srun\s`)
	// ceiling matches a size that is passed as the maximum of an autoscaler.
	ceiling = lazyregexp.New(`(?i)max(imum)?[-_]?(executors|workers|nodes)["':= ]+\{nodes\}`)
)

func newPlainCommand(words []string, site Site, getenv func(string) string) plainCommand {
	line := strings.Join(words, " ")
	srunQueues := mentionsSrun.MatchString(line) && getenv("SLURM_JOB_ID") == "" && !strings.Contains(line, "--jobid")
	return plainCommand{words, site, srunQueues || mentionsSubmission.MatchString(line)}
}

func (c plainCommand) describe(r *karasuv1.BeginRunRequest) (obstacle string) {
	r.VaryMachineType = r.GetVaryMachineType() || c.hasType()
	r.SizeUnconfirmed = !c.hasNodes() || r.GetVaryMachineType() && !c.hasType()
	r.TakesOnlyNodes = c.takesOnlyNodes()
	line := strings.Join(c.template, " ")
	r.SizeIsCeiling = r.GetSizeIsCeiling() || ceiling.MatchString(line)
	if typo := c.mistyped(); typo != "" {
		return typo
	}
	if !hasPlaceholders(c.template) && !strings.Contains(line, "KARASU_") && slices.ContainsFunc(strings.Fields(line), isSubmit) {
		return "spark-submit is started through " + filepath.Base(c.template[0]) + "; put karasu run directly before it, or pass the size with {nodes}"
	}
	return ""
}

func (c plainCommand) equip(l *Launcher) (outlivesCommand bool, err error) {
	if !hasPlaceholders(c.template) {
		return false, fmt.Errorf("the command has no placeholder for the size; add %s, %s or %s, or for a script that reads variables, prefix it with: env KARASU_NODES=%[1]s",
			nodesPlaceholder, ranksPlaceholder, typePlaceholder)
	}
	l.SetsNodes, l.SetsMachineType, l.HidesSlurm = c.hasNodes(), c.hasType(), c.hidesSlurm
	_, program := splitPrefix(c.template)
	return slices.Contains(submitters, filepath.Base(program[0])), nil
}

func (c plainCommand) build(run *karasuv1.FinishRunRequest, _ string) invocation {
	return invocation{Argv: c.fill(run, c.site.ranks(run.GetConfiguration())), HidesSlurm: c.hidesSlurm}
}

func (c plainCommand) detaches() (detached, certain bool) {
	_, program := splitPrefix(c.template)
	has := func(words ...string) bool {
		return slices.ContainsFunc(program[1:], func(arg string) bool { return slices.Contains(words, arg) })
	}
	switch filepath.Base(program[0]) {
	case "aws":
		detached = has("create-cluster", "add-steps", "start-job-run", "submit-job")
	case "gcloud", "databricks", "az":
		detached = has("--async", "--no-wait")
	case "kubectl":
		detached = has("apply", "create", "patch")
	case "sky":
		detached = has("-d", "--detach-run", "--async")
	case "flink":
		detached = has("-d", "--detached", "run-application")
	}
	return detached, detached
}
