package e2e

import "testing"

// TestReleasedComparisonStaysPublishedInDoubt upgrades a home that has published a T4 as four times as fast as an A100.
func TestReleasedComparisonStaysPublishedInDoubt(t *testing.T) {
	checkComparisonStaysPublished(t, "lab,small-t4,8,64,1,t4,1\nlab,large-a100,8,64,1,a100-80,2\nlab,huge-h100,8,64,1,h100-sxm,3\n")
}

// TestReleasedComparisonOfNamedTypesStaysPublished has a catalog in which only the names show the models.
func TestReleasedComparisonOfNamedTypesStaysPublished(t *testing.T) {
	checkComparisonStaysPublished(t, "lab,small-t4,8,64,1,,1\nlab,large-a100,8,64,1,,2\nlab,huge-h100,8,64,1,,3\n")
}

func checkComparisonStaysPublished(t *testing.T, machineTypes string) {
	t.Helper()
	withRelease(t, "0.14.0", func(t *testing.T, _ release, o *organisation) {
		const header, query = "infrastructure,framework,algorithm,job,machine_type,nodes,runtime_s\n", "records list --topic lab/*/*"
		writeFile(t, o.home, "machines.csv", "cloud,machine_type,vcpus,memory_gib,gpus,gpu_model,usd_per_hour\n"+machineTypes)
		o.configure("released", "[catalog]\nfile = 'machines.csv'\n")
		o.start()
		o.importTable(header + "lab,vllm,llama,serve,small-t4,1,300\nlab,vllm,llama,serve,small-t4,1,310\nlab,vllm,llama,serve,large-a100,1,1200\n")
		o.line("share publish")
		before := o.answer(query)
		o.upgrade()
		o.line("share publish")
		covers(t, query, before, o.answer(query), true)
		user := person{organisation: o}
		user.types("recommend --job serve", "", 0, "contradict the specifications", "What was published before stays")

		o.importTable(header + "lab,vllm,llama,serve,huge-h100,1,2500\n") // a further model waits for the approval
		o.line("share publish")
		covers(t, query, before, o.answer(query), true)
	})
}

// TestReleasedDumpIsCorrectedByModel imports a dump again whose A100s and V100s were stored as cores.
func TestReleasedDumpIsCorrectedByModel(t *testing.T) {
	withRelease(t, "0.14.0", func(_ *testing.T, _ release, o *organisation) {
		o.start()
		o.importTable(gpuDump)
		o.upgrade()
		o.importTable(gpuDump)
		person{organisation: o}.types("recommend --job train", "", 0, "Use 1xa100 to save about 2.5 GPU hours", "Based on 3 own runs")
	})
}
