package wrapper

import (
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"slices"
	"sync"
	"syscall"
	"time"
)

// A pipe or a last command hides a program's exit code, but not what it prints when it crashes. A trial's standard error
// therefore passes through its supervisor, which leaves the beginning and the end in the trial's folder.

const (
	errorsFile = "errors"
	// These cover what package batch reads of a file.
	errorsHeadBytes, errorsTailBytes = 256 << 10, 32 << 10
	// errorsDelay is how long a command's other processes have to close its standard error.
	errorsDelay = 200 * time.Millisecond
)

// ErrorsFile returns the path of what was kept of the trial's standard error. A job of Slurm has no such file.
func (t *Trial) ErrorsFile() string { return t.path(errorsFile) }

// errorOutput copies a pipe to a destination.
type errorOutput struct {
	reader, writer *os.File
	destination    io.Writer
	// copied yields what has ended the copy, which is nil at the end of the pipe.
	copied chan error

	mu         sync.Mutex
	head, tail []byte
}

func newErrorOutput(destination io.Writer) (*errorOutput, error) {
	reader, writer, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	o := &errorOutput{reader: reader, writer: writer, destination: destination, copied: make(chan error, 1)}
	go func() {
		_, err := io.Copy(o, reader)
		if !errors.Is(err, os.ErrDeadlineExceeded) {
			_ = reader.Close() // if the destination's reader has gone, the command now finds that out
		}
		o.copied <- err
	}()
	return o, nil
}

// Write fails only if the destination's reader has gone. A command survives any other error, such as that of a closed terminal.
func (o *errorOutput) Write(p []byte) (int, error) {
	o.keep(p)
	if _, err := o.destination.Write(p); errors.Is(err, syscall.EPIPE) {
		return 0, err
	}
	return len(p), nil
}

func (o *errorOutput) keep(p []byte) {
	o.mu.Lock()
	defer o.mu.Unlock()
	n := min(len(p), errorsHeadBytes-len(o.head))
	o.head, o.tail = append(o.head, p[:n]...), append(o.tail, p[n:]...)
	o.tail = o.tail[max(len(o.tail)-errorsTailBytes, 0):]
}

// finish returns what was kept, once the command has ended. A server that it has started may hold the pipe for days, and would
// be killed by its next message if nobody read that, so cat takes the supervisor's place.
func (o *errorOutput) finish(ctx context.Context, signals signalQueue) []byte {
	_ = o.writer.Close()                                      // the command has its own copy
	_ = o.reader.SetReadDeadline(time.Now().Add(errorsDelay)) // this fails only if the copy has ended
	select {
	case err := <-o.copied:
		if errors.Is(err, os.ErrDeadlineExceeded) {
			heir := exec.CommandContext(ctx, "cat")
			heir.Stdin, heir.Stdout = o.reader, o.destination
			_ = heir.Start() // without it, the rest is lost
		}
	case <-signals: // the destination may never take the rest
	case <-time.After(killDelay):
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.Concat(o.head, o.tail)
}
