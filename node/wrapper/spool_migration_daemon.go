package wrapper

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"

	"connectrpc.com/connect"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/proto/karasu/v1/karasuv1connect"
	"github.com/karasu-project/karasu/store/wire"
)

// Up to release 0.8.0, the spool had the only copy of a search's setup and trials. Commands pass them on when they
// next use the job. This file lets a daemon fetch them from its own home's spool before that, so that a backup has them.

// HasSetups reports whether the spool has the setup of any search, which the daemon may lack.
func (s Spool) HasSetups() bool {
	return s.dir != "" && slices.ContainsFunc(s.list(searchesDir), func(dir string) bool { return setupCopy{dir}.exists() })
}

func (c setupCopy) exists() bool {
	setup, damage := c.read()
	return damage != nil || !isSameSetup(setup, nil)
}

// IsUnmoved reports whether only this spool has the setup of a job's trials.
func (s Spool) IsUnmoved(ctx context.Context, director karasuv1connect.TrialServiceClient, job string) bool {
	local := s.setupOf(job)
	if !local.exists() {
		return false
	}
	_, behind, _ := local.compare(ctx, director, job) // without an answer, nothing is known to lag
	return behind == daemonLags
}

// MoveSearch gives the daemon the setup and the settled trials of a job that [Spool.IsUnmoved]. It leaves a
// running search to its own command. The setup goes last, so that an interrupted move is repeated.
func (s Spool) MoveSearch(ctx context.Context, director karasuv1connect.TrialServiceClient, job string) error {
	if !s.IsUnmoved(ctx, director, job) {
		return nil
	}
	b := &Logbook{Director: director, job: job, local: s.setupOf(job)}
	return b.local.ifIdle(func() error {
		copyErr := b.copySettledTrials(ctx) // a damaged trial must not cost the job its unit
		_, err := b.local.synchronise(ctx, director, job)
		return cmp.Or(err, copyErr)
	})
}

// copySettledTrials leaves their folders for the job's next search command.
func (b *Logbook) copySettledTrials(ctx context.Context) error {
	trials, err := (&Journal{dir: b.local.dir}).Trials()
	if err != nil {
		return err
	}
	for _, t := range trials {
		logged, err := t.olderResult()
		if logged != nil {
			err = b.SaveTrial(ctx, logged)
		}
		if searchWasDeleted := connect.CodeOf(err) == connect.CodeNotFound; err != nil && !searchWasDeleted {
			return err
		}
	}
	return nil
}

// olderResult reads a trial's notes, which lack its ending up to release 0.8.0. It returns nil unless the trial is settled.
func (t *Trial) olderResult() (*karasuv1.LoggedTrial, error) {
	var notes struct {
		Phase                 string
		Configuration         model.Configuration
		Outcome               model.Outcome
		Cost, OverheadSeconds float64
		Ending                *Ending
	}
	var details map[string]any
	if err := cmp.Or(t.ReadNotes(&notes), t.ReadNotes(&details)); err != nil || notes.Phase != "settled" {
		return nil, err
	}
	var end Ending
	_ = readJSON(t.path(endingFile), &end) // a killed supervisor leaves none
	end = *cmp.Or(notes.Ending, &end)
	if details["Ending"] == nil {
		details["Ending"], details["IsSlurmJob"] = end, t.OnSlurm()
	}
	document, err := json.Marshal(details)
	if err != nil {
		return nil, err
	}
	return &karasuv1.LoggedTrial{
		Id: t.ID(), Phase: karasuv1.TrialPhase_TRIAL_PHASE_SETTLED, Configuration: wire.FromConfiguration(notes.Configuration),
		Outcome: wire.FromOutcome(notes.Outcome), Cost: notes.Cost, WallSeconds: end.WallSeconds, OverheadSeconds: notes.OverheadSeconds,
		Crashed: notes.Outcome == model.Failed && !end.Confirmed, Details: document,
	}, nil
}
