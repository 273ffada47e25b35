package node_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/labels"
	"github.com/karasu-project/karasu/node"
	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/network/p2p"
	"github.com/karasu-project/karasu/node/share"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

func runsLabelled(framework, algorithm string) []model.Run {
	runs := pagerankRuns()
	for i := range runs {
		runs[i].Workload.Framework, runs[i].Workload.Algorithm, runs[i].Workload.Job = framework, algorithm, framework+algorithm
	}
	return runs
}

func askAboutPagerank(t *testing.T, app *node.App) {
	t.Helper()
	workload := &karasuv1.Workload{Infrastructure: "aws-ec2", Framework: "spark", Algorithm: "pagerank"}
	if _, err := app.Advisor().Recommend(t.Context(), &karasuv1.SearchSettings{Workload: workload}, nil); err != nil {
		t.Fatal(err)
	}
}

func TestAliasesChangeNothingThatIsPublished(t *testing.T) {
	dir := t.TempDir()
	home := config.Home{ConfigDir: dir, DataDir: dir, RuntimeDir: dir}
	if err := home.Init("acme", config.InitOptions{}); err != nil {
		t.Fatal(err)
	}
	spellings := []string{"spark/pagerank", "pyspark/pagerank", "spark/page-rank", "spark/ranks"}
	runs := slices.Concat(runsLabelled("spark", "pagerank"), runsLabelled("pyspark", "pagerank"), runsLabelled("spark", "page-rank"), runsLabelled("spark", "ranks"))
	// published returns the bodies that the node would publish, by topic and key.
	published := func(settings config.LabelsConfig) map[string]string {
		c, loopback := config.Default("acme"), p2p.Loopback()
		c.Labels = settings
		app, err := node.New(t.Context(), home, c, node.Options{Network: &loopback, NoAPI: true})
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = app.Stop(context.Background()) }()
		if err := app.Start(t.Context()); err != nil {
			t.Fatal(err)
		}
		if _, _, err := app.Importer().ImportRuns(t.Context(), runs); err != nil {
			t.Fatal(err)
		}
		askAboutPagerank(t, app)
		preview, err := app.Publication().Preview(t.Context(), share.Trial{})
		if err != nil {
			t.Fatal(err)
		}
		bodies := map[string]string{}
		for _, p := range preview.GetRecords() {
			bodies[p.GetRecord().GetTopic()+" "+p.GetRecord().GetKey()] = string(p.GetRecord().GetBody())
		}
		return bodies
	}
	want := published(config.LabelsConfig{Separate: spellings}) // only equal labels match, as in earlier releases
	if len(want) != 2*len(spellings) {
		t.Fatalf("%d records, want a summary and a model for each label", len(want))
	}
	for seed := range uint64(3) {
		order := rand.New(rand.NewPCG(seed, 0)).Perm(3)
		settings := config.LabelsConfig{Aliases: map[string]string{"spark/ranks": spellings[order[0]]}, Separate: []string{spellings[order[1]]}}
		if diff := cmp.Diff(want, published(settings)); diff != "" {
			t.Errorf("with %v: %s", settings, diff)
		}
	}
}

func TestQuestionsJoinFewSpellings(t *testing.T) {
	author := startNode(t, "acme", nil, node.Options{})
	for version := range 2 * labels.MaxFollowed {
		if _, _, err := author.Importer().ImportRuns(t.Context(), runsLabelled("spark", fmt.Sprintf("pagerank-1.0.%d", version))); err != nil {
			t.Fatal(err)
		}
	}
	reader := startNode(t, "globex", func(_ *config.Home, c *config.Config) { c.Network.Subscribe = []string{"*/flink/*"} }, node.Options{})
	if err := author.Network().Connect(t.Context(), reader.Network().Addrs()[0].String()+"/p2p/"+reader.Network().ID().String()); err != nil {
		t.Fatal(err)
	}
	count := func(is func(*karasuv1.Topic) bool) int {
		topics, err := reader.Topics().List(t.Context(), true)
		if err != nil {
			t.Fatal(err)
		}
		return len(slices.DeleteFunc(topics, func(topic *karasuv1.Topic) bool { return topic.GetAnnouncers() == 0 || !is(topic) }))
	}
	eventually(t, "all spellings are announced", func() bool { return count(func(*karasuv1.Topic) bool { return true }) == 2*labels.MaxFollowed })
	for range 2 {
		askAboutPagerank(t, reader)
		if joined := count((*karasuv1.Topic).GetJoined); joined != labels.MaxFollowed {
			t.Errorf("%d spellings are joined, want %d", joined, labels.MaxFollowed)
		}
	}
}
