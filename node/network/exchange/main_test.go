package exchange

import (
	"testing"

	"github.com/karasu-project/karasu/node/base/leak"
)

// TestMain fails if a test leaves a goroutine behind.
func TestMain(m *testing.M) { leak.Main(m) }
