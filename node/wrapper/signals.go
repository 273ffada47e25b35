package wrapper

import (
	"cmp"
	"context"
	"os"
	"os/signal"
	"slices"
	"syscall"
	"time"
)

type signalQueue chan os.Signal

// queueLength is the number of signals that can wait to be handled.
const queueLength = 8

// signalWatch reads the process's one queue of signals until a job or a search takes it over.
type signalWatch struct {
	queue signalQueue
	// handOver yields the signal that has cancelled the context, or nil. The watch then ends, and closes it.
	handOver chan os.Signal
}

type watchKey struct{}

// WatchSignals returns a context that SIGINT or SIGTERM cancels, and calls abort at a second one. A job or
// a search that runs with this context takes over the same queue of signals, so that none is lost in between.
func WatchSignals(ctx context.Context, abort func()) context.Context {
	w := &signalWatch{queue: make(signalQueue, queueLength), handOver: make(chan os.Signal)}
	signal.Notify(w.queue, os.Interrupt, syscall.SIGTERM)
	ctx, cancel := context.WithCancel(context.WithValue(ctx, watchKey{}, w))
	go w.watch(cancel, abort)
	return ctx
}

func (w *signalWatch) watch(cancel, abort func()) {
	defer close(w.handOver)
	var received os.Signal
	for {
		select {
		case w.handOver <- received:
			return
		case s := <-w.queue:
			if received != nil {
				abort()
			}
			received = s
			cancel()
		}
	}
}

// catchSignals takes over the process's signals: from [WatchSignals], or else by replacing their handlers.
// The queue has the signal that has cancelled the context. Any other cancellation counts as an interrupt.
func catchSignals(ctx context.Context) signalQueue {
	caught := slices.Concat(stopSignals, userSignals)
	queue, earlier := make(signalQueue, queueLength), os.Signal(nil)
	if w, isWatched := ctx.Value(watchKey{}).(*signalWatch); isWatched {
		queue, earlier = w.queue, <-w.handOver
	} else {
		signal.Reset(caught...)
	}
	for _, s := range caught {
		if !signal.Ignored(s) { // as under nohup; the command inherits that
			signal.Notify(queue, s)
		}
	}
	// A closed standard error must not end the wrapper before it has reported.
	signal.Notify(make(signalQueue, 1), syscall.SIGPIPE)
	if ctx.Err() != nil {
		select {
		case queue <- cmp.Or(earlier, os.Interrupt):
		default: // enough signals are waiting
		}
	}
	return queue
}

// PassOnInterrupt ends the process by SIGINT if that has ended the job's command, and otherwise returns. A shell takes any exit
// code to mean that its command has dealt with Ctrl-C, and would go on with its script. No signal ends a container's first process.
func (j *Job) PassOnInterrupt() {
	if !j.diedOfInterrupt || os.Getpid() == 1 {
		return
	}
	signal.Reset(syscall.SIGINT)
	if kill(os.Getpid(), syscall.SIGINT) == nil {
		time.Sleep(time.Second) // another thread may take the signal
	}
}
