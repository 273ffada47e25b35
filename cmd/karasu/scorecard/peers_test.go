package scorecard

import (
	"encoding/json"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// Jobs with labels inform each other, so each search in this file has a home of its own.

// peerCount is the number of organisations whose records a joined search has.
const peerCount = 3

// publish returns a file with the records that a new organisation publishes of a table, under the default rules.
func (p product) publish(t *testing.T, organisation string, rows []string) string {
	h := p.newHome(t, organisation)
	defer h.stop()
	h.addPartition()
	h.must("import", "csv", h.write("runs.csv", "infrastructure,framework,algorithm,job,input_bytes,machine_type,nodes,runtime_s\n"+strings.Join(rows, "\n")+"\n"))
	h.must("share", "publish")
	path := filepath.Join(t.TempDir(), organisation+".karasu")
	h.must("records", "export", path)
	return path
}

// searchAfter runs a search in a new home that has imported some files of records.
func (p product) searchAfter(t *testing.T, recordFiles []string, job searchJob) []scored {
	h := p.newHome(t, "member")
	defer h.stop()
	h.addPartition()
	for _, file := range recordFiles {
		h.must("records", "import", file)
	}
	var status struct {
		Received int `json:"received_records"`
	}
	stdout, _, _ := h.run("status", "--json")
	if err := json.Unmarshal([]byte(stdout), &status); err != nil || status.Received < len(recordFiles) {
		t.Fatalf("%d peers have published only %d records: %v", len(recordFiles), status.Received, err)
	}
	return h.askSearches([]searchJob{job})
}

// joinedStudies lets half of the owners publish their scaling curves, and searches the same programs of the others.
func joinedStudies(s session) (cases []scored) {
	studies := only(readCurves(s.t), func(c curve) bool { return c.owner != "" && c.unit == "nodes" && len(c.runs) > 3 })
	byOwner := map[string][]curve{}
	for _, c := range studies {
		byOwner[c.owner] = append(byOwner[c.owner], c)
	}
	owners := shuffled(slices.Sorted(maps.Keys(byOwner)), s.random)
	publishers := owners[:len(owners)/2]

	tables, isPublished := make([][]string, peerCount), map[string]bool{}
	for i, owner := range publishers {
		for k, c := range byOwner[owner] {
			isPublished[c.program] = true
			times := c.stretched()
			for _, on := range times.sizes() {
				tables[i%peerCount] = append(tables[i%peerCount], fmt.Sprintf("slurm,mpi,%s,job-%d-%d,,batch,%d,%.0f", c.program, i, k, on.count, times[on]))
			}
		}
	}
	files := s.publishEach(tables)

	others := only(studies, func(c curve) bool { return isPublished[c.program] && !slices.Contains(publishers, c.owner) })
	for i, c := range sample(others, s.plan.joinedSearches, s.random) {
		job := s.inTurn(i, soundJob(c.name, "batch", c.stretched()))
		job.flags = []string{"--infrastructure", "slurm", "--framework", "mpi", "--algorithm", c.program, "--machine-types", "batch"}
		cases = append(cases, s.searchAfter(s.t, files, job)...)
	}
	return cases
}

func (s session) publishEach(tables [][]string) (files []string) {
	for i, rows := range tables {
		files = append(files, s.publish(s.t, fmt.Sprint("peer-", i), rows))
	}
	return files
}

// scoutWorkloads returns Scout's runs by workload, for one of its two sizes of input.
func scoutWorkloads(t *testing.T, dataset string) (workloads [][]row) {
	byName := map[string][]row{}
	for _, r := range only(readTable(t, scoutTable), func(r row) bool { return r["dataset"] == dataset }) {
		byName[r.workload()] = append(byName[r.workload()], r)
	}
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		workloads = append(workloads, byName[name])
	}
	return workloads
}

func (r row) workload() string { return r["framework"] + "/" + r["algorithm"] + "/" + r["dataset"] }

func (r row) framework() string { return strings.TrimSuffix(r["framework"], "1.5") }

// input is empty if it is unknown.
func (r row) input() string { return strings.TrimPrefix(r["input_bytes"], "-1") }

// clusterJob chooses among Scout's 69 clusters. It fails where the real job did, and its script ends it after two hours.
func clusterJob(t *testing.T, rows []row) searchJob {
	const limitSeconds = 7200
	endings, truth := map[size]ending{}, runtimes{}
	for _, r := range rows {
		s, end := size{r.count(t), r["machine_type"]}, ending{seconds: r.seconds(t)[0]}
		switch {
		case r.hasCompleted():
			truth[s] = end.seconds
		case end.seconds >= limitSeconds:
			end.exitCode = timedOut
		default:
			end = ending{seconds: max(end.seconds, shortestJobSeconds), exitCode: 1}
		}
		endings[s] = end
	}
	job := searchJob{
		name: rows[0].workload(), truth: truth, candidates: slices.SortedFunc(maps.Keys(endings), compareSizes),
		behave: func(t trial) ending { return endings[t.size] },
		flags:  []string{"--infrastructure", "aws-ec2", "--framework", rows[0].framework(), "--algorithm", rows[0]["algorithm"]},
	}
	if input := only(rows, row.hasCompleted)[0].input(); input != "" {
		job.flags = append(job.flags, "--input", input)
	}
	return job
}

func clustersAlone(s session) []scored { return s.clusters(0, s.plan.clusterAims) }

func joinedClusters(s session) []scored { return s.clusters(peerCount, s.plan.joinedClusterAims) }

// clusters searches Scout's workloads. Each peer has ten random runs of every program's other input.
func (s session) clusters(peers int, asked []aim) (cases []scored) {
	if len(asked) == 0 {
		return nil
	}
	baselines := s.plan.random("clusters") // the same ones with and without peers
	for _, datasets := range [][2]string{{"bigdata", "huge"}, {"huge", "bigdata"}} {
		tables := make([][]string, peers)
		for i := range tables {
			for k, rows := range scoutWorkloads(s.t, datasets[1]) {
				for _, r := range sample(only(rows, row.hasCompleted), 10, s.random) {
					tables[i] = append(tables[i], strings.Join([]string{
						"aws-ec2", r.framework(), r["algorithm"], fmt.Sprint("job-", k), r.input(), r["machine_type"], r["node_count"], r["runtime_s"],
					}, ","))
				}
			}
		}
		files := s.publishEach(tables)
		for _, rows := range scoutWorkloads(s.t, datasets[0]) {
			for _, a := range asked {
				cases = append(cases, s.searchAfter(s.t, files, clusterJob(s.t, rows).asking(a, a != cheapest, baselines))...)
			}
		}
	}
	return cases
}
