package clitest

import (
	"bytes"
	"encoding/xml"
	"errors"
	"io"
	"os"
	"strings"
	"sync"
	"testing"
	"time"
)

// Texts parses a file as XML whose root is svg, and returns all its text.
func Texts(t *testing.T, path string) string {
	t.Helper()
	f, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = f.Close() }()
	var text strings.Builder
	root := ""
	for d := xml.NewDecoder(f); ; {
		token, err := d.Token()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			t.Fatalf("not XML: %v", err)
		}
		switch token := token.(type) {
		case xml.StartElement:
			if root == "" {
				root = token.Name.Local
			}
		case xml.CharData:
			text.WriteString(string(token) + "\n")
		}
	}
	if root != "svg" {
		t.Fatalf("the root is %q, want svg", root)
	}
	return text.String()
}

// Growing is output that a test waits for.
type Growing struct {
	mu  sync.Mutex
	buf bytes.Buffer
}

func (g *Growing) Write(p []byte) (int, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.buf.Write(p)
}

func (g *Growing) String() string {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.buf.String()
}

// Await waits until a text has been written.
func (g *Growing) Await(t *testing.T, text string) {
	t.Helper()
	for deadline := time.Now().Add(Patience); time.Now().Before(deadline); time.Sleep(5 * time.Millisecond) {
		if strings.Contains(g.String(), text) {
			return
		}
	}
	t.Fatalf("%q did not come:\n%s", text, g)
}

// Patience is how long tests wait for what must come; a busy machine takes its time.
const Patience = 2 * time.Minute

// DaemonTimeout is the KARASU_DAEMON_TIMEOUT of the commands that tests start. By default, karasu run goes on without
// a daemon that has taken 1.5 seconds, so a busy machine would change the size of its job.
const DaemonTimeout = "1m"

// PricesAsOf is the day on which the commands that tests start judge the age of prices.
const PricesAsOf = "2026-12-31"

// CommandGOGC is the GOGC of the commands that tests start. With it, most of them end before
// their first garbage collection.
const CommandGOGC = "400"
