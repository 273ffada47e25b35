package runtable_test

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/store/ingest/runtable"
)

// Every machine type of the infrastructure lab with this prefix has this many GPUs.
const largeNodePrefix, largeNodeGPUs = "large-", 8

// readGPUs reads a table as the command does. The infrastructure lab has nodes with four A100s or one T4.
func readGPUs(t testing.TB, text string, o runtable.Options) guessed {
	t.Helper()
	g := guessed{held: map[string]bool{}}
	o.Guess, o.Clouds = true, []string{"aws-ec2"}
	if o.Defaults == nil {
		o.Defaults = map[string]string{"job": "j"}
	}
	o.OnContradiction = func(job string, _ model.Doubt) { g.held[job] = true }
	o.WithGPUs = func(_, partition, _ string) string { return partition }
	o.NodeSize = func(infrastructure, machineType string) runtable.NodeSize {
		if infrastructure == "lab" && strings.HasPrefix(machineType, largeNodePrefix) {
			return runtable.NodeSize{Cores: 64, GPUs: largeNodeGPUs}
		}
		if infrastructure == "lab" {
			return map[string]runtable.NodeSize{"a100": {Cores: 64, GPUs: 4}, "volta": {Cores: 64, GPUs: 4, GPUModel: "v100-32"}, "8xa100": {Cores: 64, GPUs: 8}, "t4": {Cores: 8, GPUs: 1}, "plain": {Cores: 64}}[catalog.NodeOf(machineType)]
		}
		m, _ := catalog.Builtin().Lookup(infrastructure, machineType)
		return runtable.NodeSize{Cores: m.VCPUs, GPUs: float64(m.GPUs)}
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

// ranking lists the sizes of each job from the fastest to the slowest, after those that lacked memory. It is the error, if any.
func ranking(g guessed) string {
	if g.err != nil {
		return g.err.Error()
	}
	runs := slices.Clone(g.runs)
	slices.SortStableFunc(runs, func(a, b model.Run) int {
		return cmp.Or(cmp.Compare(a.Workload.Job, b.Workload.Job), cmp.Compare(a.RuntimeSeconds, b.RuntimeSeconds))
	})
	var words []string
	for i, r := range runs {
		if job := r.Workload.Job; runs[0].Workload.Job != runs[len(runs)-1].Workload.Job && (i == 0 || job != runs[i-1].Workload.Job) {
			words = append(words, job+":")
		}
		size := r.Configuration.String()
		if r.Outcome == model.Failed && r.LackedMemory {
			size += "!"
		}
		words = append(words, size)
	}
	if len(g.held) > 0 {
		words = append(words, "(held)")
	}
	return strings.Join(words, " ")
}

func inLab(defaults ...string) runtable.Options {
	o := runtable.Options{Defaults: map[string]string{"infrastructure": "lab", "framework": "pytorch", "algorithm": "bert", "job": "j"}}
	for pair := range slices.Chunk(defaults, 2) {
		o.Defaults[pair[0]] = pair[1]
	}
	return o
}

func TestTablesOfGPUs(t *testing.T) {
	const speeds, bySpeed = "|T4,30.1|RTX 3090,70.3|A100 80GB,120.9", "1xa100-80 1xrtx3090 1xt4"
	mapped := inLab()
	mapped.Map = map[string]string{"gpu": "machine_type"}
	for _, c := range []struct {
		rows, want string
		options    runtable.Options
	}{
		{rows: "gpu,t/s" + speeds, want: `add --time "t/s=tokens/s" if higher is faster, or --time "t/s=s" if lower`},
		{rows: "gpu,t/s" + speeds, want: "may hold speeds or times", options: runtable.Options{Reading: runtable.Reading{Time: "t/s"}}},
		{rows: "gpu,tok_s" + speeds, want: bySpeed},
		{rows: "gpu,tg128 t/s" + speeds, want: bySpeed},
		{rows: "gpu,Output tok/s" + speeds, want: bySpeed},
		{rows: "gpu,tok_s" + speeds, want: "1xt4 1xrtx3090 1xa100-80", options: runtable.Options{Reading: runtable.Reading{Time: "tok_s", TimeUnit: "s"}}},
		{rows: "GPU,$/hr,tok/s|T4,0.35,30.1|L4,0.80,50.2|H100,2.73,400.9", want: "1xh100 1xl4 1xt4"},
		{rows: "GPU,€/h|T4,0.35|L4,0.80", want: "no column has the name and the values of a time"},

		{rows: "gpu,time|RTX 4090,1000|2x RTX 4090,560|4x RTX 4090,330|A100 80GB,900", want: "4xrtx4090 2xrtx4090 1xa100-80 1xrtx4090"},
		{rows: "gpus,time|1 x NVIDIA GeForce RTX 3090 (24576 MiB),68|2 x NVIDIA GeForce RTX 3090 (24576 MiB),41|1 x NVIDIA A100-SXM4-80GB (81920 MiB),37", want: "1xa100-80 2xrtx3090 1xrtx3090"},
		{rows: "gpu,tp,tokens/s|L4,4,1500|A100,2,1400|H100,1,1300", want: "4xl4 2xa100 1xh100"},
		{rows: "gpu,tp,dp,time|L4,4,2,1500|A100,2,1,1400", want: `--size "tp*dp=gpus" if it is their product, or --nodes 1`},
		{rows: "gpu,gpus,time|T4,4,100|L4,0.5,190|A100,2,80", want: `is not a whole number: "0.5"`},
		{rows: "gpu,gpus,time|4x T4,2,100|L4,1,190", want: `is 2, but "4x T4" counts 4 GPUs`},
		{rows: "Configuration,images/sec|1x V100,390|4x V100,1480|A100,910", want: `if "Configuration" names the GPUs, rename it to gpu`},
		{rows: "gpu,images/sec|1x V100,390|4x V100,1480|A100,910", want: "4xv100 1xa100 1xv100"},
		{rows: "gpu,gpu_clock,time|T4,1590,100|L4,2040,90", want: "1xl4 1xt4"},
		{rows: "gpu,time|Radeon RX 7900 XTX,5|Acme X2,6|2x Acme X2,4|RTX 3090 PCIe x16,7", want: "2xother-acme-x2 1xother-radeon-rx-7900-xtx 1xother-acme-x2 1xother-rtx-3090-pcie-x16"},
		{rows: "gpu,time|**RTX 4090**,5|2x **RTX&nbsp;3090**,6|[T4](https://example.org/t4),9|<b>L4</b><br>x2,7", want: "1xrtx4090 2xrtx3090 2xl4 1xt4"},
		{rows: "gpu,time|A100,100|2x A100,60|T4 x2,300", want: "2xa100-16cpu-1gpu 1xa100-16cpu-1gpu 2xt4-8cpu-1gpu", options: mapped},
		{rows: "gpu,time|8xa100,100|t4,900", want: "1x8xa100 1xt4", options: mapped},
		{rows: "gpu,time|1x A100,100|2x A100,60|8x A100,20", want: "8xa100-16cpu-1gpu 2xa100-16cpu-1gpu 1xa100-16cpu-1gpu", options: inLab("machine_type", "a100")},

		{rows: "gpu,time|T4,OOM|RTX 3090,700|A100 80GB,480", want: "1xt4! 1xa100-80 1xrtx3090"},
		{rows: "gpu,tok/s|T4,OOM|L4,CUDA out of memory|A100 80GB,48", want: "1xt4! 1xl4! 1xa100-80"},
		{rows: "device,time|CPU,19000|T4,1900|RTX 3090,700", want: "1xrtx3090 1xt4 1xother-cpu"},
		{rows: "device,gpus,time|CPU,0,19000|T4,2,1900|Apple M2,1,7000", want: "2xt4 1xother-apple-m2 1xother-cpu"},
		{rows: "instance_type,time|g4dn.xlarge,1900|g5.xlarge,800", want: "1xg5.xlarge 1xg4dn.xlarge"},
		{rows: "instance_type,count,time|g4dn.xlarge,4,1900|g5.xlarge,1,800", want: `add --size "count=nodes"`},

		{rows: "gpu,time|RTX 3090 + RTX 4090,60|2x RTX 3090 & GTX 1070,50|RTX 4090,70|A100 / 80GB,65", want: "1xa100-80 1xrtx4090"},
		{rows: "gpu,time|RTX 4090 + i9-13900K,60|MI250X/MI250,70", want: "1xother-rtx-4090-i9-13900k 1xother-mi250x-mi250"},
		{rows: "gpu,Speed|T4,35 t/s|L4,OOM", want: `leave only the numbers there, and import it with --time "Speed=tokens/s"`},
		{rows: "gpu,Speed|T4,35 tok/s|L4,50 tok/s", want: "leave only the numbers there", options: runtable.Options{Reading: runtable.Reading{Time: "Speed", TimeUnit: "tok/s"}}},
		{rows: "gpu,8B Q4_K_M" + speeds, want: `"8B Q4_K_M=tokens/s" if higher is faster, or --time "8B Q4_K_M=s"`, options: runtable.Options{Reading: runtable.Reading{Time: "8B Q4_K_M"}}},
		{rows: "gpu,8B IQ3_S" + speeds, want: `"8B IQ3_S=tokens/s" if higher is faster`, options: runtable.Options{Reading: runtable.Reading{Time: "8B IQ3_S"}}},

		// Without GPUs, the times decide.
		{rows: "nodes,t/s|1,80|2,41|4,22", want: "4xnode 2xnode 1xnode"},
		{rows: "nodes,t/s|1,22|2,41|4,80", want: "may hold speeds or times"},
		{rows: "nodes,$T$ (s)|1,80|2,41", want: "2xnode 1xnode"},
		{rows: "nodes,load_images_s|1,80|2,41", want: "2xnode 1xnode"},
	} {
		g := readGPUs(t, strings.ReplaceAll(c.rows, "|", "\n"), c.options)
		if got := ranking(g); got != c.want && (g.err == nil || !strings.Contains(got, c.want)) {
			t.Errorf("%s:\n got %s\nwant %s", c.rows, got, c.want)
		}
	}
}

func TestAPropertyOfTheGPUsIsNoWork(t *testing.T) {
	for text, isWork := range map[string]bool{
		"GPU,VRAM (GB),tok/s\nRTX 3090,24,95\n2x RTX 3090,48,150\nRTX 4090,24,140":         false,
		"GPU,Shaders,tok/s\nRTX 3090,10496,95\n2x RTX 3090,20992,150\nRTX 4090,16384,140":  false,
		"GPU,gpus,VRAM (GB),tok/s\nRTX 3090,1,24,95\nRTX 3090,2,48,150\nRTX 4090,1,24,140": false,
		"GPU,atoms,ns/day\nRTX 3090,24000,95\n2x RTX 3090,48000,150\nRTX 4090,24000,140":   true,
	} {
		if g := readGPUs(t, text, runtable.Options{}); g.err != nil || strings.Contains(g.notes, "work that grows") != isWork {
			t.Errorf("%q gives the error %v and the notes %s", text, g.err, g.notes)
		}
	}
}

// llamaBenchFiles returns tests as llama-bench b9222 writes them with -o json and -o csv. Each has the values that differ from a usual one.
func llamaBenchFiles(tests ...map[string]any) (asJSON, asCSV string) {
	usual := []any{
		"build_commit", "0000000", "build_number", 1, "cpu_info", "MKL, AMD EPYC", "gpu_info", "", "backends", "CUDA", "model_filename", "models/small.gguf",
		"model_type", "llama 8B Q4_0", "model_size", 4653375488, "model_n_params", 8030261248, "n_batch", 2048, "n_ubatch", 512, "n_threads", 8, "cpu_mask", "0x0",
		"cpu_strict", false, "poll", 50, "type_k", "f16", "type_v", "f16", "n_gpu_layers", 99, "n_cpu_moe", 0, "split_mode", "layer", "main_gpu", 0,
		"no_kv_offload", false, "flash_attn", false, "devices", "auto", "tensor_split", "0.00", "tensor_buft_overrides", "none", "use_mmap", true,
		"use_direct_io", false, "embeddings", false, "no_op_offload", 0, "no_host", false, "fit_target", 0, "fit_min_ctx", 0, "n_prompt", 0, "n_gen", 128, "n_depth", 0,
		"test_time", "2026-03-01T12:00:00Z", "avg_ns", 7168687, "stddev_ns", 33982, "avg_ts", 0, "stddev_ts", 0.115439,
	}
	var objects, lines []string
	for _, test := range tests {
		var names, fields, cells []string
		for pair := range slices.Chunk(usual, 2) {
			name := pair[0].(string)
			v := cmp.Or(test[name], pair[1])
			names, fields = append(names, name), append(fields, fmt.Sprintf("    %q: %#v,\n", name, v))
			cells = append(cells, `"`+strings.NewReplacer("false", "0", "true", "1").Replace(fmt.Sprint(v))+`"`)
		}
		objects = append(objects, "  {\n"+strings.Join(fields, "")+"    \"samples_ns\": [ 7168687 ],\n    \"samples_ts\": [ 1.5 ]\n  }")
		lines, asCSV = append(lines, strings.Join(cells, ",")), strings.Join(names, ",")
	}
	return "[\n" + strings.Join(objects, ",\n") + "\n]\n", asCSV + "\n" + strings.Join(lines, "\n") + "\n"
}

func TestLlamaBench(t *testing.T) {
	type test = map[string]any
	const t4, rtx, unit = "Tesla T4", "NVIDIA GeForce RTX 3090", "-per-1000-tokens:"
	const two = rtx + ", " + rtx
	for _, c := range []struct {
		name, want string
		tests      []test
	}{
		{"a job for each file and test", "j-large-tg128" + unit + " 1xt4 j-small-pp512" + unit + " 1xrtx3090 1xt4 j-small-tg128" + unit + " 1xrtx3090 1xt4", []test{
			{"gpu_info": t4, "avg_ts": 41.5}, {"gpu_info": rtx, "avg_ts": 132.5, "model_filename": "/data/small.gguf", "n_threads": 16},
			{"gpu_info": t4, "avg_ts": 1400.5, "n_prompt": 512, "n_gen": 0}, {"gpu_info": rtx, "avg_ts": 4700.5, "n_prompt": 512, "n_gen": 0},
			{"gpu_info": t4, "avg_ts": 9.5, "model_filename": "large.gguf"},
		}},
		{"the GPUs that were used", "2xrtx3090 1xrtx3090 1xt4 1xrtx3090 2xt4 1xother-cpu", []test{
			{"gpu_info": two, "avg_ts": 140.5}, {"gpu_info": two, "avg_ts": 130.5, "split_mode": "none"},
			{"gpu_info": rtx + ", " + t4, "avg_ts": 42.5, "devices": "CUDA1"}, {"gpu_info": two, "avg_ts": 41.5, "tensor_split": "0.00/1.00", "cpu_info": "other"},
			{"gpu_info": t4 + "/" + t4, "avg_ts": 40.5}, {"gpu_info": t4, "avg_ts": 4.5, "n_gpu_layers": 0},
		}},
		{"different cards", "1xt4", []test{{"gpu_info": t4, "avg_ts": 41.5}, {"gpu_info": rtx + ", " + t4, "avg_ts": 60.5}}},
		{"a swept setting", "j-small-tg128-n_gpu_layers-20" + unit + " 1xt4 j-small-tg128-n_gpu_layers-99" + unit + " 1xt4", []test{
			{"gpu_info": t4, "avg_ts": 41.5}, {"gpu_info": t4, "avg_ts": 11.5, "n_gpu_layers": 20},
		}},
		{"numbers from a spreadsheet", "2xrtx3090 1xother-cpu", []test{
			{"gpu_info": two, "avg_ts": 140.5, "tensor_split": "0.0E+00"}, {"gpu_info": two, "avg_ts": 4.5, "n_gpu_layers": "0.0", "n_gen": "128.0"},
		}},
		{"no GPU", "8xcore 4xcore", []test{{"avg_ts": 9.5}, {"avg_ts": 5.5, "n_threads": 4}}},
	} {
		asJSON, asCSV := llamaBenchFiles(c.tests...)
		for _, text := range []string{asJSON, asCSV, strings.NewReplacer("gpu_info", "Gpu Info", "avg_ts", "Avg Ts", "n_gen", "N Gen").Replace(asCSV)} {
			if got := ranking(readGPUs(t, text, runtable.Options{})); got != c.want {
				t.Errorf("%s, in a file that begins with %.5q:\n got %s\nwant %s", c.name, text, got, c.want)
			}
		}
	}
}

func FuzzCellsOfGPUs(f *testing.F) {
	f.Add("2x RTX 4090", "cpu=8,gres/gpu:a100=2,gres/gpu=2,node=1")
	f.Add("Tesla T4, Tesla T4", "0.00/1.00")
	f.Fuzz(func(t *testing.T, gpus, other string) {
		llamaBench, _ := llamaBenchFiles(map[string]any{"gpu_info": gpus, "tensor_split": other, "devices": other, "avg_ts": 1.5})
		for _, text := range []string{fmt.Sprintf("gpu,time\nT4,5\n%q,3\n", gpus), "nodes|time|AllocTRES\n1|5|" + other, llamaBench} {
			for _, o := range []runtable.Options{{}, inLab("machine_type", "a100")} {
				for _, r := range readGPUs(t, text, o).runs {
					if err := r.Validate(); err != nil {
						t.Errorf("%q gives an invalid run: %v", text, err)
					}
				}
			}
		}
	})
}

// The counts here fall as the cores rise, which makes them look like times.
func TestACountIsNotOfferedAsTheTime(t *testing.T) {
	const table = "GPU model,steps_s,cuda_cores,count\nL40S,550,64,1\nL40S,175,64,2\nL40S,850,64,4\nA100,325,48,4\nRTX 4090,100,40,8\n"
	if err := readGPUs(t, table, runtable.Options{}).err; err == nil || !strings.Contains(err.Error(), `--time "steps_s=`) {
		t.Errorf("got %v, want a question about steps_s", err)
	}
}

func TestLlamaBenchCountsEachGPUOnce(t *testing.T) {
	const rtx, integrated = "NVIDIA GeForce RTX 4090", "AMD Radeon Graphics (RADV RAPHAEL_MENDOCINO)"
	for _, c := range []struct{ backends, gpus, want string }{
		{"CUDA,Vulkan", rtx + ", " + rtx, "1xrtx4090"},
		{"CUDA,Vulkan", strings.Repeat(rtx+", ", 4) + integrated, "2xrtx4090"},
		{"Vulkan", rtx + ", " + integrated, "1xrtx4090"},
		{"CUDA,BLAS,RPC", rtx + ", " + rtx, "2xrtx4090"},
	} {
		text := fmt.Sprintf(`{"gpu_info": %q, "backends": %q, "devices": "auto", "model_type": "qwen", "n_prompt": 0, "n_gen": 128, "avg_ts": 150}`, c.gpus, c.backends)
		if g := readGPUs(t, text, runtable.Options{}); len(g.runs) != 1 || g.runs[0].Configuration.String() != c.want {
			t.Errorf("%+v: got %+v and %v", c, g.runs, g.err)
		}
	}
}
