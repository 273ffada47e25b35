package consortium

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"time"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/scaling"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
	"github.com/karasu-project/karasu/store/wire"
)

// Job is a recurring job. Both arms have the same start and noise.
type Job struct {
	Workload string  `json:"workload"`
	Start    string  `json:"start"`
	Deadline float64 `json:"deadline_s"`
	// Oracle is the saving of the cheapest measured configuration that is allowed and in time.
	Oracle float64 `json:"oracle"`
	Alone  []Run   `json:"alone"`
	Joined []Run   `json:"joined,omitempty"`
	// PeerRecords is the number of records that the joined home had received.
	PeerRecords int `json:"peer_records,omitempty"`

	table    *Table
	curves   map[string]curve
	start    model.Configuration
	minNodes int
	request  *karasuv1.BeginRunRequest
	noise    [pastRuns + tunedRuns]float64
}

// Run is one tuned run. Missed is failed or late.
type Run struct {
	Configuration string  `json:"configuration"`
	State         string  `json:"state"`
	Reason        string  `json:"reason"`
	Seconds       float64 `json:"runtime_s"`
	USD           float64 `json:"usd"`
	UntunedUSD    float64 `json:"untuned_usd"`
	Missed        bool    `json:"missed"`
	Extrapolated  bool    `json:"extrapolated"`
}

func newJob(t *Table, w workload, s Scenario, seed uint64, index int) *Job {
	random := rand.New(rand.NewPCG(seed, uint64(index)))
	start := w.completed[random.IntN(len(w.completed))]
	j := &Job{Workload: strings.TrimSpace(w.Job + " " + w.Dataset), Start: start.String(), table: t, curves: w.curves, start: start, minNodes: start.ScaleOut}
	for day := range j.noise {
		j.noise[day] = math.Exp(noiseSD * random.NormFloat64())
	}
	j.request = &karasuv1.BeginRunRequest{Job: fmt.Sprint("job", index), Baseline: wire.FromConfiguration(start), Infrastructure: t.infrastructure, VaryMachineType: s.varied}
	typical := w.curves[start.MachineType][start.ScaleOut]
	if j.Deadline = scaling.MaxSlowdown * typical; s.target {
		j.Deadline, j.request.TargetSeconds = targetSlack*typical, targetSlack*typical
	}
	if s.labelled {
		j.request.Framework, j.request.Algorithm = w.Framework, w.Algorithm
	}
	for machine, measured := range w.curves {
		if !s.varied && machine != start.MachineType {
			continue
		}
		for nodes, seconds := range measured {
			if j.minNodes = min(j.minNodes, nodes); seconds > 0 && seconds <= j.Deadline {
				j.Oracle = max(j.Oracle, 1-j.cost(model.Configuration{MachineType: machine, ScaleOut: nodes}, 1)/j.cost(start, 1))
			}
		}
	}
	return j
}

// cost is in USD. A run that fails holds its cluster until the deadline.
func (j *Job) cost(c model.Configuration, noise float64) float64 {
	seconds, _ := j.curves[c.MachineType].at(c.ScaleOut)
	return j.table.usdPerHour[c.MachineType] * float64(c.ScaleOut) * cmp.Or(noise*seconds, j.Deadline) / 3600
}

// run simulates one day. Past runs are only reported; later ones use the daemon's configuration.
func (j *Job) run(ctx context.Context, tuner karasuv1connect.TuneServiceClient, joined bool, day int, date time.Time) error {
	j.request.RunId, j.request.ScheduledUnixMillis = fmt.Sprint(j.request.GetJob(), "-", day), float64(date.UnixMilli())
	if day == pastRuns {
		bounds := &karasuv1.TuningBounds{MinNodes: uint32(j.minNodes)}
		if _, err := tuner.UpdateTuning(ctx, connect.NewRequest(&karasuv1.UpdateTuningRequest{Job: j.request.GetJob(), Bounds: bounds})); err != nil {
			return err
		}
	}
	answer := &karasuv1.BeginRunResponse{Configuration: j.request.GetBaseline()}
	if day >= pastRuns {
		res, err := tuner.BeginRun(ctx, connect.NewRequest(j.request))
		if err != nil {
			return err
		}
		// The daemon answers an internal error with the baseline, which must not pass for a decision.
		if answer = res.Msg; strings.Contains(answer.GetReason(), "not possible") {
			return errors.New(answer.GetReason())
		}
		countAnswer(ctx, strings.Contains(answer.GetReason(), "in doubt"))
	}
	used, err := wire.ToConfiguration(answer.GetConfiguration())
	if err != nil {
		return err
	}
	typical, extrapolated := j.curves[used.MachineType].at(used.ScaleOut)
	noise, result := j.noise[day], karasuv1.RunResult_RUN_RESULT_SUCCEEDED
	r := Run{
		Configuration: used.String(), State: answer.GetState(), Reason: answer.GetReason(), Seconds: cmp.Or(noise*typical, j.Deadline),
		USD: j.cost(used, noise), UntunedUSD: j.cost(j.start, noise), Missed: noise*typical > j.Deadline, Extrapolated: extrapolated,
	}
	if typical == 0 {
		rerun, err := wire.ToConfiguration(answer.GetLastGood())
		if err != nil {
			return err
		}
		result, r.Missed, r.USD = karasuv1.RunResult_RUN_RESULT_FAILED, true, r.USD+j.cost(rerun, noise)
	}
	if day >= pastRuns && joined {
		j.Joined = append(j.Joined, r)
	} else if day >= pastRuns {
		j.Alone = append(j.Alone, r)
	}
	_, err = tuner.FinishRun(ctx, connect.NewRequest(&karasuv1.FinishRunRequest{Run: j.request, Result: result, RuntimeSeconds: r.Seconds, StartUnixMillis: float64(date.UnixMilli())}))
	return err
}
