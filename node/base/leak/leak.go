// Package leak is for tests: it finds goroutines that they leave behind.
package leak

import (
	"testing"
	"time"

	"go.uber.org/goleak"
)

// patience is how long goroutines may take to end after the last test. Hosts and databases
// need moments, and on a busy machine longer than the half second that goleak waits.
const patience = time.Minute

// Main runs the tests of a package, and fails if they leave a goroutine behind.
func Main(m *testing.M) {
	// A goroutine of a library of Badger's, which never ends.
	ignored := goleak.IgnoreTopFunction("github.com/golang/glog.(*fileSink).flushDaemon")
	goleak.VerifyTestMain(patient{m, ignored}, ignored)
}

type patient struct {
	*testing.M
	ignored goleak.Option
}

// Run returns once no goroutine is left, or none ends any more.
func (p patient) Run() int {
	code := p.M.Run()
	for end := time.Now().Add(patience); code == 0 && time.Now().Before(end); {
		if goleak.Find(p.ignored) == nil { // which waits, too
			break
		}
	}
	return code
}
