// Command idlehub measures what a hub costs whose members do nothing. It needs Linux.
//
// The hub is a real daemon. The members run in this process, connect over loopback, and share one copy of the
// hub's records. docs/benchmarks/footprint.md has the results.
package main

import (
	"context"
	"crypto/rand"
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/metrics"
	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/network/exchange"
	"github.com/karasu-project/karasu/node/network/p2p"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

const (
	// arrivalTime is the period over which the members connect.
	arrivalTime = 30 * time.Second
	// settlingTime lets the first sessions end.
	settlingTime = 30 * time.Second
	// usedTopics is how many topics each member has asked about.
	usedTopics = 4
)

type scenario struct {
	program         string
	members, topics int
	everyTopic      bool
	window          time.Duration
}

func main() {
	var s scenario
	flag.StringVar(&s.program, "karasu", "./karasu", "the hub's program")
	flag.IntVar(&s.members, "members", 50, "number of members")
	flag.IntVar(&s.topics, "topics", 256, "number of topics")
	flag.BoolVar(&s.everyTopic, "every-topic", false, "members gossip in every topic, as those of 0.13.0 do")
	flag.DurationVar(&s.window, "window", 150*time.Second, "time to measure")
	flag.Parse()
	if s.members < 1 || s.topics < 1 || s.window <= 0 {
		log.Fatal("-members, -topics and -window must be positive")
	}
	if err := s.run(context.Background()); err != nil {
		log.Fatal(err)
	}
}

func (s scenario) run(ctx context.Context) error {
	dir, err := os.MkdirTemp("", "idlehub")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir) //nolint:errcheck // a temporary folder
	hub := home{s.program, filepath.Join(dir, "hub")}
	if err := hub.command(ctx, "init", "--org", "hub", "--hub", "--local", "--listen", "/ip4/127.0.0.1/tcp/0").Run(); err != nil {
		return fmt.Errorf("creating the hub's home: %w", err)
	}
	if err := fill(ctx, filepath.Join(dir, "commons"), s.topics); err != nil {
		return err
	}
	if err := os.CopyFS(filepath.Join(hub.dir, "commons"), os.DirFS(filepath.Join(dir, "commons"))); err != nil {
		return err
	}
	daemon := hub.command(ctx, "daemon")
	if err := daemon.Start(); err != nil {
		return err
	}
	defer func() { _, _ = daemon.Process.Kill(), daemon.Wait() }()
	address, err := hub.address(ctx)
	if err != nil {
		return err
	}
	db, err := commons.OpenDB(filepath.Join(dir, "commons"), commons.Options{})
	if err != nil {
		return err
	}
	traffic := metrics.NewBandwidthCounter()
	members := make([]*p2p.Network, s.members)
	for i := range members {
		if members[i], err = s.startMember(ctx, i, db, address, traffic); err != nil {
			return err
		}
		time.Sleep(arrivalTime / time.Duration(s.members))
	}
	time.Sleep(settlingTime)
	return s.measure(daemon.Process.Pid, members, traffic)
}

// measure prints the hub's CPU time and memory, and the members' traffic.
func (s scenario) measure(pid int, members []*p2p.Network, traffic metrics.Reporter) error {
	before, errBefore := usageOf(pid)
	bytesBefore := traffic.GetBandwidthTotals()
	time.Sleep(s.window)
	after, errAfter := usageOf(pid)
	bytesAfter := traffic.GetBandwidthTotals()
	if err := errors.Join(errBefore, errAfter); err != nil {
		return err
	}
	connected := 0
	for _, m := range members {
		connected += len(m.Hubs())
	}
	bytes := float64(bytesAfter.TotalIn + bytesAfter.TotalOut - bytesBefore.TotalIn - bytesBefore.TotalOut)
	fmt.Printf("%d of %d members connected, %d topics: the hub uses %.1f%% of a core and %.0f MB; %.1f MB a day per member\n",
		connected, s.members, s.topics, 100*(after.cpuSeconds-before.cpuSeconds)/s.window.Seconds(), after.residentBytes/1e6,
		bytes/1e6/float64(s.members)*24/s.window.Hours())
	return nil
}

// startMember connects the i-th member. It runs until the process ends.
func (s scenario) startMember(ctx context.Context, i int, db *commons.DB, hub string, traffic metrics.Reporter) (*p2p.Network, error) {
	key, _, err := crypto.GenerateEd25519Key(rand.Reader)
	if err != nil {
		return nil, err
	}
	network, err := p2p.New(ctx, key, p2p.Config{Listen: []string{"/ip4/127.0.0.1/tcp/0"}, Bootstrap: []string{hub}, Bandwidth: traffic}, nil)
	if err != nil {
		return nil, err
	}
	options := exchange.Options{Host: network.Host(), PubSub: network.PubSub(), Store: db, Outside: network.Outside}
	if !s.everyTopic {
		options.Served = network.Served
	}
	e, err := exchange.New(options)
	if err != nil {
		return nil, err
	}
	network.RelyOn(e.StoresAll)
	if err := e.Start(ctx); err != nil {
		return nil, err
	}
	for used := range usedTopics {
		if err := e.Join(topic((i*usedTopics + used) % s.topics)); err != nil {
			return nil, err
		}
	}
	return network, network.Start(ctx)
}

func topic(i int) model.Topic {
	return model.Topic{Infrastructure: "aws-ec2", Framework: "mpi", Algorithm: fmt.Sprint("program", i)}
}

// fill creates a commons with one summary in each topic, each by another organisation.
func fill(ctx context.Context, dir string, topics int) error {
	records := make([]*commons.Record, topics)
	for i := range records {
		var err error
		if records[i], err = summary(topic(i)); err != nil {
			return err
		}
	}
	db, err := commons.OpenDB(dir, commons.Options{})
	if err != nil {
		return err
	}
	_, err = db.PutAll(ctx, records, false)
	return errors.Join(err, db.Close())
}

func summary(t model.Topic) (*commons.Record, error) {
	key, _, err := crypto.GenerateEd25519Key(rand.Reader)
	if err != nil {
		return nil, err
	}
	pseudonym := strings.Repeat("0", 32)
	point := model.Point{
		Configuration: model.Configuration{MachineType: "m5.xlarge", ScaleOut: 4},
		Resources:     model.Resources{VCPUs: 4, MemoryGiB: 16}, OK: 1,
	}
	body, err := proto.Marshal(commons.EncodeSummary(model.Summary{Topic: t, Pseudonym: pseudonym, Points: []model.Point{point}}))
	if err != nil {
		return nil, err
	}
	now := time.Now()
	return commons.Seal(key, &karasuv1.Record{
		Major: commons.Major, Topic: t.String(), Kind: karasuv1.RecordKind_RECORD_KIND_RUN_SUMMARY, Key: commons.SummaryKey(pseudonym),
		Revision: 1, Created: now.Unix(), NotAfter: now.AddDate(0, 0, 1).Unix(), Organisation: "author", Body: body,
	})
}

// home is a Karasu home and the program that runs it.
type home struct{ program, dir string }

func (h home) command(ctx context.Context, args ...string) *exec.Cmd {
	return exec.CommandContext(ctx, h.program, append([]string{"--home", h.dir}, args...)...) //nolint:gosec // the user names the program
}

// address waits for the daemon, and returns the address at which members join it.
func (h home) address(ctx context.Context) (string, error) {
	for range 60 {
		time.Sleep(time.Second)
		if out, err := h.command(ctx, "status", "--address").Output(); err == nil {
			return strings.TrimSpace(string(out)), nil
		}
	}
	return "", errors.New("the hub did not start")
}

// usage is what a process has used so far.
type usage struct{ cpuSeconds, residentBytes float64 }

func usageOf(pid int) (usage, error) {
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return usage{}, err
	}
	// The fields are utime, stime and rss of proc_pid_stat(5), counted from the one after the program's name.
	const ticksPerSecond, utime, stime, rss = 100, 11, 12, 21
	fields := strings.Fields(string(stat[strings.LastIndexByte(string(stat), ')')+1:]))
	var user, system, pages float64
	if _, err := fmt.Sscan(fields[utime]+" "+fields[stime]+" "+fields[rss], &user, &system, &pages); err != nil {
		return usage{}, err
	}
	return usage{(user + system) / ticksPerSecond, pages * float64(os.Getpagesize())}, nil
}
