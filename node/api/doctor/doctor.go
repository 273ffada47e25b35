// Package doctor checks a home and a running daemon, and suggests fixes.
package doctor

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/dustin/go-humanize/english"

	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/network/exchange"
	"github.com/karasu-project/karasu/node/network/membership"
	"github.com/karasu-project/karasu/node/network/p2p"
	"github.com/karasu-project/karasu/node/report"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
	"github.com/karasu-project/karasu/store/private"
)

const (
	// skewWorth is from which difference of clocks on it is told, and skewBad from which
	// records are refused for being ahead ([commons.MaxAhead]).
	skewWorth = time.Minute
	skewBad   = commons.MaxAhead
)

// checks collect what the doctor found.
type checks []*karasuv1.Check

func (c *checks) add(state karasuv1.CheckState, name, advice, format string, args ...any) {
	*c = append(*c, &karasuv1.Check{Name: name, State: state, Finding: fmt.Sprintf(format, args...), Advice: advice})
}

func (c *checks) ok(name, format string, args ...any) {
	c.add(karasuv1.CheckState_CHECK_STATE_OK, name, "", format, args...)
}

func (c *checks) warn(name, advice, format string, args ...any) {
	c.add(karasuv1.CheckState_CHECK_STATE_WARNING, name, advice, format, args...)
}

func (c *checks) fail(name, advice, format string, args ...any) {
	c.add(karasuv1.CheckState_CHECK_STATE_FAILED, name, advice, format, args...)
}

func (c *checks) skip(name, format string, args ...any) {
	c.add(karasuv1.CheckState_CHECK_STATE_SKIPPED, name, "", format, args...)
}

// Daemon holds the parts of a running daemon that [Diagnose] inspects.
type Daemon struct {
	Config config.Config
	// ConfigChanged reports that config.toml differs from Config.
	ConfigChanged bool
	// Held reports that sharing is on hold after a restore or a lost history.
	Held bool
	// HeldByUpgrade are the jobs that await approval since an upgrade.
	HeldByUpgrade []string
	Doubts        []*karasuv1.Doubt
	Watched       []*karasuv1.WatchedFolder
	Credentials   []Credential
	Network       *p2p.Network
	Exchange      *exchange.Exchange
	// Appointments lead to the circle's membership list.
	Appointments []membership.Appointment
	// Members are the circle's organisations.
	Members []membership.Listed
	// ExpiringBefore is [commons.DB.ExpiringBefore].
	ExpiringBefore func(time.Time) []commons.Held
	Now            time.Time
	// Stored are the topics of which the node has records.
	Stored []commons.TopicCount
	// UnfinishedDeparture is as in [karasuv1.StatusResponse].
	UnfinishedDeparture string
	RetractedTopics     []string
	// RetractedAgain are the jobs and topics whose forgotten retractions peers have returned.
	RetractedAgain private.Retracted
	// OverQuota counts the records that the quota keeps from being published.
	OverQuota int
	// PendingRetractions are those that no peer has confirmed.
	PendingRetractions []commons.Entry
	// FormerNeighbours names the organisations whose records are ignored because no owner had chosen the exchange.
	FormerNeighbours []string
	// AcceleratorsUndecided reports that the operator is yet to answer [report.AcceleratorsQuestion].
	AcceleratorsUndecided bool
	// HidesGPUTypes is true if jobs are published on machine types whose GPU model only their records could reveal.
	HidesGPUTypes bool
}

// Diagnose checks a running daemon.
func Diagnose(ctx context.Context, d Daemon) []*karasuv1.Check {
	var c checks
	if d.ConfigChanged {
		c.warn("settings", "restart the daemon", "config.toml has changed since the daemon started")
	}
	if d.Held {
		c.warn("sharing", "review and resume it with: karasu share resume", "paused after a restore or a lost history; no records are sent")
	}
	if len(d.HeldByUpgrade) > 0 {
		c.warn("upgrade", "review them with: karasu share approve", "changed what these jobs would publish, so they are withheld: %s", some(d.HeldByUpgrade))
	}
	if d.AcceleratorsUndecided {
		c.warn("accelerators", report.AcceleratorsAnswer, "%s", report.AcceleratorsQuestion)
	}
	if d.HidesGPUTypes {
		c.gpuModels(d.Config.Share)
	}
	c.modelSpreads(d.Config.Share)
	c.retractedAgain(d.RetractedAgain)
	c.pendingRetractions(d.PendingRetractions, d.Config)
	c.formerNeighbours(d.FormerNeighbours)
	c.departure(d)
	c.keep(d.Config.Network, d.Stored, d.Network.Served())
	c.doubts(d.Doubts, !d.Config.Unnamed() && !d.Config.Share.PublishesNothing())
	c.watches(d.Watched)
	c.credentials(d.Credentials)
	c.membership(d.Appointments, d.Now)
	c.admins(d.Members)
	if d.Config.Network.Role == p2p.Hub {
		c.expiry(d.ExpiringBefore(d.Now.Add(expiryNotice)), d.Now)
	}
	if warning := d.Exchange.CloneWarning(); warning != "" {
		c.fail("clone", "once the copy has stopped, restart this daemon to clear the report", "%s", warning)
	}
	diagnosis := d.Network.Diagnose(ctx)
	dropUnpublished(diagnosis.TopicPeers, d.Stored, d.Exchange.Known())
	countPeerBeyondLimit(diagnosis.TopicPeers, d)
	c.network(diagnosis, d.Config)
	c.scores(diagnosis.Peers)
	c.greylist(d.Exchange)
	c.fill(d.Exchange.Fill())
	c.unconfirmed(len(d.Exchange.Unconfirmed()))
	if d.OverQuota > 0 {
		c.warn("quota", "", "reached; the most informative workloads are published and %s withheld (see karasu share preview)",
			english.Plural(d.OverQuota, "record is", "records are"))
	}
	return c
}

func (c *checks) clocks(d p2p.Diagnosis) {
	const name = "clock"
	if len(d.Clocks) == 0 {
		c.skip(name, "no peer to compare with")
		return
	}
	ahead := make([]time.Duration, len(d.Clocks))
	for i, k := range d.Clocks {
		ahead[i] = k.Ahead
	}
	slices.Sort(ahead)
	middle := ahead[len(ahead)/2]
	const advice = "synchronise the clock of this machine (NTP); records of a node that is ahead are rejected"
	text := fmt.Sprintf("%s offset from %s", middle.Abs().Round(time.Millisecond), english.Plural(len(ahead), "peer", "peers"))
	switch {
	case middle.Abs() >= skewBad:
		c.fail(name, advice, "%s", text)
	case middle.Abs() >= skewWorth:
		c.warn(name, advice, "%s", text)
	default:
		c.ok(name, "%s", text)
	}
}

func (c *checks) greylist(e *exchange.Exchange) {
	n := 0
	for _, o := range e.Offenders() {
		if o.Greylisted > 0 {
			n++
		}
	}
	if n == 0 {
		c.ok("greylist", "is empty")
		return
	}
	c.warn("greylist", "karasu peers shows why; karasu peers reset clears the list", "ignoring %s", english.Plural(n, "peer", "peers"))
}

func because(reason string) string {
	if reason == "" {
		return ""
	}
	return ": " + reason
}

// some names a few and counts the others.
func some(names []string) string {
	const few = 3
	if len(names) <= few {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:few], ", "), len(names)-few)
}
