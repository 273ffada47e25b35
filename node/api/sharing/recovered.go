package sharing

import (
	"context"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/karasu-project/karasu/model"
	"github.com/karasu-project/karasu/node/api"
	"github.com/karasu-project/karasu/node/base/statefile"
	"github.com/karasu-project/karasu/node/base/users"
	"github.com/karasu-project/karasu/node/share"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
	"github.com/karasu-project/karasu/store/private"
)

// recovered has the node's own studies that peers have returned, and that this history has not published. After a
// restore, those are the studies made since the backup. Nobody has deleted their runs, so they stay published.
// It implements [share.Recovered], and is safe for concurrent use.
type recovered struct {
	file string

	mu sync.Mutex
	// byKey has the key of each record. Its numbers are unused.
	byKey map[string]int
}

func openRecovered(file string) (*recovered, error) {
	r := &recovered{file: file}
	return r, statefile.ReadJSON(file, &r.byKey)
}

// edit adopts a change once it is on disk.
func (r *recovered) edit(change func(byKey map[string]int)) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	next := make(map[string]int)
	maps.Copy(next, r.byKey)
	change(next)
	if maps.Equal(next, r.byKey) {
		return nil
	}
	if err := statefile.WriteJSON(r.file, next); err != nil {
		return err
	}
	r.byKey = next
	return nil
}

func (r *recovered) Has(key string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	_, has := r.byKey[key]
	return has
}

func (r *recovered) Forget(keys []string) error {
	return r.edit(func(byKey map[string]int) {
		for _, key := range keys {
			delete(byKey, key)
		}
	})
}

func pseudonymIn(key string) string {
	pseudonym, _, _ := strings.Cut(key, "/")
	return pseudonym
}

func keysOf(pseudonym string) []string {
	return []string{commons.SummaryKey(pseudonym), commons.ModelKey(pseudonym)}
}

// NoteReturned must precede the storing of the node's own records that a peer has sent. A revision of a
// study that the node already publishes goes on following its runs.
func (s *Service) NoteReturned(records []*commons.Record) error {
	defer s.RefreshSoon() // their jobs may be retracted
	if err := s.retractions.noteReturned(records); err != nil {
		return err
	}
	published := make(map[string]bool)
	for _, h := range s.ownInEffect() {
		published[h.Key] = true
	}
	return s.recovered.edit(func(byKey map[string]int) {
		for _, r := range records {
			isStudy := r.Kind == karasuv1.RecordKind_RECORD_KIND_RUN_SUMMARY || r.Kind == karasuv1.RecordKind_RECORD_KIND_SUPPORT_MODEL
			if isStudy && !published[r.Key] {
				byKey[r.Key] = 0
			}
		}
	})
}

func (s *Service) ownInEffect() []commons.Held {
	return slices.DeleteFunc(s.commons.HeldOwn(nil), func(h commons.Held) bool { return h.State != commons.Counts })
}

// reviewRecovered gives up the studies whose job somebody has retracted, or whose user is ignored.
func (s *Service) reviewRecovered(source *runSource) error {
	return s.forgetRecovered(source.stored, func(job string) bool { return s.retracted.job(job) || s.ignores(users.Of(job)) })
}

// BeforeDeletingJob gives up a job's recovered studies, while its runs still identify them. Deleting single runs
// does not, since the studies are not based on the runs that the home has.
func (s *Service) BeforeDeletingJob(ctx context.Context, job string) error {
	stored, err := s.private.SelectWorkloads(ctx, private.Filter{Job: job})
	if err != nil {
		return err
	}
	return s.forgetRecovered(stored, func(string) bool { return true })
}

func (s *Service) forgetRecovered(stored []private.WorkloadCount, isUnwanted func(job string) bool) error {
	var keys []string
	for _, c := range stored {
		if isUnwanted(c.Workload.Job) && s.isRecovered(c.Workload) {
			keys = append(keys, keysOf(s.publisher.Pseudonyms.Workload(c.Workload))...)
		}
	}
	if len(keys) == 0 {
		return nil
	}
	defer s.RefreshSoon()
	return s.recovered.Forget(keys)
}

func (s *Service) isRecovered(w model.Workload) bool {
	return slices.ContainsFunc(keysOf(s.publisher.Pseudonyms.Workload(w)), s.recovered.Has)
}

// lacksRecoveredSizes reports whether a workload has a recovered study with a size on which the home has no run.
func (s *Service) lacksRecoveredSizes(ctx context.Context, w model.Workload, published publishedCurves) (bool, error) {
	if !s.isRecovered(w) {
		return false, nil
	}
	curve, err := published.of(w)
	if err != nil {
		return false, err
	}
	runs, err := s.private.Runs(ctx, private.Filter{Workload: &w})
	isMissing := func(size int) bool {
		return !slices.ContainsFunc(runs, func(r model.Run) bool { return r.Configuration.ScaleOut == size })
	}
	return slices.ContainsFunc(curve.sizes, isMissing), err
}

// recoveredStudies lists them by topic.
func (s *Service) recoveredStudies() (studies []*karasuv1.RecoveredStudy) {
	for _, h := range s.ownInEffect() {
		if s.recovered.Has(h.Key) && s.publisher.Policy.ModeFor(h.Topic) != share.Off {
			studies = append(studies, &karasuv1.RecoveredStudy{
				Workload: pseudonymIn(h.Key), Topic: h.Topic.String(), Published: h.Published.Unix(), Expires: h.NotAfter.Unix(),
			})
		}
	}
	return slices.CompactFunc(studies, func(a, b *karasuv1.RecoveredStudy) bool { return a.GetWorkload() == b.GetWorkload() })
}

// retractRecovered retracts the study whose pseudonym starts with the digits of a request.
func (s *Service) retractRecovered(ctx context.Context, req *karasuv1.RetractShareRequest) (share.Refreshed, error) {
	const minDigits = 8
	if req.GetJob() != "" || req.GetTopic() != "" || req.GetUndo() {
		return share.Refreshed{}, api.Invalid("a workload cannot be combined with a job, a topic or an undo")
	}
	digits := strings.ToLower(strings.TrimSpace(req.GetWorkload()))
	isOther := func(study *karasuv1.RecoveredStudy) bool { return !strings.HasPrefix(study.GetWorkload(), digits) }
	found := slices.DeleteFunc(s.recoveredStudies(), isOther)
	if len(digits) < minDigits || len(found) != 1 {
		return share.Refreshed{}, api.Invalid("%q does not name one recovered summary; give at least %d digits of one that karasu share retract lists", model.Clip(digits), minDigits)
	}
	if err := s.recovered.Forget(keysOf(found[0].GetWorkload())); err != nil {
		return share.Refreshed{}, err
	}
	defer s.RefreshSoon() // in case of a failure
	return s.refresh(ctx, share.Review)
}
