package wrapper

import (
	"context"
	"errors"
	"io"
	"io/fs"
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
	// maxLateBytes is what they may write after that, so that a server which never pauses cannot hold up the search.
	// It is four times what a pipe can hold.
	maxLateBytes = 4 << 20
)

// ErrorsFile returns the path of what was kept of the trial's standard error. A job of Slurm has no such file.
func (t *Trial) ErrorsFile() string { return t.path(errorsFile) }

// isOneLog reports whether two streams go to one file or pipe. They keep their order only if both pass through the supervisor.
// A terminal does not count, because a command must see that its output is one.
func isOneLog(a, b *os.File) bool {
	first, firstErr := a.Stat()
	second, secondErr := b.Stat()
	if firstErr != nil || secondErr != nil {
		return false
	}
	mayBeTerminal := first.Mode()&fs.ModeCharDevice != 0
	return os.SameFile(first, second) && !mayBeTerminal
}

// errorOutput copies a pipe to a destination.
type errorOutput struct {
	reader, writer *os.File
	destination    io.Writer
	// copied yields whether the pipe is still open, once the copy has ended.
	copied chan bool

	mu         sync.Mutex
	head, tail []byte
}

func newErrorOutput(destination io.Writer) (*errorOutput, error) {
	reader, writer, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	o := &errorOutput{reader: reader, writer: writer, destination: destination, copied: make(chan bool, 1)}
	go func() {
		isOpen := o.copyTo(o)
		if !isOpen {
			_ = reader.Close() // if the destination's reader has gone, the command now finds that out
		}
		o.copied <- isOpen
	}()
	return o, nil
}

// copyTo copies the pipe until it ends, or has been found empty after its deadline. That deadline also passes while a late
// reader holds up the copy, so it says nothing while the pipe has data.
func (o *errorOutput) copyTo(w io.Writer) (isOpen bool) {
	_, err := io.Copy(w, o.reader)
	for left := int64(maxLateBytes); errors.Is(err, os.ErrDeadlineExceeded); {
		if !stateOfPipe(o.reader).hasData {
			return true
		}
		_ = o.reader.SetReadDeadline(time.Now().Add(errorsDelay)) // the copy below reports a closed pipe
		var n int64
		n, err = io.CopyN(w, o.reader, left)
		if left -= n; left == 0 {
			return true
		}
	}
	return false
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

// finish returns what was kept, once the command has ended. It waits until the destination has taken the command's output, unless
// a signal arrives or the patience ends. A server that the command has started may hold the pipe for days, and would be
// killed by its next message if nobody read that, so cat takes the supervisor's place.
func (o *errorOutput) finish(ctx context.Context, signals signalQueue, patience <-chan time.Time) []byte {
	_ = o.writer.Close()                                      // the command has its own copy
	_ = o.reader.SetReadDeadline(time.Now().Add(errorsDelay)) // this fails only if the copy has ended
	select {
	case isOpen := <-o.copied:
		if isOpen {
			heir := exec.CommandContext(ctx, "cat")
			heir.Stdin, heir.Stdout = o.reader, o.destination
			_ = heir.Start() // without it, the rest is lost
		}
	case <-signals:
		o.copyTo(keeper{o}) // the end may show a crash, although nobody will read it
	case <-patience:
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.Concat(o.head, o.tail)
}

// keeper keeps what is written to it, and passes nothing on.
type keeper struct{ output *errorOutput }

func (k keeper) Write(p []byte) (int, error) {
	k.output.keep(p)
	return len(p), nil
}
