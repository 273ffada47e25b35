package scorecard

import (
	"bufio"
	"bytes"
	"cmp"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"
)

// trial is a run that a search has started.
type trial struct {
	size size
	// number counts the search's trials from 1.
	number int
	// stopSeconds is the time after which the search has announced to stop it, or 0.
	stopSeconds float64
}

// ending is what a job does in a trial.
type ending struct {
	seconds  float64
	exitCode int
	stderr   string
}

// searchJob is a job whose user runs karasu search run.
type searchJob struct {
	name string
	goal goal
	// candidates are the listed sizes. Those that are not in truth cannot complete.
	candidates []size
	truth      runtimes
	behave     func(trial) ending
	// unit is rank or node, or a machine type. It is empty if the candidates name their machine types.
	unit string
	// baseline is zero unless the user states one.
	baseline size
	// flags are further ones of the search, such as its labels.
	flags []string
	// earlier is a version of the job that was searched before its script was edited, or nil.
	earlier *searchJob
}

// jobScript prints its size, and takes its [ending] from a pipe. A comment tells the versions of a job apart.
const jobScript = `# version %d
echo "size: $1 ${2:-}"
read -r seconds code message <endings
[ -z "$message" ] || echo "$message" >&2
echo "$seconds" >"$KARASU_RUNTIME_FILE"
exit "$code"
`

func (job searchJob) command() []string {
	switch job.unit {
	case "":
		return []string{"sh", "job.sh", "{nodes}", "{machine_type}"}
	case "rank":
		return []string{"sh", "job.sh", "{ranks}"}
	}
	return []string{"sh", "job.sh", "{nodes}"}
}

func (job searchJob) arguments(stored string) []string {
	var listed []string
	for _, s := range job.candidates {
		listed = append(listed, s.String())
	}
	listFlag, baseline := "--configs", job.baseline.String()
	if job.unit != "" {
		listFlag, baseline = "--nodes", baseline+"x"+job.unit
	}
	args := slices.Concat([]string{"search", "run", "--job", stored, listFlag, strings.Join(listed, ",")}, job.goal.flags(), job.flags)
	if job.baseline.count > 0 {
		args = append(args, "--baseline", baseline)
	}
	// Without a goal, a search of ranks would be a study.
	if isUnlabelled := job.unit == "rank" || job.unit == "node"; isUnlabelled && job.goal.aim == cheapest {
		args = append(args, "--objective", "core-hours")
	}
	return slices.Concat(args, []string{"--"}, job.command())
}

func (job searchJob) sizeOf(v variables) size {
	if job.unit == "" {
		return size{v.number("NODES"), v["MACHINE_TYPE"]}
	}
	return size{count: v.number("NODES")}
}

// searched is how a search went.
type searched struct {
	// first is the size of the first trial that has completed.
	first size
	evidence
	// cost is that of all trials and the closing run, in the unit of [size.cost].
	cost      float64
	hasResult bool
}

var announcedStop = regexp.MustCompile(`; it is stopped after (\S+)$`)

// search runs a job's search, and plays the job's part in each trial. The real time of a trial decides nothing: one
// that would outlast the announced limit states that limit as its runtime, and exits as if it had been stopped.
func (h *home) search(stored string, version int, job searchJob) searched {
	h.t.Helper()
	h.write("job.sh", fmt.Sprintf(jobScript, version))
	endings := h.openPipe("endings")
	defer func() { _ = endings.Close(); _ = os.Remove(endings.Name()) }()

	cmd := h.command(job.arguments(stored)...)
	output, err := cmd.StdoutPipe()
	cmd.Stderr = cmd.Stdout
	if err := cmp.Or(err, cmd.Start()); err != nil {
		h.t.Fatal(err)
	}
	result := searched{evidence: evidence{completed: runs{}, own: job.baseline}}
	var transcript bytes.Buffer
	next := trial{number: 1}
	for lines := bufio.NewScanner(io.TeeReader(output, &transcript)); lines.Scan(); {
		if match := announcedStop.FindStringSubmatch(lines.Text()); match != nil {
			limit, err := time.ParseDuration(match[1])
			if err != nil {
				h.t.Error(err)
			}
			next.stopSeconds = limit.Seconds()
		}
		if parsed, _ := fmt.Sscanf(lines.Text(), "size: %d %s", &next.size.count, &next.size.machine); parsed == 0 {
			continue
		}
		end := job.behave(next)
		if next.stopSeconds > 0 && end.seconds > next.stopSeconds {
			end = ending{seconds: next.stopSeconds, exitCode: timedOut}
		}
		if _, err := fmt.Fprintf(endings, "%f %d %s\n", end.seconds, end.exitCode, end.stderr); err != nil {
			h.t.Error(err)
		}
		result.add(next.size, end)
		next = trial{number: next.number + 1}
	}
	result.hasResult = h.exitCode(cmd, cmd.Wait(), &transcript) == 0
	return result
}

func (s *searched) add(on size, end ending) {
	s.cost += on.cost(end.seconds)
	if end.exitCode == 0 {
		s.first = cmp.Or(s.first, on)
		s.completed[on] = append(s.completed[on], end.seconds)
	} else {
		s.failed = append(s.failed, on)
	}
}

// mayKeepOwn reports whether the search has no result, or its first trial may have done work that its repeat found done.
func (s *searched) mayKeepOwn() bool {
	const coldStart = 3
	onFirst := s.completed[s.first]
	return !s.hasResult || len(onFirst) > 1 && onFirst[0] > coldStart*slices.Max(onFirst[1:])
}

// openPipe creates a named pipe in the commands' folder. It is open for reading too, so that opening it never waits.
func (h *home) openPipe(name string) *os.File {
	h.t.Helper()
	path := filepath.Join(h.dir, name)
	if err := syscall.Mkfifo(path, 0o600); err != nil {
		h.t.Fatal(err)
	}
	pipe, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		h.t.Fatal(err)
	}
	return pipe
}

// askSearches gives the jobs one home. They must have no labels, or ignore each other with --solo.
func (h *home) askSearches(jobs []searchJob) (cases []scored) {
	for i, job := range jobs {
		stored := fmt.Sprint("search-", i)
		if job.earlier != nil {
			h.search(stored, 1, *job.earlier)
		}
		result := h.search(stored, 2, job)
		cases = append(cases, scored{
			name: job.name, goal: job.goal, truth: job.truth, evidence: result.evidence, trialCost: result.cost,
			broken: only(job.candidates, func(s size) bool { return job.truth[s] == 0 }),
			answers: []answer{
				{outlet: format, size: job.sizeOf(h.formatted(stored, nil)), mayKeepOwn: result.mayKeepOwn()},
				{outlet: run, size: job.sizeOf(h.started(stored, nil, job.command()...)), mayKeepOwn: result.mayKeepOwn()},
			},
		})
	}
	return cases
}
