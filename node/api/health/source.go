package health

import (
	"context"
	"time"

	"github.com/karasu-project/karasu/node/api/metrics"
)

// anyUser labels the earliest expiry of all users' tokens, so that a scrape names no user. No token has this name.
const anyUser = "user:*"

// Source is what a scrape reads.
func (m *Monitor) Source() metrics.Source {
	return metrics.Source{
		Version: m.Version, Tuning: m.Tuning.Statuses, JobNames: m.Config.Metrics.JobNames,
		Exchange: func() metrics.Exchange {
			s := m.Exchange.Stats()
			out := metrics.Exchange{
				RecordsIn: s.RecordsIn, RecordsOut: s.RecordsOut, Rejected: make(map[string]uint64, len(s.Rejected)),
				SyncBytesIn: s.SyncBytesIn, SyncBytesOut: s.SyncBytesOut, SyncRounds: s.SyncRounds, Syncs: s.Syncs, SyncsFailed: s.SyncsFailed,
				LastSync: s.LastSync, Topics: s.Topics,
			}
			for _, o := range m.Exchange.Offenders() {
				if o.Greylisted > 0 {
					out.Greylisted++
				}
			}
			for reason, n := range s.Rejected {
				out.Rejected[string(reason)] = n
			}
			return out
		},
		Service: func() metrics.Service {
			out := metrics.Service{SharingHeld: m.Hold.Active(), Watched: m.Importer.WatchStatus(), Expiries: map[[2]string]time.Time{}}
			for _, c := range m.Credentials() {
				id := [2]string{c.Kind, c.Name}
				if c.OfUser && !m.Config.Metrics.JobNames {
					id[1] = anyUser
				}
				if first, known := out.Expiries[id]; !known || c.Expires.Before(first) {
					out.Expiries[id] = c.Expires
				}
			}
			if d := m.Signer.Delegation(); d != nil {
				out.Expiries[[2]string{"delegation", "host"}] = d.NotAfter
			}
			return out
		},
		Network: func() metrics.Network {
			gossip := m.Network.GossipStats()
			out := metrics.Network{Mesh: gossip.Mesh, Dropped: gossip.Dropped, Refused: m.Network.Refused()}
			for _, p := range m.Network.Peers() {
				if p.Connected {
					out.Connected++
				}
				if p.LastError != "" {
					out.UnreachableBootstrap++
				}
			}
			return out
		},
		Training: func() metrics.Training {
			c := m.Elastic.Counts()
			return metrics.Training{
				Running: c.Running, Finished: c.Finished, Decisions: c.Decisions,
				Reports: map[string]uint64{"taken": c.Taken, "repeated": c.Repeated, "late": c.Late, "refused": c.Refused},
			}
		},
		Stores: func(ctx context.Context) (out metrics.Stores, err error) {
			out.Records, out.Bytes = m.Commons.Len(), make(map[string]int64, 2)
			if out.Runs, err = m.DB.CountRuns(ctx); err != nil {
				return out, err
			}
			if out.Unapproved, err = m.Sharing.CountUnapproved(ctx); err != nil {
				return out, err
			}
			if out.Bytes["private"], err = m.DB.DiskBytes(); err != nil {
				return out, err
			}
			out.Bytes["commons"], err = m.Commons.DiskBytes()
			return out, err
		},
	}
}
