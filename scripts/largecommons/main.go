// Command largecommons measures a real hub and a newcomer in a synthetic community of many records. It needs Linux.
//
//	go run ./scripts/largecommons -karasu bin/karasu -records 100000 -work bin/largecommons operations question fetch
//
// The records are signed once and kept in the folder -work, so that several binaries can be compared on them. Their
// announcements expire after two days; delete the folder then. The measurements are:
//
//	operations  the hub's CPU seconds for each of several operations
//	question    which question of a newcomer on a slow link first gets its peers' answer
//	fetch       what a newcomer's first exchange costs
//
// With -keep-all, the newcomer overrides what karasu join has chosen, and fetches everything.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"net"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/time/rate"
)

const (
	// slowLink is the speed of the newcomer's link in bytes per second, when it asks.
	slowLink = 200_000
	// repeats is how often an operation is measured for its median, if it can be repeated.
	repeats = 3
)

var question = strings.Fields("recommend --infrastructure aws-ec2 --framework mpi --input 20GB --algorithm " + smallProgram)

type benchmark struct {
	program string
	// dir holds the homes of one run.
	dir      string
	keepsAll bool
	hub      *home
	// hubAddress is the hub's host and port, and hubID its peer ID.
	hubAddress, hubID string
}

func main() {
	var b benchmark
	flag.StringVar(&b.program, "karasu", "bin/karasu", "the binary to measure")
	flag.BoolVar(&b.keepsAll, "keep-all", false, `set network.keep = "all" in the newcomer's home`)
	records := flag.Int("records", 100_000, "the size of the community, at least 2,000")
	work := flag.String("work", "bin/largecommons", "the folder for the signed records and the homes")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	err := b.run(ctx, *work, *records, flag.Args())
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "largecommons:", err)
		os.Exit(1)
	}
}

func (b *benchmark) run(ctx context.Context, work string, records int, names []string) (err error) {
	measurements := map[string]func(context.Context) error{"operations": b.operations, "question": b.firstAnswer, "fetch": b.firstExchange}
	for _, name := range names {
		if measurements[name] == nil {
			return fmt.Errorf("no measurement is named %q; choose from operations, question and fetch", name)
		}
	}
	if records < 2*organisations {
		return errors.New("-records must be at least 2,000, since each organisation publishes a job")
	}
	signed := filepath.Join(work, fmt.Sprint("records-", records))
	if _, missing := os.Stat(signed); missing != nil {
		unfinished := signed + ".unfinished"
		if err := errors.Join(os.MkdirAll(work, 0o700), os.RemoveAll(unfinished), fill(ctx, unfinished, records)); err != nil {
			return err
		}
		if err := os.Rename(unfinished, signed); err != nil {
			return err
		}
	}
	if len(names) == 0 {
		return nil
	}
	if b.dir, err = os.MkdirTemp(work, "run"); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(b.dir)) }()
	if b.hub, err = newHome(ctx, b.program, filepath.Join(b.dir, "hub"), "--hub"); err != nil {
		return err
	}
	defer b.hub.stop()
	if err := b.startHub(ctx, signed); err != nil {
		return err
	}
	for _, name := range names {
		if err := measurements[name](ctx); err != nil {
			return err
		}
	}
	report("peak memory of the hub, with mapped files", b.hub.megabytes("VmHWM"), "MB")
	return nil
}

func report(what string, value float64, unit string) {
	fmt.Printf("%-45s %10.3f %s\n", what, value, unit)
}

func (b *benchmark) startHub(ctx context.Context, signed string) error {
	if err := os.CopyFS(filepath.Join(b.hub.dir, "commons"), os.DirFS(signed)); err != nil {
		return err
	}
	if err := b.hub.start(ctx); err != nil {
		return err
	}
	report("start, until ready", b.hub.cpu(), "CPU s")
	if err := b.hub.settle(ctx); err != nil {
		return err
	}
	report("start, until idle", b.hub.cpu(), "CPU s")
	address, err := b.hub.run(ctx, "", "status", "--address")
	if err != nil {
		return err
	}
	parts := strings.Split(strings.Fields(address)[0], "/") // as in /ip4/HOST/tcp/PORT/p2p/ID
	b.hubAddress, b.hubID = net.JoinHostPort(parts[2], parts[4]), parts[6]
	return nil
}

func (b *benchmark) multiaddr(hostAndPort string) string {
	return "/ip4/" + strings.Replace(hostAndPort, ":", "/tcp/", 1) + "/p2p/" + b.hubID
}

// importRuns imports three runs of a new job, which the home then publishes.
func importRuns(ctx context.Context, h *home, job string) error {
	table := "infrastructure,framework,algorithm,job,machine_type,nodes,runtime_s\n"
	for _, nodes := range []int{1, 2, 4} {
		table += fmt.Sprintf("aws-ec2,mpi,%s,%s,m5.xlarge,%d,%d\n", programName(0), job, nodes, 200+4000/nodes)
	}
	_, err := h.run(ctx, table, "import", "csv", "-")
	return err
}

// operations reports the hub's CPU time for each operation, including the work that follows it in the background.
func (b *benchmark) operations(ctx context.Context) error {
	member, err := newHome(ctx, b.program, filepath.Join(b.dir, "member"), "--bootstrap", b.multiaddr(b.hubAddress))
	if err != nil {
		return err
	}
	defer member.stop()
	command := func(args ...string) func() error {
		return func() error {
			_, err := b.hub.run(ctx, "", args...)
			return err
		}
	}
	connect := func() error {
		return errors.Join(member.setNetwork(`subscribe = ["none/none/none"]`), member.start(ctx), importRuns(ctx, member, "first"), member.settle(ctx))
	}
	jobs := 0
	publishes := func(h *home) func() error {
		return func() error {
			jobs++
			return importRuns(ctx, h, fmt.Sprint("job", jobs))
		}
	}
	for _, operation := range []struct {
		name  string
		times int
		do    func() error
	}{
		{"first answer on a small program", 1, command(question...)},
		{"nothing, for the same three seconds", repeats, func() error { return nil }},
		{"status", repeats, command("status")},
		{"import and publish three runs", repeats, publishes(b.hub)},
		{"share preview", repeats, command("share", "preview")},
		{"a member connects and publishes", 1, connect},
		{"a job of that member arrives", repeats, publishes(member)},
	} {
		var seconds []float64
		for range operation.times {
			before := b.hub.cpu()
			if err := errors.Join(operation.do(), b.hub.settle(ctx)); err != nil {
				return err
			}
			seconds = append(seconds, b.hub.cpu()-before)
		}
		slices.Sort(seconds)
		report(operation.name, seconds[len(seconds)/2], "CPU s")
	}
	return nil
}

// asNewcomer joins the hub over a link of some speed, starts a daemon, and calls use at once.
func (b *benchmark) asNewcomer(ctx context.Context, name string, speed rate.Limit, use func(*home, *link) error) error {
	l, err := newLink(ctx, b.hubAddress, speed)
	if err != nil {
		return err
	}
	defer func() { _ = l.listener.Close() }()
	newcomer, err := newHome(ctx, b.program, filepath.Join(b.dir, name))
	if err == nil && b.keepsAll {
		err = newcomer.setNetwork(`keep = "all"`)
	}
	if err == nil {
		_, err = newcomer.run(ctx, "", "join", "--yes", b.multiaddr(l.listener.Addr().String()))
	}
	if err != nil {
		return err
	}
	defer newcomer.stop()
	if err := newcomer.start(ctx); err != nil {
		return err
	}
	return use(newcomer, l)
}

// hasPeersAnswer asks once, and reports whether the answer is based on all jobs of the small program.
func hasPeersAnswer(ctx context.Context, h *home) (bool, error) {
	out, err := h.run(ctx, "", slices.Concat(question, []string{"--json"})...)
	if err != nil {
		return false, err
	}
	var answer struct{ Sources struct{ Jobs int } }
	err = json.NewDecoder(strings.NewReader(out)).Decode(&answer) // notes may follow it
	return answer.Sources.Jobs == jobsOfTheSmallProgram, err
}

func (b *benchmark) firstAnswer(ctx context.Context) error {
	const maxQuestions = 10
	return b.asNewcomer(ctx, "asking", slowLink, func(newcomer *home, _ *link) error {
		time.Sleep(5 * time.Second) // the first exchange is then under way
		began := time.Now()
		for asked := 1; asked <= maxQuestions; asked++ {
			if isAnswered, err := hasPeersAnswer(ctx, newcomer); isAnswered || err != nil {
				report("questions until the peers' answer", float64(asked), fmt.Sprintf("after %.1f s", time.Since(began).Seconds()))
				return err
			}
		}
		report("questions without the peers' answer", maxQuestions, fmt.Sprintf("in %.1f s", time.Since(began).Seconds()))
		return nil
	})
}

func (b *benchmark) firstExchange(ctx context.Context) error {
	before := b.hub.cpu()
	return b.asNewcomer(ctx, "fetching", rate.Inf, func(newcomer *home, l *link) error {
		var peak float64
		err := await(ctx, "the first exchange", time.Second, func() bool {
			peak = max(peak, b.hub.megabytes("RssAnon"))
			status, err := newcomer.run(ctx, "", "status")
			return err == nil && !strings.Contains(status, "unfinished")
		})
		if err != nil {
			return err
		}
		if isAnswered, err := hasPeersAnswer(ctx, newcomer); err != nil || !isAnswered {
			return errors.Join(errors.New("the newcomer lacks its peers' answer after the first exchange"), err)
		}
		report("received by the newcomer", float64(l.received.Load())/1e6, "MB")
		report("CPU time of the newcomer", newcomer.cpu(), "CPU s")
		report("CPU time of the hub", b.hub.cpu()-before, "CPU s")
		report("peak memory of the hub, without mapped files", peak, "MB")
		return nil
	})
}
