package elastic

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/node/report"
	service "github.com/karasu-project/karasu/node/training/elastic"
	"github.com/karasu-project/karasu/optimizer/elastic"
)

type elasticReportCmd struct {
	File    string    `arg:"" optional:"" help:"Reports and events as JSON Lines; - is standard input." placeholder:"FILE"`
	Job     string    `help:"Job name, or the default for lines of a file." placeholder:"NAME" names:"elastic names"`
	Step    *count    `help:"Global step reached." placeholder:"N"`
	Samples count     `help:"Samples processed so far." placeholder:"N"`
	Speed   *speed    `help:"Global steps per second; 0 while the job pauses." placeholder:"RATE"`
	Workers replicas  `help:"Running workers; optional with --speed 0." placeholder:"N"`
	Servers replicas  `help:"Number of running parameter servers." placeholder:"N"`
	Event   string    `help:"Report an event instead of progress: oom, gpu-oom, evicted, pending or restarted." words:"oom,gpu-oom,evicted,pending,restarted" placeholder:"KIND"`
	Role    string    `help:"Role of the event's pod: worker or ps." words:"worker,ps" placeholder:"NAME"`
	Pod     string    `help:"Name of the pod that the event concerns." placeholder:"NAME"`
	Pods    replicas  `help:"Number of evicted or pending pods." placeholder:"N"`
	Memory  podMemory `help:"Memory limit of the OOM-killed pod, such as 8GiB." placeholder:"SIZE"`
	cmdutil.JSONFlag
}

// Help implements kong's interface for examples.
func (elasticReportCmd) Help() string {
	return `Send progress or events. Duplicate and late reports are ignored. A file with an invalid line is
rejected as a whole. Lines look like this:

  {"job":"cnn-7","time":"2026-03-01T12:00:00Z","step":1200,"steps_per_second":19.5,"workers":4,
   "servers":1,"pods":[{"name":"cnn-7-ps-0","role":"ps","cpu":3.9,"cpu_limit":4,"memory":6e9}]}
  {"job":"cnn-7","kind":"oom","role":"worker","pod":"cnn-7-worker-2","memory":8589934592}

Optional fields: samples, seconds (the measurement window), pause_seconds (the part of it that went
to evaluations or checkpoints), and per pod memory_limit and step_seconds. The time defaults to now,
for one report per job, and may be up to 10 minutes ahead. A file has at most 10080 lines.

To import a past job, put its start, reports and finish in one file:

  {"job":"old-1","kind":"start","time":"2026-02-01T08:00:00Z","mode":"async","batch":64,"machine_type":"t2.2xlarge",
   "topic":{"infrastructure":"aws-ec2","framework":"tensorflow","algorithm":"cnn"}}
  {"job":"old-1","time":"2026-02-01T08:01:00Z","step":900,"steps_per_second":15,"workers":2,"servers":1}
  {"job":"old-1","kind":"finish","time":"2026-02-01T11:30:00Z"}

Examples:

  karasu elastic report --job cnn-7 --step 1200 --speed 19.5 --workers 4 --servers 1
  karasu elastic report reports.jsonl
  karasu elastic report --job cnn-7 --event oom --role worker --memory 8GiB`
}

// speed in steps a second.
type speed float64

// UnmarshalText implements [encoding.TextUnmarshaler].
func (s *speed) UnmarshalText(text []byte) error {
	v, err := strconv.ParseFloat(strings.TrimSpace(string(text)), 64)
	if err != nil || !(v >= 0) || math.IsInf(v, 0) {
		return fmt.Errorf("must be steps per second, such as 19.5, or 0: %q", text)
	}
	*s = speed(v)
	return nil
}

// news is what is to be told.
func (c elasticReportCmd) news(a *cmdutil.App) (service.News, error) {
	flags := c.Step != nil || c.Speed != nil || c.Samples > 0 || c.Workers+c.Servers+c.Pods > 0 || c.Role != "" || c.Pod != "" || c.Memory > 0
	now := a.Now()
	switch {
	case c.File != "" && (flags || c.Event != ""):
		return service.News{}, cmdutil.Usagef("a file cannot be combined with flags other than --job")
	case c.File != "":
		return c.read(a, now)
	case c.Job == "":
		return service.News{}, cmdutil.Usagef("specify --job NAME, or name a file of reports")
	case c.Event != "" && (c.Step != nil || c.Speed != nil || c.Samples > 0 || c.Workers+c.Servers > 0):
		return service.News{}, cmdutil.Usagef("--event accepts --role, --pod, --pods and --memory only; report the rest separately")
	case c.Event != "":
		e := elastic.Event{
			Job: c.Job, Time: now, Kind: elastic.EventKind(c.Event), Role: elastic.Role(c.Role), Pod: c.Pod,
			Pods: int(c.Pods), Memory: float64(c.Memory),
		}
		return service.News{Events: []elastic.Event{e}}, cmdutil.AsUsageError(e.Validate())
	case c.Step == nil || c.Speed == nil || c.Workers == 0 && *c.Speed > 0:
		return service.News{}, cmdutil.Usagef("a report needs --step, --speed and --workers; or pass a file or --event")
	case c.Role != "" || c.Pod != "" || c.Pods > 0 || c.Memory > 0:
		return service.News{}, cmdutil.Usagef("--role, --pod, --pods and --memory require --event")
	}
	r := elastic.Report{
		Job: c.Job, Time: now, Step: int64(*c.Step), Samples: float64(c.Samples), StepsPerSecond: float64(*c.Speed),
		Workers: int(c.Workers), Servers: int(c.Servers),
	}
	return service.News{Reports: []elastic.Report{r}}, cmdutil.AsUsageError(r.Validate())
}

// read takes a file or standard input.
func (c elasticReportCmd) read(a *cmdutil.App, now time.Time) (service.News, error) {
	in, name := a.Stdin, "standard input"
	if c.File != "-" {
		f, err := os.Open(c.File)
		if err != nil {
			return service.News{}, cmdutil.AsUsageError(err)
		}
		defer func() { _ = f.Close() }()
		in, name = f, c.File
	}
	news, err := service.ReadNews(in, name, c.Job, now)
	switch {
	case errors.Is(err, elastic.ErrInvalid):
		return news, cmdutil.AsUsageError(err)
	case err == nil && news.Len() == 0:
		return news, cmdutil.Usagef("%s contains no report", name)
	}
	return news, err
}

// Run tells the daemon.
func (c elasticReportCmd) Run(a *cmdutil.App) error {
	news, err := c.news(a)
	if err != nil {
		return err
	}
	m, err := cmdutil.Call(a, cmdutil.Daemon.ReportElastic, service.FromNews(news))
	if err != nil {
		return err
	}
	return c.Show(a, m, func(w *bytes.Buffer) {
		fmt.Fprintf(w, "accepted %s", report.Number(m.GetTaken()))
		if n := m.GetRepeated(); n > 0 {
			fmt.Fprintf(w, "; %s already received", report.Number(n))
		}
		if n := m.GetLate(); n > 0 {
			fmt.Fprintf(w, "; %s out of order", report.Number(n))
		}
		fmt.Fprintln(w)
		for _, d := range m.GetDecisions() {
			fmt.Fprintf(w, "%s: ", report.Clean(d.GetJob()))
			printDecision(w, d)
		}
		for _, note := range m.GetNotes() {
			fmt.Fprintf(w, "Note: %s\n", report.Clean(note))
		}
	})
}
