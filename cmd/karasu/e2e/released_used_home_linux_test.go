package e2e

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/karasu-project/karasu/cmd/karasu/internal/trainingtest"
)

// Release 0.14.0 added GPU models, stored holds, the programs of a member that keeps few, and training pauses.
func TestReleasedGPUModelsHoldsProgramsAndPausesAreKept(t *testing.T) {
	sinceRelease(t, "0.14.0", testGPUModelsHoldsProgramsAndPausesAreKept, "0.14.0", "0.15.0")
}

func (o *organisation) useGPUModelsHoldsProgramsAndPauses(training trainingtest.Job) {
	t := o.t
	_, hub := newAuthorAndHub(t, o.program)
	user := person{organisation: o}
	user.runsOnGPUs("north", hub.bootstrap()+"\nkeep = \"used\"\n", false)
	o.stop()
	o.editConfig(`\[share\]\n`, "[share]\ngpu_models = true\n")
	o.start()

	o.importTable("infrastructure,framework,algorithm,job,machine_type,nodes,runtime_s\n" +
		"north,mpi,openmm,md,north-old,1,1000\nnorth,mpi,openmm,md,north-old,2,600\nnorth,mpi,openmm,md,north-new,1,1800\n")
	o.must("import", "csv", writeFile(t, t.TempDir(), "bench.csv", tableOfGPUModels))
	o.importTable(curveTable("flat", "north", "north-old", func(float64) float64 { return 1000 }))
	o.eventually("the peers' answer", func() bool { return strings.Contains(user.line(askAbout("gcp", "wrf")), "author") })
	o.reportRun(training, "pausing", trainingtest.Run{Start: time.Now().AddDate(0, 0, -30), Workers: training.Workers, Seed: 1})
	o.line("share publish")
}

func testGPUModelsHoldsProgramsAndPausesAreKept(t *testing.T, r release, o *organisation) {
	type reported struct {
		Answers        object
		PlannedSeconds float64
	}
	training := trainingtest.NewJob(rand.New(rand.NewPCG(1000, 3)), trainingtest.Clients[0])
	sameSize := []string{"--min-workers", fmt.Sprint(training.Workers), "--max-workers", fmt.Sprint(training.Workers)}
	check := func(was reported, name string, home *organisation) {
		for query, answer := range was.Answers {
			covers(t, name+": "+query, answer, home.answer(query), true)
		}
		user := person{organisation: home}
		user.types("share preview", "", 0, "1 (v100", "1 (l40s)")
		user.types("recommend --job bench", "", 0, "xa100")
		user.types("jobs show flat", "", 0, "its runs are in doubt")
		if strings.Contains(user.line("records list"), "amber") {
			t.Errorf("%s: the member has fetched a program that it does not use", name)
		}
		if now := home.nextRunOf("pausing", sameSize...).Cost.SecondsLeft; !isWithin(.001, now, was.PlannedSeconds) {
			t.Errorf("%s: the training job is planned to take %.0f s, and took %.0f s with its pauses", name, now, was.PlannedSeconds)
		}
	}
	was := used(r, func() reported {
		o.useGPUModelsHoldsProgramsAndPauses(training)
		was := reported{Answers: object{}}
		for _, query := range []string{"runs list", "records list --topic north/mpi/openmm", "records list --topic */mpi/wrf"} {
			was.Answers[query] = o.answer(query)
		}
		was.PlannedSeconds = o.nextRunOf("pausing", sameSize...).Cost.SecondsLeft
		check(was, "released", o)
		o.backUp()
		return was
	}, o)
	o.isolateIfKept(r)
	o.upgradeAndRestore(func(name string, home *organisation) { check(was, name, home) })
}

const tableOfGPUModels = "gpu,gpus,time\nT4,1,1900\nT4,2,1000\nT4,4,600\nA100,1,480\nA100,2,260\nA100,4,150\n"

func TestSeriesOfGPUModelsAreJobsOfTheirOwn(t *testing.T) {
	t.Parallel()
	o := newLocalHome(t, "lab", "")
	o.start()
	o.must("import", "csv", writeFile(t, t.TempDir(), "bench.csv", tableOfGPUModels), "--series", "gpu")
	o.must("recommend", "--job", "bench-t4")
}
