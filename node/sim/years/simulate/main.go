// Simulate runs years of tuning and compares them with the truth; see package years.
//
//	go run ./node/sim/years/simulate -first 8001 -years 200
//	go run ./node/sim/years/simulate -first 3007 -years 1 -trace
//	go run ./node/sim/years/simulate -summarise years.jsonl
//
// It exits with status 1 if a year breaks a guarantee. With -lives, it runs those of package lives instead,
// and prints their summary to standard error. To judge a change, pair its results with earlier ones:
//
//	go run ./node/sim/years/simulate -lives 8 -json > before.jsonl
//	go run ./node/sim/years/simulate -lives 8 -against before.jsonl
//	go run ./node/sim/years/simulate -lives 1 -first 3 -kind cliff -trace
package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"runtime"

	"golang.org/x/sync/errgroup"

	"github.com/karasu-project/karasu/node/sim/years"
	"github.com/karasu-project/karasu/node/sim/years/lives"
)

// comparison is a year's result beside that of the simple rule.
type comparison struct {
	years.Result
	Rule years.Result `json:"rule"`
}

type options struct {
	first       uint64
	count       int
	trace, json bool
	summarise   string
	// failures is the share of the runs that crash on any size.
	failures float64
	// lives is the number of seeds, and the rest applies only to lives.
	lives                     int
	data, half, kind, against string
	// cold is the share of the lives whose first run is slow.
	cold float64
}

func main() {
	var o options
	flag.Uint64Var(&o.first, "first", 1, "seed of the first year")
	flag.IntVar(&o.count, "years", 20, "number of years")
	flag.Float64Var(&o.failures, "failures", 0, "share of the runs that also fail on any size, such as 0.02")
	flag.BoolVar(&o.trace, "trace", false, "print every run")
	flag.BoolVar(&o.json, "json", false, "print one JSON object for each year")
	flag.StringVar(&o.summarise, "summarise", "", "run nothing, and print the summary of the years in this file, from -json")
	flag.IntVar(&o.lives, "lives", 0, "run this many lives of each kind in place of the years")
	flag.StringVar(&o.data, "data", cmp.Or(os.Getenv("KARASU_DATA"), "measurements"), "folder of the measurements for lives")
	flag.StringVar(&o.half, "half", string(lives.Development), "half of the measurements: development or held-out")
	flag.StringVar(&o.kind, "kind", "", "run only lives of this kind")
	flag.StringVar(&o.against, "against", "", "file with earlier results of the same lives, from -json")
	flag.Float64Var(&o.cold, "cold", 0, "share of the lives whose first run takes 1.3 to 3 times as long, such as 0.5")
	flag.Parse()
	if err := run(o); err != nil {
		fmt.Fprintln(os.Stderr, "simulate:", err)
		os.Exit(1)
	}
}

func run(o options) error {
	if o.count < 1 {
		return fmt.Errorf("-years must be 1 or more: %d", o.count)
	}
	if !(o.failures >= 0 && o.failures < 1) {
		return fmt.Errorf("-failures must be at least 0 and below 1: %g", o.failures)
	}
	if !(o.cold >= 0 && o.cold <= 1) {
		return fmt.Errorf("-cold must be between 0 and 1: %g", o.cold)
	}
	if o.summarise != "" {
		results, err := readLines[comparison](o.summarise)
		if err == nil {
			fmt.Print(summary(results))
		}
		return err
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	if o.lives > 0 {
		return judgeLives(ctx, o)
	}
	results := make([]comparison, o.count)
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(runtime.GOMAXPROCS(0))
	for i := range results {
		group.Go(func() error {
			year := years.GenerateHard(o.first + uint64(i))
			year.AddFailures(o.failures)
			life, err := live(ctx, year)
			if err != nil {
				return err
			}
			byRule, err := years.Live(ctx, life.Year, new(years.SimpleRule))
			if err != nil {
				return err
			}
			results[i] = comparison{years.Score(life), years.Score(byRule)}
			return o.print(life, results[i])
		})
	}
	if err := group.Wait(); err != nil {
		return err
	}
	if !o.json {
		fmt.Print(summary(results))
	}
	for _, r := range results {
		if len(violations(r.Result)) > 0 {
			return errors.New("a year broke a guarantee")
		}
	}
	return nil
}

// print writes a year as soon as it has ended, which also shows the progress.
func (o options) print(life *years.Life, r comparison) error {
	if o.json {
		return json.NewEncoder(os.Stdout).Encode(r)
	}
	text := fmt.Sprintf("rule %4.0f%%  %s", 100*r.Rule.Share(), line(r.Result))
	if o.trace {
		text = trace(life) + text
	}
	_, err := fmt.Print(text)
	return err
}
