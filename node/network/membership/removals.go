package membership

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/store/commons"
)

// An admin that was offline or restored can sign a list without knowing of a removal. Three rules
// keep the removal in effect: nodes merge the removals of all admins' lists, they reject a list
// that would overwrite one, and an admin that notices a missing removal signs a corrected list.

// find returns an organisation's position in a list.
func find(list *commons.Membership, id peer.ID) (at int, known bool) {
	return slices.BinarySearchFunc(list.Members, id, func(m commons.Member, id peer.ID) int { return cmp.Compare(m.Organisation, id) })
}

// overlooks reports whether m is a removal that the list neither contains nor deliberately undoes.
// Lists without admission counts cannot show the difference, and apply as signed.
func overlooks(list *commons.Membership, m commons.Member) bool {
	if m.Removed.IsZero() || m.Admissions == 0 {
		return false
	}
	at, known := find(list, m.Organisation)
	if !known {
		return len(list.Members) > 0 && len(list.Members) < commons.MaxMembers && list.Members[0].Admissions > 0
	}
	entry := list.Members[at]
	return entry.Removed.IsZero() && entry.Admissions > 0 && entry.Admissions <= m.Admissions
}

// amend returns the list with the removals that it overlooks, and whether there were any. It also
// fills in missing admission counts from the other entries.
func amend(list *commons.Membership, others []commons.Member) (out *commons.Membership, amended bool) {
	out = &commons.Membership{Circle: list.Circle, Revision: list.Revision, Members: slices.Clone(list.Members)}
	slices.SortFunc(others, func(a, b commons.Member) int { // the latest and strictest first, on every node
		return cmp.Or(cmp.Compare(b.Admissions, a.Admissions), compareBool(b.Drop, a.Drop), b.Removed.Compare(a.Removed))
	})
	latest := make(map[peer.ID]commons.Member)
	for _, m := range others {
		if _, seen := latest[m.Organisation]; seen {
			continue
		}
		latest[m.Organisation] = m
		if !overlooks(out, m) {
			continue
		}
		amended = true
		if at, known := find(out, m.Organisation); known {
			out.Members[at] = m
		} else {
			out.Members = slices.Insert(out.Members, at, m)
		}
	}
	for i, m := range out.Members {
		other := latest[m.Organisation]
		if m.Removed.IsZero() && !other.Removed.IsZero() {
			other.Admissions++
		}
		out.Members[i].Admissions = max(1, m.Admissions, other.Admissions)
	}
	return out, amended
}

// mergeRemovals amends the list in force from the lists of all admins.
func (s *state) mergeRemovals(admins []peer.ID, lists map[*commons.Membership]*commons.Record, recalled map[peer.ID]commons.Member) {
	s.signed = make(map[commons.Writer]*commons.Membership)
	entries := slices.Collect(maps.Values(recalled))
	for l, r := range lists {
		if slices.Contains(admins, r.Author) {
			s.signed[r.By()], entries = l, append(entries, l.Members...)
		}
	}
	s.list, s.amended = amend(s.list, entries)
}

// listIn returns a record's list of this circle, or nil.
func (c *Circle) listIn(r *commons.Record) *commons.Membership {
	if r.Key != commons.MembersKey(c.Name) {
		return nil
	}
	list, _ := commons.DecodeMembership(r) // the exchange reports malformed records
	return list
}

// checkSuccessor rejects a list that overlooks a removal in the list that it would replace.
func (c *Circle) checkSuccessor(r *commons.Record) error {
	previous := c.state.Load().signed[r.By()]
	if previous == nil {
		return nil
	}
	if list := c.listIn(r); list != nil && slices.ContainsFunc(previous.Members, func(m commons.Member) bool { return overlooks(list, m) }) {
		return fmt.Errorf("%w %s: the list of %s overlooks a removal", ErrNotMember, c.Name, r.Author)
	}
	return nil
}

// Recall notes the removals in a superseded list of this host, which a restore may have lost.
// It ignores all other records.
func (c *Circle) Recall(r *commons.Record) {
	list := c.listIn(r)
	if list == nil || r.By() != c.Signer.Writer() {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, m := range list.Members {
		if !m.Removed.IsZero() && m.Admissions > c.recalled[m.Organisation].Admissions {
			c.recalled[m.Organisation] = m
		}
	}
}
