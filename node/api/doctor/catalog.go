package doctor

import (
	"github.com/karasu-project/karasu/node/config"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// Catalog reports a catalog with which a running daemon would not start again. That daemon keeps its previous one.
func Catalog(home config.Home, running config.Config) []*karasuv1.Check {
	next, err := config.Load(home)
	if err != nil { // the check of the settings reports that
		next = running
	}
	var c checks
	if _, err := home.Catalog(next); err != nil {
		c.fail("catalog", "correct it, or the daemon will not start again", "%v", err)
	}
	return c
}
