package sharing

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/runs/doubt"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/private"
)

// A doubt is stored when it is raised, with the program that raised it. That program removes it when its rules no
// longer raise it. Another program whose rules do not raise it inherits it, so the rules and the curves may change
// without publishing what was held. Nobody can apply the rules of an inherited doubt again, so further runs do not
// end it: only an approval does, or the loss of all runs that it is about.

// heldDoubt is a stored doubt. Later releases read its JSON.
type heldDoubt struct {
	Kind    doubt.Kind `json:"kind"`
	Finding string     `json:"finding"`
	// Stated is the key of the doubt's source, if it has one.
	Stated string `json:"stated,omitempty"`
	// Program has raised the doubt. It is "" once the doubt is inherited.
	Program string `json:"program,omitempty"`
	// LastStart is that of the latest run that the doubt is about, in Unix seconds.
	LastStart int64 `json:"last_start"`
	// WasReplaced is true if the workload's approval had already ended when the doubt was inherited.
	WasReplaced bool `json:"was_replaced,omitempty"`
}

func newHeldDoubt(d doubt.Doubt, program string, about period) heldDoubt {
	return heldDoubt{Kind: d.Kind, Finding: d.Finding, Stated: d.Source.Key(), Program: program, LastStart: about.Last.Unix()}
}

func (h heldDoubt) doubt() doubt.Doubt {
	return doubt.Doubt{Kind: h.Kind, Finding: h.Finding, Source: model.ParseDoubt(h.Stated)}
}

func (h heldDoubt) isInherited() bool { return h.Program == "" }

// isAboutAnyOf reports whether some runs include one that the doubt is about. Those of a restarted search do not.
func (h heldDoubt) isAboutAnyOf(runs period) bool {
	const startCorrection = 24 * time.Hour // an import may correct the time zone of a run
	return !runs.First.After(time.Unix(h.LastStart, 0).Add(startCorrection))
}

// consent is what the user has decided on a workload's doubts.
type consent struct {
	decisions map[string]private.Decision
	// replaced is true if the workload had an approval, which has ended with its runs.
	replaced bool
}

// doubtHolds mirrors the stored doubts in memory. It is safe for concurrent use after [Service.loadHolds].
type doubtHolds struct {
	db *private.DB

	mu      sync.Mutex
	program string
	// byID is keyed by [holdID], and is nil until the holds are loaded.
	byID    map[string][]heldDoubt
	unsaved map[string]bool
}

func holdID(w model.Workload) string { return model.OriginID(w.Identity()) }

// loadHolds reads the stored doubts, unless it has already.
func (s *Service) loadHolds(ctx context.Context) error {
	h := &s.holds
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.byID != nil {
		return nil
	}
	stored, err := h.db.Holds(ctx)
	if err != nil {
		return err
	}
	byID := map[string][]heldDoubt{}
	for id, encoded := range stored.ByID {
		var held []heldDoubt
		if err := json.Unmarshal(encoded, &held); err != nil {
			return fmt.Errorf("%w: the stored doubts of a job: %w", private.ErrCorrupt, err)
		}
		byID[id] = held
	}
	h.program, h.byID, h.unsaved = stored.Program, byID, map[string]bool{}
	return nil
}

// set replaces a workload's doubts. The caller holds h.mu.
func (h *doubtHolds) set(id string, held []heldDoubt) {
	if slices.Equal(h.byID[id], held) {
		return
	}
	h.byID[id], h.unsaved[id] = held, true
	if len(held) == 0 {
		delete(h.byID, id)
	}
}

// inherit adds inherited doubts to those of a workload. The caller holds h.mu.
func (h *doubtHolds) inherit(id string, more []heldDoubt) {
	held := slices.Clone(h.byID[id])
	for _, d := range more {
		held = withInherited(held, d)
	}
	h.set(id, held)
}

// withInherited adds a doubt as an inherited one. If there is an equal one already, the result lasts as long as either.
func withInherited(held []heldDoubt, d heldDoubt) []heldDoubt {
	d.Program = ""
	i := slices.IndexFunc(held, func(o heldDoubt) bool { return o.isInherited() && o.Kind == d.Kind && o.Stated == d.Stated })
	if i < 0 {
		return append(held, d)
	}
	held[i].LastStart, held[i].WasReplaced = max(held[i].LastStart, d.LastStart), held[i].WasReplaced || d.WasReplaced
	return held
}

func (h *doubtHolds) has(w model.Workload) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return len(h.byID) > 0 && h.byID[holdID(w)] != nil
}

// follow brings a workload's stored doubts up to date with a review, and returns its findings.
func (h *doubtHolds) follow(w model.Workload, r review, c consent) (all findings) {
	h.mu.Lock()
	defer h.mu.Unlock()
	isRaised := func(old heldDoubt) bool {
		return slices.ContainsFunc(r.Doubts, func(d doubt.Doubt) bool { return d.ID(w) == old.doubt().ID(w) })
	}
	var inherited []heldDoubt
	for _, old := range h.byID[holdID(w)] {
		switch {
		case old.isInherited():
			// The user has approved it, and the runs that it was about have been replaced since.
			isSettled := c.decisions[old.doubt().ID(w)] == private.Dismissed && c.replaced && !old.WasReplaced
			if !isSettled {
				inherited = withInherited(inherited, old)
			}
		case old.Program != h.program && !isRaised(old):
			old.WasReplaced = c.replaced
			inherited = withInherited(inherited, old)
		}
	}

	var raised []heldDoubt
	for _, d := range r.Doubts {
		raised = append(raised, newHeldDoubt(d, h.program, r.Counted))
		all = append(all, finding{Doubt: d, workload: w, decision: c.decisions[d.ID(w)], replaced: c.replaced})
	}
	// An inherited doubt without runs stays stored, because the runs of an earlier version may count again.
	for _, old := range inherited {
		if d := old.doubt(); !isRaised(old) && old.isAboutAnyOf(r.Counted) {
			d.Effect = r.Facts.EffectOf(d)
			all = append(all, finding{Doubt: d, workload: w, decision: c.decisions[d.ID(w)], replaced: c.replaced, inherited: true})
		}
	}
	if r.Revision == h.db.Revision(w) { // a slow caller must not undo what a later review has stored
		h.set(holdID(w), append(inherited, raised...))
	}
	return all
}

// carry gives a job's inherited doubts to the workloads that a move is about to make of it.
func (h *doubtHolds) carry(ctx context.Context, m *karasuv1.StoredMove) error {
	workloads, err := h.db.SelectWorkloads(ctx, private.Filter{Job: m.GetFromJob()})
	if err != nil {
		return err
	}
	h.mu.Lock()
	for _, w := range workloads {
		inherited := slices.DeleteFunc(slices.Clone(h.byID[holdID(w.Workload)]), func(d heldDoubt) bool { return !d.isInherited() })
		h.inherit(holdID(private.Moved(model.Run{Workload: w.Workload}, m).Workload), inherited)
	}
	h.mu.Unlock()
	return h.save(ctx)
}

// keepOnly deletes the doubts of all other workloads, whose names may be given to other programs.
func (h *doubtHolds) keepOnly(ctx context.Context, stored []private.WorkloadCount) error {
	h.mu.Lock()
	deleted := maps.Clone(h.byID)
	for i := 0; i < len(stored) && len(deleted) > 0; i++ {
		delete(deleted, holdID(stored[i].Workload))
	}
	for id := range deleted {
		h.set(id, nil)
	}
	h.mu.Unlock()
	if len(deleted) == 0 {
		return nil
	}
	return h.save(ctx)
}

// save stores what has changed. After a failure, the next call tries again.
func (h *doubtHolds) save(ctx context.Context) (err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	encoded := map[string][]byte{}
	for id := range h.unsaved {
		if h.byID[id] == nil {
			encoded[id] = nil
		} else if encoded[id], err = json.Marshal(h.byID[id]); err != nil {
			return err
		}
	}
	if err := h.db.SetHolds(ctx, encoded); err != nil {
		return err
	}
	clear(h.unsaved)
	return nil
}
