package analyze_test

import (
	"context"
	"fmt"
	"log"

	"github.com/karasu-project/karasu/node/production/analyze"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func ExampleReadLogs() {
	ctx := context.Background()
	service, _, err := analyze.ReadLogs(ctx, []string{"../../../scripts/sparklogs/sample"}, analyze.LogOptions{})
	if err != nil {
		log.Fatal(err)
	}
	fleet, err := service.Fleet(ctx, &karasuv1.AnalyzeFleetRequest{})
	if err != nil {
		log.Fatal(err)
	}
	top := fleet.GetJobs()[0] // the largest saving comes first
	fmt.Println(top.GetJob(), report.ConfFlags(top.GetAdvice().GetSettings()))
	// Output: nightly-orders --conf spark.cores.max=2 --conf spark.executor.cores=2
}
