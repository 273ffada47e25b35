package lease

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/karasu-project/karasu/store/private"
)

func quiet(t *testing.T) Options {
	return Options{Waiting: func(string, time.Duration) {}, Failed: func(err error) { t.Errorf("a renewal failed: %v", err) }}
}

// crash ends the holder as a kill would: its lock goes, and its file stays.
func (l *Lease) crash() {
	l.stop()
	<-l.done
	l.unlock()
}

func mustAcquire(t *testing.T, dir, scope string, o Options) *Lease {
	t.Helper()
	l, err := acquire(t.Context(), dir, scope, o)
	if err != nil {
		t.Fatal(err)
	}
	return l
}

// Whenever hosts start, stop and crash, a live holder keeps the lease, and otherwise exactly one
// of those that compete for it gets it.
func TestAFolderHasOneHolder(t *testing.T) {
	for seed := range uint64(10) {
		synctest.Test(t, func(t *testing.T) {
			random, dir := rand.New(rand.NewPCG(seed, 0)), t.TempDir()
			var holder *Lease
			for round := range 6 {
				winners := compete(t, random, dir, round)
				if holder != nil {
					winners = append(winners, holder)
				}
				if len(winners) != 1 {
					t.Fatalf("seed %d, round %d: %d holders", seed, round, len(winners))
				}
				holder = winners[0]
				switch random.IntN(3) {
				case 0:
					holder.crash()
					holder = nil
				case 1:
					if err := holder.Release(); err != nil {
						t.Fatal(err)
					}
					holder = nil
				}
			}
			if holder != nil {
				holder.crash()
			}
		})
	}
}

// compete starts up to three hosts at about the same time, and returns the leases that they get.
func compete(t *testing.T, random *rand.Rand, dir string, round int) []*Lease {
	var hosts sync.WaitGroup
	won := make(chan *Lease, 3)
	for i := range 1 + random.IntN(3) {
		delay := time.Duration(random.IntN(3)*random.IntN(5000)) * time.Millisecond
		hosts.Go(func() {
			time.Sleep(delay)
			l, err := acquire(t.Context(), dir, fmt.Sprint("host ", round, i), quiet(t))
			if _, refused := errors.AsType[*HeldError](err); err != nil && !refused {
				t.Error(err)
			}
			if err == nil {
				won <- l
			}
		})
	}
	hosts.Wait()
	close(won)
	var leases []*Lease
	for l := range won {
		leases = append(leases, l)
	}
	return leases
}

func TestASecondHostIsRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		first := mustAcquire(t, dir, "login1", quiet(t))
		_, second := acquire(t.Context(), dir, "login2", quiet(t))
		for _, err := range []error{second, Check(t.Context(), dir)} {
			if held, ok := errors.AsType[*HeldError](err); !ok || held.Host != first.record.Host || !errors.Is(err, private.ErrInUse) {
				t.Errorf("error %v, want one that names the holder", err)
			}
		}
		first.crash()
		if err := Check(t.Context(), dir); err != nil {
			t.Errorf("after a crash: %v", err)
		}
	})
}

func TestARestartOnTheSameMachineDoesNotWait(t *testing.T) {
	dir, o := t.TempDir(), quiet(t)
	o.Waiting = func(string, time.Duration) { t.Fatal("it waits for a holder whose lock is free") }
	first, err := Acquire(t.Context(), dir, o)
	if err != nil {
		t.Fatal(err)
	}
	if first.record.LockScope == "" {
		first.crash()
		t.Skip("needs a file system with locks")
	}
	if _, err := Acquire(t.Context(), dir, o); !errors.Is(err, private.ErrInUse) {
		t.Errorf("beside a live holder: %v", err)
	}
	first.crash()
	second, err := Acquire(t.Context(), dir, o)
	if err != nil {
		t.Fatal(err)
	}
	if err := second.Release(); err != nil {
		t.Error(err)
	}
}

func TestAHolderLearnsThatItWasReplaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, o, failures := t.TempDir(), quiet(t), make(chan error, 1)
		o.Failed = func(err error) { failures <- err }
		stalled := mustAcquire(t, dir, "login1", o)
		if err := os.Remove(stalled.path); err != nil {
			t.Fatal(err)
		}
		next := mustAcquire(t, dir, "login2", quiet(t))
		defer next.crash()
		if err := <-failures; !errors.Is(err, ErrLost) {
			t.Errorf("the old holder gets %v", err)
		}
		if err := errors.Join(stalled.Release(), next.verify()); err != nil {
			t.Errorf("the old holder's release ended the new lease: %v", err)
		}
	})
}

// No content of the file locks a home for good.
func FuzzLeftFile(f *testing.F) {
	for _, content := range []string{"", "\x00\x00", `{"Host":"login1","Token":"a","Renewals":7}`, `{"LockScope":""}`, `{"Host":`} {
		f.Add([]byte(content))
	}
	f.Fuzz(func(t *testing.T, content []byte) {
		synctest.Test(t, func(t *testing.T) {
			dir := t.TempDir()
			if err := os.WriteFile(filepath.Join(dir, fileName), content, 0o600); err != nil {
				t.Fatal(err)
			}
			if err := mustAcquire(t, dir, "", quiet(t)).Release(); err != nil {
				t.Error(err)
			}
		})
	})
}
