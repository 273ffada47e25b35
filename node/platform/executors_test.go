package platform

import (
	"math/rand/v2"
	"testing"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/optimizer/catalog"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/ingest/spark"
)

func TestPrintedPropertiesAskForTheRecommendedExecutors(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 47))
	for range 300 {
		shape, n := model.NewExecutorShape(1+random.IntN(16), (1+127*random.Float64()*random.Float64())*(1<<30)), 1+random.IntN(64)
		first := &karasuv1.Prediction{Configuration: &karasuv1.Configuration{MachineType: shape.MachineType(), ScaleOut: uint32(n)}}
		p, err := NewPlan(&karasuv1.RecommendResponse{Answer: &karasuv1.Answer{Prediction: first}}, catalog.Builtin())
		if err != nil {
			t.Fatal(err)
		}
		for _, master := range []string{"yarn", "k8s://cluster", "spark://master:7077"} {
			properties, err := p.properties()
			if err != nil {
				t.Fatal(err)
			}
			properties["spark.master"] = master
			requested := spark.Requested(properties)
			if got, _ := requested.Shape(); got != shape || requested.MaxExecutors != n {
				t.Fatalf("%v asks for %d of %v, want %d of %v", properties, requested.MaxExecutors, got, n, shape)
			}
		}
	}
}
