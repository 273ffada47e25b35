package wrapper

import (
	"bytes"
	"io"

	"github.com/karasu-project/karasu/node/platform/slurm"
)

// receiptWriter passes on the output of sbatch, and sends the first job ID in it to a buffered channel.
type receiptWriter struct {
	next  io.Writer
	ids   chan<- string
	line  []byte
	found bool
}

func (w *receiptWriter) Write(p []byte) (int, error) {
	const maxReceiptBytes = 256
	for part := range bytes.Lines(p) {
		w.line = append(w.line, part[:min(len(part), maxReceiptBytes-len(w.line))]...)
		if !bytes.HasSuffix(part, []byte("\n")) {
			break
		}
		if id := slurm.SubmittedID(string(w.line)); id != "" && !w.found {
			w.found = true
			w.ids <- id
		}
		w.line = w.line[:0]
	}
	return w.next.Write(p)
}

// lenientWriter drops what it cannot write, so that a closed terminal does not fail a job. next may be nil.
type lenientWriter struct{ next io.Writer }

func (w lenientWriter) Write(p []byte) (int, error) {
	if w.next != nil {
		_, _ = w.next.Write(p)
	}
	return len(p), nil
}
