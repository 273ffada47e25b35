package node_test

import (
	"testing"

	"github.com/karasu-project/karasu/node/base/leak"
)

// TestMain fails if a test leaves a goroutine behind: a stopped daemon has ended whole.
func TestMain(m *testing.M) { leak.Main(m) }
