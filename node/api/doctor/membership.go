package doctor

import (
	"slices"
	"time"

	"github.com/karasu-project/karasu/node/network/membership"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

// expiresSoon reports that less than a quarter of a list's life is left: three months of a year.
// Admins renew a list halfway, so by then they have been away for another quarter.
func expiresSoon(a membership.Appointment, now time.Time) bool {
	return a.NotAfter.Sub(now) < a.NotAfter.Sub(a.Created)/4
}

// membership checks the lists from a founder's to the latest. It is silent without a list.
func (c *checks) membership(chain []membership.Appointment, now time.Time) {
	const name = "membership"
	if len(chain) == 0 {
		return
	}
	founders, latest := chain[0], chain[len(chain)-1]
	until := latest.NotAfter.Format(time.DateOnly)
	switch {
	case now.After(latest.NotAfter):
		c.fail(name, "connect to an admin's daemon; if no admin has a valid list, one must add the members again", "the list expired on %s, so only admins are members", until)
		return
	case expiresSoon(latest, now):
		c.warn(name, "an admin's daemon must run and be reachable to renew it", "the list expires on %s, and the circle with it", until)
	default:
		c.ok(name, "the list is valid until %s", until)
	}
	switch until := founders.NotAfter.Format(time.DateOnly); {
	case len(chain) == 1:
	case now.After(founders.NotAfter):
		c.ok(name, "the founders' list expired on %s, and the remaining admins run the circle", until)
	case expiresSoon(founders, now):
		c.warn(name, "the remaining admins then take over; before that date, every member must run its daemon",
			"no founder has renewed the list, and the founders' own expires on %s", until)
	}
}

// admins warns the only admin of a circle that has other members.
func (c *checks) admins(members []membership.Listed) {
	current := slices.DeleteFunc(slices.Clone(members), func(m membership.Listed) bool { return !m.Removed.IsZero() })
	admins := slices.DeleteFunc(slices.Clone(current), func(m membership.Listed) bool { return m.Role != karasuv1.Role_ROLE_ADMIN })
	if len(current) > 1 && len(admins) == 1 && admins[0].Self {
		c.warn("admins", "appoint a second one with: karasu members add NAME --role admin",
			"you are the only admin; without your key nobody can invite, and the circle ends when its list expires")
	}
}
