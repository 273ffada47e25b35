package e2e

import "testing"

// TestReleasedComparisonInDoubtIsRetracted upgrades a home that has published a T4 as four times as fast as an A100.
func TestReleasedComparisonInDoubtIsRetracted(t *testing.T) {
	checkComparisonIsRetracted(t, "lab,small-t4,8,64,1,t4,1\nlab,large-a100,8,64,1,a100-80,2\nlab,huge-h100,8,64,1,h100-sxm,3\n")
}

// TestReleasedComparisonOfNamedTypesIsRetracted has a catalog in which only the names show the models.
func TestReleasedComparisonOfNamedTypesIsRetracted(t *testing.T) {
	checkComparisonIsRetracted(t, "lab,small-t4,8,64,1,,1\nlab,large-a100,8,64,1,,2\nlab,huge-h100,8,64,1,,3\n")
}

func checkComparisonIsRetracted(t *testing.T, machineTypes string) {
	t.Helper()
	withRelease(t, "0.14.0", func(t *testing.T, _ release, o *organisation) {
		const header = "infrastructure,framework,algorithm,job,machine_type,nodes,runtime_s\n"
		writeFile(t, o.home, "machines.csv", "cloud,machine_type,vcpus,memory_gib,gpus,gpu_model,usd_per_hour\n"+machineTypes)
		o.configure("released", "[catalog]\nfile = 'machines.csv'\n")
		o.start()
		o.importTable(header + "lab,vllm,llama,serve,small-t4,1,300\nlab,vllm,llama,serve,small-t4,1,310\nlab,vllm,llama,serve,large-a100,1,1200\n")
		o.line("share publish")
		home := loopbackHome{person: person{organisation: o}}
		home.awaits("llama", true)
		o.upgrade()
		home.awaits("llama", false)
		home.types("recommend --job serve", "", 0, "contradict the specifications")
		o.line("share approve --job serve --yes")
		home.awaits("llama", true)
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
