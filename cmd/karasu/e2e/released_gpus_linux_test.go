package e2e

import (
	"fmt"
	"strings"
	"testing"
)

// runsOnGPUs gives a home a cluster of its own with a V100 and an L40S, and imports a job that is 1.8 times as fast on the V100.
func (p person) runsOnGPUs(cluster, network string, imports bool) {
	p.t.Helper()
	writeFile(p.t, p.home, "machines.csv", fmt.Sprintf(`cloud,machine_type,vcpus,memory_gib,gpus,gpu_model,usd_per_hour
%[1]s,%[1]s-old,8,64,1,Tesla V100-SXM2-16GB,1
%[1]s,%[1]s-new,8,64,1,NVIDIA L40S,1
`, cluster))
	p.configure(cluster, network+"[share]\naccelerators = true\n[catalog]\nfile = 'machines.csv'\n")
	p.start()
	if imports {
		p.importTable(strings.ReplaceAll(`infrastructure,framework,algorithm,job,machine_type,nodes,runtime_s
X,mpi,openmm,md,X-old,1,1000
X,mpi,openmm,md,X-old,2,600
X,mpi,openmm,md,X-new,1,1800
X,mpi,openmm,md,X-new,2,1080
`, "X", cluster))
		p.line("share publish")
	}
}

func TestReleasedHubRelaysGPUModels(t *testing.T) {
	withLatestRelease(t, func(t *testing.T, _ release, hub *organisation) {
		hub.configure("hub", "")
		hub.start()
		newHomeOn := func(cluster string, imports bool) person {
			p := person{organisation: newOrganisation(t, cluster, "")}
			p.runsOnGPUs(cluster, hub.bootstrap(), imports)
			return p
		}
		for i, cluster := range []string{"north", "south", "east"} {
			peer := newHomeOn(cluster, true)
			hub.eventually("the hub holds the records of "+cluster, func() bool { return hub.status().ReceivedRecords == 2*(i+1) })
			peer.stop()
		}
		const question = "recommend --infrastructure west --algorithm openmm --machine-types west-old,west-new --nodes 1"
		reader := newHomeOn("west", false)
		reader.types(question+" --solo --format env", "", 0, "west-new")
		reader.eventually("all three peers are used", func() bool { return strings.Contains(reader.line(question), "3 openmm jobs") })
		reader.types(question+" --format env", "", 0, "west-old")
		reader.types("topics show openmm", "", 0, "GPU models for mpi/openmm", "V100", "at the catalog's prices for west")
	})
}

func TestReleasedHomeStatesGPUModelsOnlyIfAsked(t *testing.T) {
	withRelease(t, "0.13.0", func(t *testing.T, _ release, o *organisation) {
		const settings = "[catalog]\nfile = 'machines.csv'\n[share]\naccelerators = true\n"
		writeFile(t, o.home, "machines.csv", "cloud,machine_type,vcpus,memory_gib,gpus,usd_per_hour\nlab,box,8,64,1,1\n")
		o.configure("released", settings)
		o.start()
		o.importSweep("on-cloud", "g5.xlarge", 4000)
		o.importTable(curveTable("in-lab", "lab", "box", func(n float64) float64 { return 20 + 3000/n }))
		o.line("share publish")
		const query = "records list --topic lab/*/*"
		before := o.answer(query)
		o.upgrade()
		o.stop()
		writeFile(t, o.home, "machines.csv", "cloud,machine_type,vcpus,memory_gib,gpus,gpu_model,usd_per_hour\nlab,box,8,64,1,l40s,1\n")
		o.start()
		o.line("share publish")
		covers(t, query, before, o.answer(query), true)
		user := person{organisation: o}
		user.types("doctor", "", 0, "gpu_models = true or false")
		user.types("share preview --gpu-models", "", 0, "1 (l40s)", "1 (a10g)")

		o.stop()
		o.configure("released", settings+"gpu_models = true\n")
		o.start()
		user.types("share preview", "", 0, "1 (l40s)")
	})
}
