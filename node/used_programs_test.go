package node_test

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/libp2p/go-libp2p/core/crypto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node"
	"github.com/karasu-project/karasu/node/config"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

var communities = flag.Uint64("communities", 1, "number of generated communities in which a member keeps few programs")

// mixedCommunity has a member that keeps everything, and one that keeps the programs that it uses.
type mixedCommunity struct {
	*world
	random                    *rand.Rand
	hub, author, full, narrow *resident
	// published has the algorithms that the author has not retracted.
	published []string
}

// startMember starts a member of the hub. One that is narrow has the default that karasu join sets.
func (c *mixedCommunity) startMember(r *resident, isNarrow bool) {
	settings := r.config()
	settings.Network.Bootstrap = []string{c.hub.Network().Addrs()[0].String()}
	settings.Network.SyncInterval = config.Duration(3 * time.Second) // a hub accepts one session a second
	settings.Labels.Aliases = map[string]string{"mpi/md": "mpi/gromacs"}
	if isNarrow {
		settings.Network.Keep, settings.Network.KeepIsDefault = config.KeepUsed, true
	}
	app, err := node.New(c.t.Context(), r.home, settings, node.Options{NoAPI: true})
	c.must(err)
	r.App, r.stop = app, sync.OnceFunc(func() { c.must(app.Stop(context.Background())) })
	c.t.Cleanup(r.stop)
	c.must(app.Start(c.t.Context()))
	eventually(c.t, r.name+" reaches its hub", func() bool { return len(app.Network().Hubs()) == 1 })
}

func (c *mixedCommunity) newMember(name string, isNarrow bool) *resident {
	r := c.newResident(name, false)
	c.startMember(r, isNarrow)
	return r
}

func (c *mixedCommunity) publish(algorithms ...string) {
	var runs []model.Run
	for _, algorithm := range algorithms {
		gainPerNode := 0.7 + c.random.Float64() // a flatter curve would be held for approval
		for _, r := range runsLabelled("mpi", algorithm) {
			r.RuntimeSeconds = 1000 / (1 + gainPerNode*float64(r.Configuration.ScaleOut))
			runs = append(runs, r)
		}
	}
	_, _, err := c.author.Importer().ImportRuns(c.t.Context(), runs)
	c.must(err)
	for _, algorithm := range algorithms {
		eventually(c.t, "the full member gets "+algorithm, func() bool { return c.full.uses(algorithm) })
	}
	c.published = append(c.published, algorithms...)
}

// retractOne retracts a random algorithm, which both members must drop without being asked about it.
func (c *mixedCommunity) retractOne() {
	at := c.random.IntN(len(c.published))
	algorithm := c.published[at]
	c.published = slices.Delete(c.published, at, at+1)
	c.author.retract(algorithm)
	eventually(c.t, "both drop "+algorithm, func() bool { return !c.full.uses(algorithm) && !c.narrow.uses(algorithm) })
}

// useManyPrograms has the narrow member use more programs than it remembers, and than one session can name. Their
// topics sort before all others, which therefore need a further session.
func (c *mixedCommunity) useManyPrograms() {
	const programs, perAuthor, unknownKind = 540, 60, 99
	var records []*commons.Record
	var key crypto.PrivKey
	for i := range programs {
		var err error
		if i%perAuthor == 0 {
			key, _, err = crypto.GenerateEd25519Key(nil)
			c.must(err)
		}
		r, err := commons.Seal(key, &karasuv1.Record{
			Topic: model.Topic{Infrastructure: "alibaba", Framework: "flink", Algorithm: fmt.Sprint("padding", i)}.String(),
			Kind:  unknownKind, Key: "k", Revision: 1, Organisation: "padding", Created: time.Now().Unix(), NotAfter: time.Now().Add(time.Hour).Unix(),
		})
		c.must(err)
		records = append(records, r)
	}
	_, err := c.hub.Commons().PutAll(c.t.Context(), records, false)
	c.must(err)
	for _, r := range records {
		c.narrow.Advisor().Use(r.Topic)
	}
	eventually(c.t, "all are fetched", func() bool {
		return !slices.ContainsFunc(records, func(r *commons.Record) bool { return !c.narrow.Commons().Has(r.ID) })
	})
	c.narrow.stop()
	c.startMember(c.narrow, true)
}

// advice is what a member says about a new job of a program.
type advice struct {
	Notes []string
	// Lacks has the notes that name what the member does not store.
	Lacks          []string
	Size, Peers    string
	Infrastructure string
	isLate         bool
}

func (c *mixedCommunity) ask(r *resident, algorithm string) (a advice) {
	// The infrastructure comes first, while the program may not have been fetched.
	predicted, err := r.Advisor().Predict(c.t.Context(), &karasuv1.PredictRequest{
		Target:      &karasuv1.PredictionTarget{Framework: "mpi", Algorithm: algorithm},
		MachineType: "m4.xlarge", Nodes: 3,
	})
	if a.Infrastructure = predicted.GetTarget().GetInfrastructure(); err != nil {
		a.Infrastructure = err.Error()
	}
	workload := &karasuv1.Workload{Infrastructure: "aws-ec2", Framework: "mpi", Algorithm: algorithm}
	res, err := r.Advisor().Recommend(c.t.Context(), &karasuv1.SearchSettings{Workload: workload, MachineTypes: []string{"m4.xlarge"}}, nil)
	c.must(err)
	for _, note := range res.GetNotes() {
		if strings.Contains(note, "this home") {
			a.Lacks = append(a.Lacks, note)
		} else if strings.Contains(note, "labelled") || strings.Contains(note, "did you mean") {
			a.Notes = append(a.Notes, note)
		}
	}
	first := res.GetPredictions()[0].GetConfiguration()
	a.Size, a.Peers, a.isLate = fmt.Sprint(first.GetScaleOut(), first.GetMachineType()), res.GetPeers().GetText(), res.GetProgramArriving()
	return a
}

// compare requires equal hints, and equal advice unless nobody has published the program and the narrow member says
// what it then lacks. It allows for the time that the hub's list takes to be fetched again.
func (c *mixedCommunity) compare(algorithm string) {
	var diff string
	for deadline := time.Now().Add(time.Minute); time.Now().Before(deadline); time.Sleep(200 * time.Millisecond) {
		got, want := c.ask(c.narrow, algorithm), c.ask(c.full, algorithm)
		if len(got.Lacks) == 1 && strings.HasPrefix(got.Lacks[0], "no peer has published") && !c.full.uses(algorithm) {
			got.Size, got.Peers, got.Lacks = want.Size, want.Peers, nil
		}
		if diff = cmp.Diff(want, got, cmp.AllowUnexported(advice{})); diff == "" {
			return
		}
	}
	c.t.Fatalf("about %s, the narrow member differs from the full one:\n%s", algorithm, diff)
}

func TestAMemberOfFewProgramsAnswersLikeAFullOne(t *testing.T) {
	if testing.Short() {
		t.Skip("runs a community of five daemons")
	}
	t.Parallel()
	for seed := range *communities {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			c := &mixedCommunity{world: &world{t: t}, random: rand.New(rand.NewPCG(seed, 0))}
			c.hub = c.newResident("hub", true)
			c.hub.start()
			c.author, c.full, c.narrow = c.newMember("author", false), c.newMember("full", false), c.newMember("narrow", true)
			algorithms := []string{"md", "lammps", "openfoam"}
			for year := range 10 + c.random.IntN(6) {
				algorithms = append(algorithms, fmt.Sprint("gromacs-", 2010+year))
			}
			c.publish(algorithms...)
			// Misspelled and similar names come first, while their programs are not stored.
			questions := []string{"lamps", "openfoam-simple", "gromacs", "md", "lammps", "openfoam"}
			for _, algorithm := range questions {
				c.compare(algorithm)
			}
			c.useManyPrograms()
			c.retractOne()
			for step := range 4 {
				if c.random.IntN(2) == 0 {
					c.retractOne()
				} else {
					c.publish(fmt.Sprint([]string{"gromacs-", "lammps-", "openfoam-"}[c.random.IntN(3)], 2030+step))
				}
				c.compare(questions[c.random.IntN(len(questions))])
			}

			c.publish("wrf")
			neighbour := c.newMember("neighbour", true)
			c.must(c.narrow.Network().Connect(t.Context(), neighbour.Network().Addrs()[0].String()))
			for _, r := range []*resident{c.hub, c.author, c.full} {
				r.stop()
			}
			for _, r := range []*resident{neighbour, c.narrow} {
				eventually(t, r.name+" loses its hub", func() bool { return len(r.Network().Hubs()) == 0 })
				got := c.ask(r, "wrf")
				if !got.isLate || !strings.Contains(strings.Join(got.Lacks, " "), "no hub is reachable") {
					t.Errorf("without its hub, %s answers %+v", r.name, got)
				}
			}
		})
	}
}
