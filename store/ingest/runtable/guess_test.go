package runtable_test

import (
	"cmp"
	"fmt"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/store/ingest/runtable"
)

const coresPerNode = 64

// guessed is what the command learns from a table.
type guessed struct {
	runs    []model.Run
	account runtable.Account
	notes   string
	held    map[string]bool
	err     error
}

func (g guessed) isPublishable(r model.Run) bool {
	return len(r.Doubts) == 0 && !g.held[r.Workload.Job]
}

// String lists the runs as "job: 1xnode=600 2xnode=320", or gives the error.
func (g guessed) String() string {
	if g.err != nil {
		return g.err.Error()
	}
	var words []string
	for i, r := range g.runs {
		if i == 0 || r.Workload.Job != g.runs[i-1].Workload.Job {
			words = append(words, r.Workload.Job+":")
		}
		words = append(words, fmt.Sprintf("%s=%.6g", r.Configuration, r.RuntimeSeconds))
	}
	return strings.Join(words, " ")
}

func labelledOn(machineType string) runtable.Options {
	return runtable.Options{Defaults: map[string]string{"infrastructure": "lab", "framework": "mpi", "algorithm": "a", "job": "j", "machine_type": machineType}}
}

func readGuessing(t testing.TB, text string, o runtable.Options) guessed {
	t.Helper()
	g := guessed{held: map[string]bool{}}
	if o.Defaults == nil {
		o.Defaults = map[string]string{"job": "j"}
	}
	o.Guess, o.Clouds = true, []string{"lab"}
	o.OnContradiction = func(job string, _ model.Doubt) { g.held[job] = true }
	o.NodeSize = func(infrastructure, machineType string) runtable.NodeSize {
		node, _, _ := strings.Cut(machineType, "-")
		return map[string]runtable.NodeSize{"lab/std": {Cores: coresPerNode}, "lab/gpu8": {Cores: coresPerNode, GPUs: 8}}[infrastructure+"/"+node]
	}
	table := runtable.New(strings.NewReader(text), o)
	for run, err := range table.Runs(t.Context()) {
		if g.err = cmp.Or(g.err, err); err == nil {
			g.runs = append(g.runs, run)
		}
	}
	deriveSizes(t, g.runs, o)
	g.account, g.notes = table.Account(), strings.Join(table.Notes(), "\n")
	return g
}

// bareTables has a space for each line break.
var bareTables = []struct{ name, rows, want string }{
	{"ranks", "p,time_sec 1,800 2,410", "j: 1xrank=800 2xrank=410"},
	{"one layout for each total of threads", "mpi_procs,omp_threads,total_threads,time 1,1,1,1620 1,2,2,820 2,2,4,420 2,4,8,220 4,4,16,120 4,8,32,90",
		"j: 1xcore=1620 2xcore=820 4xcore=420 8xcore=220 16xcore=120 32xcore=90"},
	{"seconds that are called s", "ranks,s 1,1 2,0.6", "j: 1xrank=1 2xrank=0.6"},
	{"cached tasks", "status,cpus,realtime CACHED,1,80s COMPLETED,2,41s COMPLETED,4,22s", "j: 2xcore=41 4xcore=22"},
	{"constant nodes", "nodes,cpus_per_task,runtime_s 1,1,800 1,2,410", "j: 1xcore=800 2xcore=410"},
	{"a count per node", "nodes,gpus_per_node,time 2,1,800 2,2,410", "j: 2xgpu=800 4xgpu=410"},
	{"within and beyond a node", "nodes,gpus_per_node,time 1,2,800 1,4,410 2,4,220", "j: 2xgpu=800 4xgpu=410 8xgpu=220"},
	{"cores that follow the nodes", "cores,nodes,time 32,1,800 64,2,410", "j: 1xnode=800 2xnode=410"},
	{"ranks and threads", "ranks,threads,time 1,1,80 2,1,41 1,2,44 2,2,23", "j-threads-1: 1xrank=80 2xrank=41 j-threads-2: 1xrank=44 2xrank=23"},
	{"layouts of the same cores", "ranks,threads,time 1,4,80 2,2,79 4,1,81", "j: 4xcore=80 4xcore=79 4xcore=81"},
	{"workers that offset the nodes", "nodes,workers_per_node,time 1,4,80 2,2,79", "j: 4xworker=80 4xworker=79"},
	{"a rising latency", "procs,t_wall_with_io,latency_us 1,900,0 2,460,0.3 4,240,2100", "j: 1xrank=900 2xrank=460 4xrank=240"},
	{"the nodes of a graph", "nodes,threads,time 100,1,8 100,2,4 900,1,80 900,2,41", "j-nodes-100: 1xcore=8 2xcore=4 j-nodes-900: 1xcore=80 2xcore=41"},
	{"an unknown unit", "n,time 1,800 2,410", "j: 1xunit=800 2xunit=410"},
	{"a time of day", "Date,Time,nodes,Solve_s 2026-03-02,10:31:07,1,900 2026-03-02,10:48:40,2,470", "j: 1xnode=900 2xnode=470"},
	{"a duration as a clock", "nodes,time 1,00:15:00 2,00:08:00", "j: 1xnode=900 2xnode=480"},
	{"a minimum", "np,time_min,time_max 1,80,82 2,41,42", "j: 1xrank=80 2xrank=41"},
	{"minutes", "np,time_min 1,10 2,6", "j: 1xrank=600 2xrank=360"},
	{"a row of units", "np,time ,ms 1,8000 2,4100", "j: 1xrank=8 2xrank=4.1"},
	{"phases and their total", "np,io_time,solve_time,total 1,5,75,80 2,6,35,41", "j: 1xrank=80 2xrank=41"},
	{"a time limit", "nodes,walltime,ns/day 1,900,24 2,901,48", "j-per-ns: 1xnode=3600 2xnode=1800"},
	{"series without a common size", "model,nodes,time a,1,80 a,2,41 b,4,200 b,8,105", "j-a: 1xnode=80 2xnode=41 j-b: 4xnode=200 8xnode=105"},
	{"a queue that follows the size", "queue,nodes,time a,1,80 a,2,41 b,4,22 b,8,12", "j: 1xnode=80 2xnode=41 4xnode=22 8xnode=12"},
	{"programs with similar times", "app,nodes,time a,1,80 a,2,41 b,1,81 b,2,42", "j-a: 1xnode=80 2xnode=41 j-b: 1xnode=81 2xnode=42"},
	{"algorithms that are no labels", "algorithm,np,time A*,1,80 A*,2,41 BFS,1,30 BFS,2,16", "j-a*: 1xrank=80 2xrank=41 j-bfs: 1xrank=30 2xrank=16"},
	{"a job for each size", "job,nodes,time md_1,1,80 md_2,2,41", "j: 1xnode=80 2xnode=41"},
	{"a throughput", "gpus,throughput 1,10 2,20", "j-per-1000-units: 1xgpu=100 2xgpu=50"},
	{"spellings of a series", "app,np,time a,1,80 A,2,41 b,1,30 b,2,16", "j-a: 1xrank=80 2xrank=41 j-b: 1xrank=30 2xrank=16"},
	{"numbered repeats with equal times", "nodes,rep,time 1,1,80 1,2,80 1,2,80 2,1,41", "j: 1xnode=80 1xnode=80.0008 1xnode=80.0008 2xnode=41"},
	{"layouts with similar times", "nodes,threads,time 1,1,80 2,1,41 1,4,82 2,4,40", "j-threads-1: 1xnode=80 2xnode=41 j-threads-4: 1xnode=82 2xnode=40"},
	{"machines under any name", "flavour,nodes,time std,1,80 gpu8,2,21", "j: 1xstd=80 2xgpu8=21"},
	{"known machines", "instance_type,nodes,time std,1,80 std,2,41", "j: 1xstd=80 2xstd=41"},
	{"unknown machines", "node_type,nodes,time old,1,80 old,2,41 new,1,30 new,2,16", "j-old: 1xnode=80 2xnode=41 j-new: 1xnode=30 2xnode=16"},
}

func lines(rows string) string { return strings.ReplaceAll(rows, " ", "\n") + "\n" }

func TestBareTables(t *testing.T) {
	for _, c := range bareTables {
		if got := readGuessing(t, lines(c.rows), runtable.Options{}); got.String() != c.want {
			t.Errorf("%s: got %s, want %s", c.name, got, c.want)
		}
	}
}

func TestAnAmbiguousTableNamesOnlyColumnsWhoseValuesFit(t *testing.T) {
	for rows, want := range map[string]string{
		"np,read_time,solve_time 1,50,75 2,60,35":                     `the values fit in "read_time", "solve_time"; choose`,
		"client_nodes,data_nodes,time 1,1,80 2,1,50 2,2,30":           `the values fit in "client_nodes", "data_nodes"; choose`,
		"nodes,SYPD,Dauer 1,2,80 2,4,41":                              `the values fit in "Dauer"; choose`,
		"Date,Time,nodes 2026-03-02,10:31:07,1 2026-03-02,09:01:00,2": "no column has the name and the values of a time",
		"1,80 2,41":                       "add a line with the names of the columns",
		"nodes,speedup 1,1 2,1.9":         "no column has the name and the values of a time",
		"np,S,E 1,1,1 2,1.9,0.95":         "no column has the name and the values of a time",
		"np,S,E 1,1,1 2,1.5,0.75 4,2,0.5": "no column has the name and the values of a time",
		"cells,time 100,8 200,17":         "no column has the name and the values of a size",
	} {
		if got := readGuessing(t, lines(rows), runtable.Options{}); !strings.Contains(got.String(), want) {
			t.Errorf("%s: got %s, want %s", rows, got, want)
		}
	}
}

func FuzzGuess(f *testing.F) {
	for _, c := range bareTables {
		f.Add(lines(c.rows))
	}
	f.Add(`{"np": 1, "time": 8}` + "\n" + `{"np": 2, "time": 5, "x": {"y": 1}}`)
	f.Fuzz(func(t *testing.T, text string) {
		got := readGuessing(t, text, runtable.Options{})
		for _, r := range got.runs {
			if err := r.Validate(); err != nil || !got.account.ByNames() && got.isPublishable(r) {
				t.Fatalf("the run %+v is invalid or not private: %v", r, err)
			}
		}

		// A guess never rejects a table that its names make readable.
		labelled := readGuessing(t, text, labelledOn("std"))
		var errByNames error
		for _, err := range runtable.New(strings.NewReader(text), labelledOn("std")).Runs(t.Context()) {
			errByNames = cmp.Or(errByNames, err)
		}
		if errByNames == nil && labelled.err != nil {
			t.Fatal(labelled.err)
		}
	})
}

func TestSpacesSeparateColumnsOnlyIfEveryLineFits(t *testing.T) {
	const read, refused = "j: 1xrank=80 2xrank=41", "only one column"
	for text, want := range map[string]string{
		"np  time\r\n 1  80\r\n 2  41\r\n":                 read,
		"# cg, 2 runs\n# np time\n1 80\n\n#2 99\n2 41\n":   read,
		"# np  total time\n1  80\n2  41\n":                 read,
		"2 900\n4 470\n":                                   "add a line with the names",
		"# mesh 40\n2\t900\n4\t470\n":                      "add a line with the names",
		"np wall time\n1 80\n2 41\n":                       refused,
		"# np time\n1 80\n2 41\n# np time\n1 800\n2 410\n": refused,
	} {
		if got := readGuessing(t, text, runtable.Options{}).String(); !strings.Contains(got, want) {
			t.Errorf("%q: got %s, want %s", text, got, want)
		}
	}
}
