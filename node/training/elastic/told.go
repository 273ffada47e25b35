package elastic

import (
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/model/units"
	"github.com/karasu-project/karasu/optimizer/elastic"
)

const (
	// unlikeSteps is the factor by which a speed may be off what steps and times say: a
	// pause, or a window that is not the time between two reports, explains less.
	unlikeSteps = 3
	// leastApart are two reports whose times tell a speed.
	leastApart = 10 * time.Second
	// sameLimit is how much lower than the plan's a limit may be told and be the plan's:
	// 16GB is 7% less than 16GiB, 1TB 9% less than 1TiB.
	sameLimit = .1
)

// Tell takes what people and scripts tell, as [Service.Take] does, and reads limits as they
// are meant. The notes say what of it cannot be right, a sentence each; it was taken all the
// same. They also name new stragglers and changes of speed.
func (s *Service) Tell(ctx context.Context, n News) (Taken, []string, error) {
	notes := append(s.doubts(n.Reports), s.processes(n.Reports)...) // by the reports before, so before it is taken
	events, more := s.meant(n.Events)
	n.Events, notes = events, append(notes, more...)
	before := s.jobsIn(n)
	taken, err := s.Take(ctx, n)
	notes = append(notes, s.warnings(before)...)
	if err != nil || taken.Taken == 0 { // what is told again was doubted before
		notes = nil
	}
	return taken, notes, err
}

// meant reads the limit of a pod that ran out of memory as the plan's where it is nearly that.
// The notes say where the plan gives more already, so that nothing changes.
func (s *Service) meant(events []elastic.Event) (out []elastic.Event, notes []string) {
	events = slices.Clone(events)
	for i, e := range events {
		state, err := s.Job(e.Job)
		if err != nil {
			continue // refused, or of the past
		}
		role, limit := "worker", state.Plan.Workers.Pod.Memory
		if e.Role == elastic.Server {
			role, limit = "parameter server", state.Plan.Servers.Pod.Memory
		}
		switch {
		case e.Memory == 0 || e.Memory >= limit:
		case e.Memory >= (1-sameLimit)*limit:
			events[i].Memory = limit
		default:
			note := fmt.Sprintf("job %q: a %s ran out of %s, but the plan already allocates %s",
				model.Clip(e.Job), role, units.FormatMemory(e.Memory), units.FormatMemory(limit))
			if !slices.Contains(notes, note) {
				notes = append(notes, note)
			}
		}
	}
	return events, notes
}

// processes names the jobs whose last report seems to count processes for workers.
func (s *Service) processes(reports []elastic.Report) (notes []string) {
	last := map[string]int{}
	for i, r := range reports {
		last[r.Job] = i
	}
	for i, r := range reports {
		state, err := s.Job(r.Job)
		if err != nil || last[r.Job] != i {
			continue
		}
		if why := state.Processes(r.Workers); why != "" {
			notes = append(notes, fmt.Sprintf("job %q: it reports %d workers, %s: is it the number of processes? Workers are machines or pods", model.Clip(r.Job), r.Workers, why))
		}
	}
	return notes
}

// doubts names the jobs whose speed is none of their steps, as samples a second are. The
// interval that fits best speaks for a job, as others may hold a pause.
func (s *Service) doubts(reports []elastic.Report) []string {
	type pair struct{ told, counted float64 } // steps a second
	off := func(p pair) float64 { return math.Abs(math.Log(p.told / p.counted)) }
	before, best := map[string]elastic.Report{}, map[string]pair{}
	var order []string
	for _, r := range reports {
		last, ok := before[r.Job]
		if state, err := s.Job(r.Job); !ok && err == nil && state.Last != nil {
			last = *state.Last
		}
		before[r.Job] = r
		apart := r.Time.Sub(last.Time)
		if last.StepsPerSecond == 0 || r.StepsPerSecond == 0 || r.Step <= last.Step || apart < leastApart {
			continue
		}
		p := pair{r.StepsPerSecond, float64(r.Step-last.Step) / apart.Seconds()}
		if r.Seconds > 0 && p.told > p.counted {
			// Outside the measured interval the job may have paused, as in a restart.
			p.counted = min(p.told, p.counted*max(1, apart.Seconds()/r.Seconds))
		}
		known, ok := best[r.Job]
		if !ok {
			order = append(order, r.Job)
		}
		if !ok || off(p) < off(known) {
			best[r.Job] = p
		}
	}
	var notes []string
	for _, id := range order {
		p := best[id]
		if off(p) <= math.Log(unlikeSteps) {
			continue
		}
		note := fmt.Sprintf("job %q: it reports %.4g steps/s, but its steps and timestamps imply %.3g", model.Clip(id), p.told, p.counted)
		if p.told > p.counted {
			note += ": is it samples per second?"
		}
		notes = append(notes, note)
	}
	return notes
}
