package trials

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/wrapper"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/wire"
)

// load reads the search's trials: the settled ones from the daemon, and those in flight from the journal. The
// journal may also have settled ones, after a crash or a [CarryOver]. They move to the daemon now.
func (r *Runner) load(ctx context.Context) error {
	inJournal, err := readJournal(r.Journal)
	if err != nil {
		return err
	}
	var inFlight []*trial
	for _, t := range inJournal {
		if t.Phase != settled {
			inFlight = append(inFlight, t)
			continue
		}
		t.ending, _ = t.wait() // it is only compared with later ones
		t.Ending = new(t.ending)
		if err := r.retire(ctx, t); err != nil {
			return err
		}
	}
	res, err := r.Logbook.Read(ctx)
	if err != nil {
		return err
	}
	if r.trials, err = settledIn(res.GetLogbook(), inFlight); err != nil {
		return err
	}
	for _, t := range r.trials {
		r.applySpeed(t)
		t.applyCrash()
	}
	all := slices.Concat(r.trials, inFlight)
	r.closings = slices.DeleteFunc(slices.Clone(all), func(t *trial) bool { return !t.IsClosing })
	r.trials = slices.DeleteFunc(all, func(t *trial) bool { return t.IsClosing })
	// The first review must not reopen the sizes that are still unavailable.
	r.review = &karasuv1.ReviewTrialsResponse{Listed: res.GetLogbook().GetTerms().GetUnavailable()}
	return nil
}

func readJournal(journal *wrapper.Journal) (all []*trial, _ error) {
	stored, err := journal.Trials()
	if err != nil {
		return nil, err
	}
	for _, s := range stored {
		t := &trial{Trial: s, inherited: true}
		if err := s.ReadNotes(&t.notes); err != nil {
			return nil, err
		}
		t.Command, t.IsSlurmJob = wrapper.WithoutSecrets(t.Command), t.IsSlurmJob || s.OnSlurm()
		all = append(all, t)
	}
	return all, nil
}

// settledIn returns a logbook's settled trials, except those of which the journal has a later version.
func settledIn(logbook *karasuv1.Logbook, inJournal []*trial) (all []*trial, _ error) {
	for _, m := range logbook.GetTrials() {
		isInJournal := slices.ContainsFunc(inJournal, func(t *trial) bool { return t.id() == m.GetId() })
		if m.GetPhase() != karasuv1.TrialPhase_TRIAL_PHASE_SETTLED || isInJournal {
			continue
		}
		t := &trial{inherited: true}
		if details := m.GetDetails(); len(details) > 0 {
			if err := json.Unmarshal(details, &t.notes); err != nil {
				return nil, fmt.Errorf("the daemon's record of a trial cannot be read (%w); start again with --restart", err)
			}
		}
		t.LoggedID, t.Phase, t.Configuration, t.Cost = m.GetId(), settled, configuration(m.GetConfiguration()), m.GetCost()
		t.Uncounted = m.GetUncounted()
		t.Ending = cmp.Or(t.Ending, new(wrapper.Ending))
		t.ending = *t.Ending
		all = append(all, t)
	}
	return all, nil
}

// CarryOver copies the settled trials of a search into its journal. The daemon forgets them when the search is
// replaced, and the next runner adds them to the new one.
func CarryOver(ctx context.Context, logbook *wrapper.Logbook, journal *wrapper.Journal) error {
	return carry(ctx, logbook, journal, func(n notes) notes { return n })
}

// CarryCosts is [CarryOver] for trials of which only the cost is to count in the new search.
func CarryCosts(ctx context.Context, logbook *wrapper.Logbook, journal *wrapper.Journal) error {
	return carry(ctx, logbook, journal, func(n notes) notes {
		n.Uncounted, n.Outcome = true, 0
		return n
	})
}

func carry(ctx context.Context, logbook *wrapper.Logbook, journal *wrapper.Journal, convert func(notes) notes) error {
	inJournal, err := readJournal(journal)
	if err != nil {
		return err
	}
	res, err := logbook.Read(ctx)
	if err != nil {
		return err
	}
	carried, err := settledIn(res.GetLogbook(), inJournal)
	if err != nil {
		return err
	}
	for _, t := range carried {
		if _, err := journal.Add(convert(t.notes)); err != nil {
			return err
		}
	}
	return nil
}

// log stores a trial at the daemon, which claims or releases its size accordingly.
func (r *Runner) log(ctx context.Context, t *trial) (err error) {
	e := t.Estimate
	m := &karasuv1.LoggedTrial{
		Id: t.id(), Host: hostName(), Uncounted: t.Uncounted, Configuration: wire.FromConfiguration(t.Configuration),
		Estimate: &karasuv1.TrialEstimate{Seconds: e.Seconds, Cost: e.Cost, CostPerSecond: e.CostPerSecond, ObjectivePerSecond: e.ObjectivePerSecond},
	}
	switch t.Phase {
	case claimed:
		m.Phase = karasuv1.TrialPhase_TRIAL_PHASE_CLAIMED
	case held:
		m.Phase = karasuv1.TrialPhase_TRIAL_PHASE_WITHDRAWN
	case settled:
		m.Phase, m.Outcome, m.Cost = karasuv1.TrialPhase_TRIAL_PHASE_SETTLED, wire.FromOutcome(t.Outcome), t.Cost
		m.WallSeconds, m.OverheadSeconds, m.Crashed = t.ending.WallSeconds, t.OverheadSeconds, t.crashed() || t.gaveUp()
		if held := t.ending.Slurm; held != nil {
			hours := t.ending.HeldSeconds() / secondsPerHour
			m.BillingHours, m.GpuHours = held.Billing*hours, float64(held.GPUs)*hours
		}
		if m.Details, err = json.Marshal(t.notes); err != nil {
			return err
		}
	}
	return r.Logbook.SaveTrial(ctx, m)
}

// gaveUp reports whether a trial has reached a time limit of its own command. One that exits as timeout(1) does when it is
// due to be stopped has only obeyed the search.
func (t *trial) gaveUp() bool {
	const rounding = 1 // the announced limit has whole seconds
	wasDue := t.StopSeconds > 0 && max(t.ending.StatedSeconds, t.ending.WallSeconds)+rounding >= t.StopSeconds
	return t.Outcome == model.Timeout && t.ending.ExitCode != 0 && !wasDue
}

// retire moves a settled trial from the journal to the daemon.
func (r *Runner) retire(ctx context.Context, t *trial) error {
	if err := r.log(ctx, t); err != nil {
		return err
	}
	return t.Remove()
}

// withdraw removes a trial that has no result from the daemon and from the journal.
func (r *Runner) withdraw(ctx context.Context, t *trial) error {
	m := &karasuv1.LoggedTrial{Id: t.id(), Phase: karasuv1.TrialPhase_TRIAL_PHASE_WITHDRAWN, Configuration: wire.FromConfiguration(t.Configuration)}
	if err := r.Logbook.SaveTrial(ctx, m); err != nil {
		return err
	}
	return r.forget(t)
}

func (r *Runner) forget(t *trial) error {
	r.trials = without(r.trials, t)
	return Discard(t.Trial)
}

func hostName() string {
	name, _ := os.Hostname() // it is only shown
	return cmp.Or(strings.ToValidUTF8(name, "?"), "an unknown host")
}
