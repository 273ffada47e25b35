package labels

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model"
)

func label(t *testing.T, text string) Label {
	t.Helper()
	l, err := parse(text)
	if err != nil {
		t.Fatal(err)
	}
	return l
}

// checkPrograms checks that two labels name one program exactly if they are in the same group.
func checkPrograms(t *testing.T, r Rule, groups []string) {
	t.Helper()
	groupOf := map[Label]int{}
	for i, group := range groups {
		for text := range strings.FieldsSeq(group) {
			groupOf[label(t, text)] = i
		}
	}
	for a, i := range groupOf {
		for b, k := range groupOf {
			if got := r.Same(a, b); got != (i == k) {
				t.Errorf("Same(%s, %s) = %t", a, b, got)
			}
		}
	}
}

func TestBuiltInSpellings(t *testing.T) {
	together := []string{
		"mpi/gromacs openmpi/gromacs slurm/gromacs-2023 open-mpi-4.1/gromacs2021.4 pbs/gromacs-v5 mvapich2/gromacs mpi/mpi-gromacs",
		"spark/kmeans spark/k-means spark/spark-kmeans pyspark/kmeans spark1.5/kmeans apache-spark-3.5/pyspark-k-means",
		"spark/linear-regression spark/linearregression", "spark/sql pyspark/sql", "pytorch/resnet-50 torch/resnet50",
		"spark/xgboost spark/xgboost-2.0", "mpi/solver mpi/solver-1.2.3 mpi/solver-v2.0.1", "mpi/cp2k slurm/cp2k-2024.1", "mpi/su2 mpi/su2-8.0",
	}
	apart := `spark/tpcds spark/tpcds-q5 spark/tpcds-q6 spark/ssb-q1.1 spark/ssb-q11 spark/ssb-q1.2 pytorch/resnet pytorch/resnet-101
		pytorch/gpt pytorch/gpt-2 pytorch/gpt-3.5 pytorch/llama-3.1 pytorch/llama-3.2 pytorch/mobilenet-v2 pytorch/mobilenet-v3 tensorflow/resnet-50
		spark/word2vec spark/word spark/wordcount hadoop/wordcount spark/hadoop-wordcount dask/kmeans spark/bisecting-kmeans spark-rapids/kmeans
		spark/sparkling spark/ling mpi/fft-2048 mpi/fft-2024 mpi/fft slurm/solver slurm/batch mpi/batch slurm/blast slurm/mpi-blast
		mpi/gromacs-gpu mpi/su25 spark/gromacs spark/spark-sql spark/sql-join spark/sqljoin spark/- spark/--`
	checkPrograms(t, Rule{}, append(together, strings.Fields(apart)...))
}

func TestUsersAliases(t *testing.T) {
	r, err := New(map[string]string{"Slurm/md-prod": "openmpi/gromacs", "emr/sql": "spark/sql", "spark/k-means": "spark/kmeans"},
		[]string{"mpi/gromacs", "slurm/md.prod"})
	if err != nil {
		t.Fatal(err)
	}
	checkPrograms(t, r, []string{"slurm/md-prod slurm/mdprod openmpi/gromacs slurm/gromacs-2023", "mpi/gromacs", "slurm/md.prod", "emr/sql pyspark/sql"})
}

func TestBadSettings(t *testing.T) {
	many := map[string]string{}
	for i := range MaxEntries + 1 {
		many[fmt.Sprintf("a/x%d", i)] = "a/y"
	}
	for _, c := range []struct {
		aliases  map[string]string
		separate []string
		want     string
	}{
		{aliases: map[string]string{"gromacs": "mpi/gromacs"}, want: `aliases: "gromacs" must be a framework and an algorithm`},
		{aliases: map[string]string{"a/x": "a/x_y"}, want: "may contain only"},
		{aliases: map[string]string{"spark/etl": "spark/sql"}, want: "a class"},
		{aliases: map[string]string{"a/x": "a/y", "a/y": "a/z"}, want: "chain"},
		{aliases: map[string]string{"a/y": "a/x", "a/x": "a/z"}, want: "chain"},
		{aliases: map[string]string{"a/x-y": "a/v", "a/xy": "a/w"}, want: "a different program"},
		{aliases: many, want: "at most 256"},
		{separate: []string{"aws-emr/spark/kmeans"}, want: `separate: "aws-emr/spark/kmeans" must be`},
		{separate: make([]string, MaxEntries+1), want: "at most 256"},
	} {
		if _, err := New(c.aliases, c.separate); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("got the error %v, want %q", err, c.want)
		}
	}
}

func TestSelects(t *testing.T) {
	r, err := New(map[string]string{"slurm/md": "mpi/gromacs"}, []string{"mpi/gromacs-4"})
	if err != nil {
		t.Fatal(err)
	}
	all := strings.Fields("mpi/gromacs slurm/gromacs-2023 slurm/md mpi/gromacs-4 pyspark/k-means dask/kmeans")
	for query, want := range map[Label]string{
		{}:                   strings.Join(all, " "),
		{"", "gromacs"}:      "mpi/gromacs slurm/gromacs-2023 slurm/md",
		{"", "gromacs-4"}:    "slurm/gromacs-2023 slurm/md mpi/gromacs-4",
		{"mpi", "gromacs-4"}: "mpi/gromacs-4",
		{"", "kmeans"}:       "pyspark/k-means dask/kmeans",
		{"spark", ""}:        "pyspark/k-means",
		{"spark", "kmeans"}:  "pyspark/k-means",
	} {
		var got []string
		for _, text := range all {
			if r.Selects(query, label(t, text)) {
				got = append(got, text)
			}
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s selects %v, want %s", query, got, want)
		}
	}
}

func checkNormalForm(t *testing.T, l Label) {
	t.Helper()
	normal := normalise(l)
	if again := normalise(normal); again != normal {
		t.Errorf("%s becomes %s, and then %s", l, normal, again)
	}
	if _, err := parse(normal.String()); err != nil {
		t.Errorf("%s becomes invalid: %v", l, err)
	}
	if model.IsFallbackAlgorithm(l.Algorithm) != model.IsFallbackAlgorithm(normal.Algorithm) {
		t.Errorf("only one of %s and %s is a class", l, normal)
	}
}

func TestRuleIsAnEquivalence(t *testing.T) {
	words := strings.Fields("spark py mpi slurm gromacs k means sql join v 2 1.2.3 - - .")
	for seed := range uint64(20) {
		random := rand.New(rand.NewPCG(seed, 0))
		slug := func() (s string) {
			for range 1 + random.IntN(3) {
				s += words[random.IntN(len(words))]
			}
			return s
		}
		all := make([]Label, 60)
		for i := range all {
			all[i] = Label{[]string{"spark", "pyspark", "slurm", "mpi", slug()}[random.IntN(5)], slug()}
			checkNormalForm(t, all[i])
		}
		r, err := New(map[string]string{all[0].String(): all[1].String()}, []string{all[2].String()})
		if err != nil { // one side of the alias is a class
			continue
		}
		for _, a := range all {
			for _, b := range all {
				if r.Same(a, b) != (r.Program(a) == r.Program(b)) {
					t.Fatalf("seed %d: Same(%s, %s) is not the equality of their programs", seed, a, b)
				}
			}
			if a != all[2] && r.Same(a, all[2]) {
				t.Errorf("seed %d: %s is merged with the separate label %s", seed, a, all[2])
			}
		}
	}
}

func FuzzNormalise(f *testing.F) {
	for _, seed := range []string{"slurm/gromacs-2023", "pyspark3/spark-spark-k-means", "a2/a2-1-1.2..3", "spark/s-q-l", "-/-1.2.3", "slurm/mpi-su2-v8"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if l, err := parse(text); err == nil {
			checkNormalForm(t, l)
		}
	})
}

func TestResemblingPrograms(t *testing.T) {
	r, err := New(nil, []string{"mpi/wave", "mpi/wave-2"})
	if err != nil {
		t.Fatal(err)
	}
	for pair, want := range map[string]bool{
		"spark/kmeans dask/k-means": true, "mpi/solver mpi/solver-2024": true, "mpi/solver-v2 mpi/solver": true,
		"spark/kmeans pyspark/kmeans": false, "spark/tpcds-q5 spark/tpcds-q6": false, "spark/tpcds-q5 spark/tpcds-q50": false,
		"spark/sql flink/sql": false, "mpi/wave mpi/wave-2": false, "mpi/wave slurm/wave": false,
	} {
		a, b, _ := strings.Cut(pair, " ")
		if got := r.Program(label(t, a)).Resembles(r.Program(label(t, b))); got != want {
			t.Errorf("%s resembles %s: %t", a, b, got)
		}
	}
}

func TestOneOrganisationsOwnSpellingIsNotSuggested(t *testing.T) {
	ours, theirs := Label{"mpi", "gromacs"}.On("lab"), Label{"openmpi", "gromacs"}.On("other-lab")
	for organisations, want := range map[int]int{1: 0, 2: 1} {
		if got := (Rule{}).Suggestions([]model.Topic{ours}, map[model.Topic]int{theirs: organisations}); len(got) != want {
			t.Errorf("%d organisations: %q", organisations, got)
		}
	}
}

func TestAKnownProgramsModuleIsThatProgram(t *testing.T) {
	for module, same := range map[string]bool{
		"gromacs-2021.3-foss-2021a": true, "gromacs-2023.2-gpu": true, "gromacs-2016.4-plumed2.3": true, "gromacs-2aug2023": true, "gromacs-3.0b6": true,
		"gromacs-v2012-intel-2020a": true, "gromacs-2021-swaxs": false, "gromacs-foss": false, "gromacs-2021-cpumodel": false,
	} {
		if got := (Rule{}).Same(label(t, "mpi/gromacs"), label(t, "slurm/"+module)); got != same {
			t.Errorf("%s counts as gromacs: %t", module, got)
		}
	}
	if (Rule{}).Same(label(t, "pytorch/llama"), label(t, "pytorch/llama-7b-gpu")) {
		t.Error("a number after an unknown name is taken for a version")
	}
}

func TestPrefixesInitialsAndLeadingZerosGetAHintButNoMerge(t *testing.T) {
	for pair, resembles := range map[[2]string]bool{
		{"gbt", "gradient-boosted-trees"}: true, {"gmm", "gaussian-mixture"}: true, {"logreg", "logistic-regression"}: true,
		{"random-forest", "random-forest-classifier"}: true, {"rnaseq", "nf-core-rnaseq"}: true, {"tpcds-q1", "tpcds-q01"}: true,
		{"tpcds-q1", "tpcds-q11"}: false, {"tpcds-q1", "tpcds-q10"}: false, {"sort", "shortest-paths"}: false, {"pca", "pagerank"}: false, {"als", "kmeans"}: false,
	} {
		a, b := Rule{}.Program(label(t, "spark/"+pair[0])), Rule{}.Program(label(t, "spark/"+pair[1]))
		if a == b || a.Resembles(b) != resembles || b.Resembles(a) != resembles {
			t.Errorf("%v: merged %t, resembles %t", pair, a == b, a.Resembles(b))
		}
	}
}
