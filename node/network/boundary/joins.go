package boundary

import (
	"maps"
	"slices"
)

// maxMembers limits the members that a home remembers. It is twice a hub's limit on connections.
const maxMembers = 4096

// NoteStart records what the configuration has gained since the last start. configured has its identifiers, without
// the hubs behind names, and authors has the other organisations of which the home has records.
//
// The first start takes the home as it is, so that an upgrade cuts no link. Anything that is joined later is
// another network, until its identifiers show otherwise. That holds for this run even if it cannot be saved.
func (m *Memory) NoteStart(s Settings, configured, authors Network) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	next := m.state.clone()
	known := slices.Concat(next.Joins...)
	added := without(configured, known)
	switch {
	case len(known) == 0 && len(added) == 0:
		added = Network{s.Self}
	case len(added) == 0:
		return nil
	case len(known) > 0 && s.Hub && !s.Closed: // some of its members may not have connected since it began to note them
		for _, author := range authors {
			next.addMember(author, firstShared(configured, known))
		}
	}
	if hasNothingToLeak := len(authors)+len(next.Members) == 0; hasNothingToLeak {
		next.keepJoins(configured)
	}
	next.Joins = append(next.Joins, added)
	err := m.save(next)
	m.state = next
	return err
}

// NoteMember records an accepted peer if it has joined this node.
func (m *Memory) NoteMember(peer Peer, s Settings) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	theirs := peer.Hello.GetJoined()
	_, isKnown := m.state.Members[peer.ID]
	if isKnown || s.Closed || !slices.Contains(theirs, s.Self) || len(m.state.Members) >= maxMembers {
		return nil
	}
	next := m.state.clone()
	next.addMember(peer.ID, firstShared(without(s.Joined, Network{s.Self}), append(Network{peer.ID}, theirs...)))
	return m.save(next)
}

// Members returns the sorted ids of the homes that have joined this one.
func (m *Memory) Members() Network {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Sorted(maps.Keys(m.state.Members))
}

func (r *remembered) addMember(id, through string) {
	if _, isKnown := r.Members[id]; !isKnown && len(r.Members) < maxMembers {
		r.Members[id] = through
	}
}

// keepJoins forgets the joins of everything but some identifiers.
func (r *remembered) keepJoins(kept Network) {
	for i, join := range r.Joins {
		r.Joins[i] = within(join, kept)
	}
	r.Joins = slices.DeleteFunc(r.Joins, func(join Network) bool { return len(join) == 0 })
}

// joinedNetworks returns the separate networks that the home's joins have led to.
func (r *remembered) joinedNetworks() []Network {
	networks := slices.Clone(r.Joins)
	for i, join := range r.Joins {
		for _, id := range join {
			networks[i] = slices.Concat(networks[i], r.Sources[id].reach())
		}
	}
	return merge(networks)
}

func without(n, unwanted Network) Network {
	return slices.DeleteFunc(slices.Clone(n), func(id string) bool { return slices.Contains(unwanted, id) })
}

func within(n, wanted Network) Network { return without(n, without(n, wanted)) }

// firstShared returns "" if two networks do not overlap.
func firstShared(n, other Network) string {
	for _, id := range n {
		if slices.Contains(other, id) {
			return id
		}
	}
	return ""
}
