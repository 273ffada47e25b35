package wrapper

import (
	"os"
	"os/signal"
	"runtime"
	"slices"
	"syscall"
	"testing"
	"time"
)

func TestNoSignalIsLostWhenAJobTakesOver(t *testing.T) {
	defer signal.Reset(slices.Concat(stopSignals, userSignals)...)
	for yields := range 500 {
		ctx := WatchSignals(t.Context(), func() { t.Error("one signal has counted twice") })
		if err := syscall.Kill(os.Getpid(), syscall.SIGTERM); err != nil {
			t.Fatal(err)
		}
		for range yields {
			runtime.Gosched()
		}
		queue := catchSignals(ctx)
		select {
		case s := <-queue:
			if s != syscall.SIGTERM {
				t.Fatalf("SIGTERM has become %v", s)
			}
		case <-time.After(2 * time.Minute):
			t.Fatalf("SIGTERM was lost after %d yields", yields)
		}
		signal.Stop(queue)
	}
}
