package client_test

import (
	"context"
	"fmt"
	"log"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/node/client"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
)

func ExampleService() {
	conn := client.Unix("/var/lib/karasu/karasu.sock", client.Options{})
	daemon := client.Service(conn, karasuv1connect.NewKarasuServiceClient)
	status, err := daemon.Status(context.Background(), connect.NewRequest(&karasuv1.StatusRequest{}))
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(status.Msg.GetRuns(), "stored runs")
}

func ExampleService_recommend() {
	conn := client.Unix("/var/lib/karasu/karasu.sock", client.Options{})
	daemon := client.Service(conn, karasuv1connect.NewKarasuServiceClient)
	settings := &karasuv1.SearchSettings{Workload: &karasuv1.Workload{Job: "orders"}}
	answer, err := daemon.Recommend(context.Background(), connect.NewRequest(&karasuv1.RecommendRequest{Settings: settings}))
	if err != nil {
		log.Fatal(err)
	}
	for _, p := range answer.Msg.GetPredictions() { // the best comes first
		fmt.Println(p.GetConfiguration().GetScaleOut(), p.GetConfiguration().GetMachineType(), p.GetRuntimeSeconds())
	}
}
