package advisor_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/platform"
	"github.com/karasu-project/karasu/optimizer/catalog"
	"github.com/karasu-project/karasu/optimizer/sizing/cluster"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// ownFormats lists, for every infrastructure, the formats that must be able to express its answers.
var ownFormats = map[string]string{
	"aws-ec2": "spark-conf", "gcp": "spark-conf", "azure": "spark-conf", "local": "spark-conf", "on-premises": "spark-conf",
	"aws-emr": "emr spark-conf", "gcp-dataproc": "dataproc spark-conf", "aws-glue": "glue",
	"aws-databricks": "databricks spark-conf", "azure-databricks": "databricks spark-conf", "gcp-databricks": "databricks spark-conf", "databricks": "databricks",
	"kubernetes": "spark-operator spark-conf", "aws-eks": "spark-operator spark-conf", "gcp-gke": "spark-operator spark-conf",
	"azure-aks": "spark-operator spark-conf", "aws-emr-eks": "spark-operator spark-conf",
	"aws-emr-serverless": "emr-serverless spark-conf", "gcp-dataproc-serverless": "dataproc spark-conf",
}

var allFormats = []string{"spark-conf", "env", "emr", "databricks", "dataproc", "spark-operator", "emr-serverless", "glue"}

// temptingTypes are cheap, and some platform refuses each of them.
var temptingTypes = [][]string{
	nil,
	{"t3.large", "e2-medium", "Standard_D2s_v5", "exec-4c-32g"},
	{"r4.large", "t2d-standard-4", "Standard_B4ms", "exec-3c-12g"},
	{"t4g.small", "n1-standard-1", "Standard_B1ms", "exec-1c-1g"},
	{"g5g.xlarge", "g2-standard-48"},
}

// peersOn returns a community whose jobs run well on some machine types, and on one node too.
func peersOn(types []string) *community {
	c := newCommunity()
	for _, name := range types {
		for _, infrastructure := range []string{"aws-ec2", "gcp", "azure"} {
			if _, err := catalog.Builtin().Lookup(infrastructure, name); err != nil {
				continue
			}
			runs := &table{job: name, inputBytes: communityInput}
			for _, nodes := range []int{1, 2, 4, 8} {
				runs.ok(fmt.Sprintf("%dx%s", nodes, name), 600+600/float64(nodes))
			}
			for i := range runs.runs {
				runs.runs[i].Workload.Infrastructure = infrastructure
			}
			c.publish("on "+name, runs.runs)
			break
		}
	}
	return c
}

func TestEveryFirstAnswerPassesItsPlatformsLimits(t *testing.T) {
	random := rand.New(rand.NewPCG(58, 3))
	for _, types := range temptingTypes {
		f := peersOn(types).open(t)
		for _, infrastructure := range slices.Sorted(maps.Keys(ownFormats)) {
			for _, inputBytes := range []float64{1e8, math.Pow(10, 9+3*random.Float64())} {
				s := newJob("kmeans", inputBytes, 0)
				s.Workload.Infrastructure = infrastructure
				r := f.recommend(t, s)
				for _, format := range allFormats {
					if fault := formatFault(r, infrastructure, format); fault != "" {
						t.Errorf("%s on %s as %s, with peers on %v: %s", nameOf(firstOf(r)), infrastructure, format, types, fault)
					}
				}
			}
		}
	}
}

// formatFault returns why a platform would refuse what a format prints, or why nothing was printed that should be.
func formatFault(r *karasuv1.RecommendResponse, infrastructure, format string) string {
	plan := succeeded(platform.NewPlan(r, catalog.Builtin()))
	plan.Infrastructure = infrastructure
	text, err := plan.Format(format)
	isOwn := format == "env" || slices.Contains(strings.Fields(ownFormats[infrastructure]), format)
	switch {
	case err != nil && isOwn:
		return err.Error()
	case err != nil:
		return ""
	case strings.HasPrefix(text, "{") && !json.Valid([]byte(text)):
		return "invalid JSON"
	}
	reader := format
	switch {
	case format == "spark-operator":
		reader = "kubernetes"
	case isOwn, format == "spark-conf":
		reader = infrastructure
	}
	return refusal(cluster.PlatformOf(reader), succeeded(model.ParseConfiguration(nameOf(firstOf(r)))), infrastructure, format, text)
}

// refusal reads printed settings as a platform would.
func refusal(p cluster.Platform, c model.Configuration, infrastructure, format, text string) string {
	number := func(property string) float64 {
		match := regexp.MustCompile(`spark\.executor\.` + property + `(?:=|": ")(\d+)`).FindStringSubmatch(text)
		if match == nil {
			return 0
		}
		return succeeded(strconv.ParseFloat(match[1], 64))
	}
	heap, overhead := number("memory"), number("memoryOverhead")
	executor := model.ExecutorShape{Cores: int(number("cores")), MemoryGiB: (heap + overhead) / 1024}
	m := succeeded(catalog.Builtin().Lookup(infrastructure, c.MachineType))
	granted := p.Grant(m)
	switch {
	case c.ScaleOut < p.MinWorkers(c):
		return "too few workers"
	case heap > 0 && overhead == 0:
		return "the overhead is left to a default"
	case heap > 0 && p.ShapeLimits() != "" && !p.Offers(executor):
		return "the executor is not offered"
	case m.Executor():
		return ""
	case !p.OffersMachine(m):
		return "the machine type is not offered"
	case format == "databricks" && p.NeedsVolume(m) && !strings.Contains(text, `"ebs_volume_count": 1`):
		return "no storage is attached"
	case heap > 0 && (executor.MemoryGiB+p.Neighbour.GiB > granted.MemoryGiB || float64(executor.Cores) > granted.VCPUs):
		return "the executor exceeds what the node grants"
	}
	return ""
}
