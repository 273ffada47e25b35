package slurm

import (
	"errors"
	"strings"
	"testing"
)

// The states are those of squeue(1), JOB STATE CODES.
func TestWhichStatesEndAJob(t *testing.T) {
	for want, states := range map[bool]string{
		true:  "BOOT_FAIL CANCELLED COMPLETED DEADLINE FAILED NODE_FAIL OUT_OF_MEMORY PREEMPTED TIMEOUT",
		false: "PENDING RUNNING SUSPENDED COMPLETING CONFIGURING REQUEUED REQUEUE_HOLD RESIZING STAGE_OUT STOPPED",
	} {
		for state := range strings.FieldsSeq(states) {
			if got := (Status{State: State(state)}).Ended(); got != want {
				t.Errorf("%s: ended is %t", state, got)
			}
		}
	}
}

// runningJob is an squeue that prints the requested columns of a job that $SESSION has submitted.
const runningJob = `for argument; do case $argument in --Format=*) columns=${argument#*=};; esac; done
IFS=,
for column in $columns; do
	case ${column%%:*} in
	AllocSID) printf '%s|' "$SESSION";;
	State) printf 'RUNNING|';;
	TimeUsed) printf '0:07|';;
	*) printf '0|';;
	esac
done
echo`

func TestALaterJobWithTheSameIDIsNotFollowed(t *testing.T) {
	job := Job{Client: answering(t, map[string]string{"squeue": runningJob}), ID: "12"}
	t.Setenv("SESSION", "100")
	for range 2 {
		if status, err := job.Status(t.Context()); err != nil || status.State != Running {
			t.Fatalf("the job itself: %+v, %v", status, err)
		}
	}
	t.Setenv("SESSION", "200")
	if status, err := job.Status(t.Context()); !errors.Is(err, ErrForgotten) {
		t.Errorf("another session's job: %+v, %v", status, err)
	}
}
