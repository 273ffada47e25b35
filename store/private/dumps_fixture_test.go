package private_test

import (
	"bytes"
	"cmp"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/report"
	"github.com/karasu-project/karasu/node/runs/doubt"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/ingest"
	"github.com/karasu-project/karasu/store/ingest/allocation"
	"github.com/karasu-project/karasu/store/ingest/pairing"
	"github.com/karasu-project/karasu/store/ingest/runtable"
	"github.com/karasu-project/karasu/store/private"
	"github.com/karasu-project/karasu/store/wire"
)

const (
	labMachines = "cloud,machine_type,vcpus,memory_gib,gpus,gpu_model\nlab,plain,64,256,0,\nlab,ampere,32,256,4,a100\n" +
		"lab,accel,32,256,4,\nlab,accel.a100,32,256,4,a100\nlab,accel.v100,32,256,4,v100\n"
	dumpHeader = "JobID|JobName|Partition|State|Start|Elapsed|NNodes|NCPUS|AllocTRES|DerivedExitCode\n"
)

// dumpRow is a job in Slurm's accounting. Its zero values are a completed job md on the partition plain.
type dumpRow struct {
	id, job, partition, state, gpuType, stepsExit string
	// minute counts from the start of 2026.
	minute, seconds, nodes, cpus, gpus int
}

func (r dumpRow) start() time.Time { return time.Date(2026, 1, 1, 0, r.minute, 7, 0, time.UTC) }

func (r dumpRow) String() string {
	gres := ""
	if r.gpus > 0 {
		gres = fmt.Sprintf("gres/gpu=%d,", r.gpus)
	}
	if r.gpuType != "" {
		gres += fmt.Sprintf("gres/gpu:%s=%d,", r.gpuType, r.gpus)
	}
	return fmt.Sprintf("%s|%s|%s|%s|%s|%02d:%02d:%02d|%d|%d|cpu=%[10]d,%[11]snode=%[9]d|%[12]s\n", r.id, cmp.Or(r.job, "md"), cmp.Or(r.partition, "plain"),
		cmp.Or(r.state, "COMPLETED"), r.start().Format("2006-01-02T15:04:05"), r.seconds/3600, r.seconds/60%60, r.seconds%60, r.nodes, r.cpus, gres, cmp.Or(r.stepsExit, "0:0"))
}

func dumpOf(rows ...dumpRow) string {
	text := new(strings.Builder)
	text.WriteString(dumpHeader)
	for _, r := range rows {
		text.WriteString(r.String())
	}
	return text.String()
}

// lab is a store with the machine types above, which imports as the command does.
type lab struct {
	*private.DB
	t        *testing.T
	machines *catalog.Catalog
}

func newLab(t *testing.T) *lab {
	t.Helper()
	path := filepath.Join(t.TempDir(), "machines.csv")
	succeed(t, os.WriteFile(path, []byte(labMachines), 0o600))
	machines, err := catalog.Load(catalog.Builtin(), path)
	succeed(t, err)
	l := &lab{open(t, t.TempDir()), t, machines}
	l.UseCatalog(machines)
	return l
}

// clear deletes all jobs, which is much faster than opening another store.
func (l *lab) clear() *lab {
	for _, r := range l.runs("") {
		if len(l.runs(r.Workload.Job)) > 0 {
			succeed(l.t, l.DeleteJob(l.t.Context(), r.Workload.Job))
		}
	}
	return l
}

// labelled has the flags of the guide.
func labelled() runtable.Options {
	return runtable.Options{
		Map: map[string]string{"Partition": "machine_type"}, Defaults: map[string]string{"infrastructure": "lab", "framework": "mpi", "algorithm": "gromacs"},
	}
}

func unlabelled() runtable.Options { return runtable.Options{Ignore: []string{"Partition"}} }

// requests reads a table, and divides it as the command does.
func (l *lab) requests(text string, o runtable.Options, batch int) (requests []private.Import) {
	l.t.Helper()
	var interrupted []allocation.Interruption
	o.Guess, o.OnInterruption = true, func(i allocation.Interruption) { interrupted = append(interrupted, i) }
	o.NodeSize = func(infrastructure, name string) runtable.NodeSize {
		m, _ := l.machines.Lookup(infrastructure, name)
		return runtable.NodeSize{Cores: m.VCPUs, GPUs: float64(m.GPUs)}
	}
	read, err := ingest.Collect(l.t.Context(), runtable.New(strings.NewReader(text), o))
	succeed(l.t, err)
	succeed(l.t, read.Err())
	requests = []private.Import{{Interrupted: interrupted}}
	for rows := range slices.Chunk(read.Runs, batch) {
		table := &pairing.Table{NameChecksum: crc32.ChecksumIEEE([]byte(text)), IsPartial: len(rows) < len(read.Runs)}
		requests = append(requests, private.Import{Runs: rows, Table: table})
	}
	return requests
}

func (l *lab) send(requests []private.Import, replace bool) (sum private.Imported) {
	l.t.Helper()
	for _, request := range requests {
		if request.Replace = replace; request.Table != nil {
			request.Table.Replaces = replace
		}
		done, err := l.Import(l.t.Context(), request)
		if done.IsRefused { // no generated table is edited
			request.Table.KeepsBoth = true
			done, err = l.Import(l.t.Context(), request)
		}
		succeed(l.t, err)
		sum.Added, sum.Corrections = sum.Added+done.Added, append(sum.Corrections, done.Corrections...)
	}
	return sum
}

func (l *lab) load(text string, o runtable.Options) private.Imported {
	l.t.Helper()
	return l.send(l.requests(text, o, private.MaxBatch), false)
}

func (l *lab) correct(text string, o runtable.Options) private.Imported {
	l.t.Helper()
	return l.send(l.requests(text, o, private.MaxBatch), true)
}

func (l *lab) runs(job string) []model.Run {
	l.t.Helper()
	runs, err := l.Runs(l.t.Context(), private.Filter{Job: job})
	succeed(l.t, err)
	return runs
}

// sizes lists those of a job's runs in their order of time.
func (l *lab) sizes(job string) string {
	var sizes []string
	for _, r := range l.runs(job) {
		sizes = append(sizes, r.Configuration.String())
	}
	return strings.Join(sizes, " ")
}

// doubts lists the kinds that follow from the allocations of a job.
func (l *lab) doubts(job string) (kinds []doubt.Kind) {
	listedModel := func(name string) string {
		m, _ := l.machines.Lookup("lab", name)
		return m.GPUModel
	}
	for _, d := range doubt.OfAllocations(l.runs(job), listedModel) {
		kinds = append(kinds, d.Kind)
	}
	return kinds
}

// state describes all that the rows of some jobs decide.
func (l *lab) state(jobs ...string) string {
	var lines []string
	for _, job := range jobs {
		for _, r := range l.runs(job) {
			lines = append(lines, fmt.Sprintln(job, r.Allocation.JobID, r.Start.Unix(), r.RuntimeSeconds, r.Configuration, r.Outcome, r.Timing, r.Allocation.IsStray))
		}
		lines = append(lines, fmt.Sprintln(job, l.doubts(job)))
	}
	slices.Sort(lines)
	return strings.Join(lines, "")
}

func (l *lab) export() string {
	var messages []*karasuv1.Run
	for _, r := range l.runs("") {
		messages = append(messages, wire.FromRun(r))
	}
	var out bytes.Buffer
	succeed(l.t, report.Studies(nil).CSV(&out, report.ExportColumns(messages), messages))
	return out.String()
}

// label does what karasu jobs set does to a job on stand-ins.
func (l *lab) label(job, machineType string) {
	l.t.Helper()
	from := wire.FromLabels(l.runs(job)[0].Workload, l.runs(job)[0].Configuration.MachineType)
	to := &karasuv1.JobLabels{Infrastructure: "lab", Framework: "mpi", Algorithm: "gromacs", MachineType: machineType}
	succeed(l.t, l.MoveJob(l.t.Context(), &karasuv1.StoredMove{FromJob: job, ToJob: job, From: from, To: to, NamedMachineType: machineType, UnixMillis: 1}, nameAsPseudonym))
}
