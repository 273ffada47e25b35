package wrapper

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"

	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/model"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// controlFile holds what an operator decided for a job: a pin or, without a configuration, that
// the last good one is out of date.
func (s Spool) controlFile(job string) string {
	return filepath.Join(s.dir, lastGoodDir, digest("control "+job))
}

// Overrule makes an operator's change take effect on this host even if the daemon is unreachable
// at the job's next run. status is the result of the request.
func (s Spool) Overrule(r *karasuv1.UpdateTuningRequest, status *karasuv1.TuningStatus) error {
	if r.GetPin() == nil && r.GetBounds() == nil && !r.GetUnpin() && !r.GetForget() {
		return nil
	}
	return s.store(s.controlFile(model.NormalizeName(r.GetJob())), &karasuv1.BeginRunResponse{Configuration: status.GetPin(), Baseline: status.GetBaseline()})
}

// setPin records the daemon's current pin, which may be nil.
func (s Spool) setPin(job string, baseline, pin *karasuv1.Configuration) error {
	if pin != nil {
		return s.store(s.controlFile(job), &karasuv1.BeginRunResponse{Configuration: pin, Baseline: baseline})
	}
	if s.dir == "" {
		return nil
	}
	return os.RemoveAll(s.controlFile(job))
}

// lastGood answers in place of the daemon. Without a usable record, the answer is the baseline.
func (s Spool) lastGood(r *karasuv1.BeginRunRequest) *karasuv1.BeginRunResponse {
	if s.wasOnlyObserved(r) {
		return new(karasuv1.BeginRunResponse)
	}
	a, control := new(karasuv1.BeginRunResponse), new(karasuv1.BeginRunResponse)
	if s.dir == "" || read(s.lastGoodFile(r), a) != nil || checkAnswer(a) != nil {
		a.Reset()
	}
	if a.GetBaseline() == nil { // such a record only gives a size to a command that states none
		own := cmp.Or(r.GetBaseline(), a.GetConfiguration())
		a = &karasuv1.BeginRunResponse{Configuration: own, LastGood: own, Baseline: own}
	}
	if r.GetInputBytes() > 0 && a.GetConfiguration().GetScaleOut() < a.GetBaseline().GetScaleOut() { // only the daemon knows which inputs that size covers
		a.Configuration, a.LastGood = a.GetBaseline(), a.GetBaseline()
	}
	if s.dir != "" && read(s.controlFile(r.GetJob()), control) == nil {
		a.Baseline = cmp.Or(a.GetBaseline(), control.GetBaseline())
		if a.Configuration, a.LastGood = a.GetBaseline(), a.GetBaseline(); checkAnswer(control) == nil && proto.Equal(a.GetBaseline(), control.GetBaseline()) && !r.GetNoTrial() {
			a.Configuration = control.GetConfiguration()
		}
	}
	return a
}

func (s Spool) store(file string, a proto.Message) error {
	if old := a.ProtoReflect().New().Interface(); s.dir == "" || read(file, old) == nil && proto.Equal(a, old) {
		return nil
	}
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		return err
	}
	return write(file, a)
}

// setLastGood records what to use if the daemon is unreachable next time.
func (j *Job) setLastGood(r *karasuv1.BeginRunRequest, baseline, good *karasuv1.Configuration, deadline float64) error {
	a := &karasuv1.BeginRunResponse{Configuration: good, LastGood: good, Baseline: baseline, TargetSeconds: deadline, BaselineFromSearch: j.baselineFromSearch}
	err := j.Spool.store(j.Spool.lastGoodFile(r), a)
	if err == nil && hasPlaceholders(j.Command) { // later runs may omit the baseline, and cannot start without a configuration
		err = j.Spool.store(j.Spool.lastGoodFile(&karasuv1.BeginRunRequest{Job: r.GetJob(), VaryMachineType: r.GetVaryMachineType()}), a)
	}
	return err
}

func (s Spool) lastGoodFile(r *karasuv1.BeginRunRequest) string {
	b := r.GetBaseline()
	return filepath.Join(s.dir, lastGoodDir, digest(fmt.Sprintf("%q %q %d %t", r.GetJob(), b.GetMachineType(), b.GetScaleOut(), r.GetVaryMachineType())))
}
