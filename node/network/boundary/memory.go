package boundary

import (
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/karasu-project/karasu/node/base/statefile"
)

const (
	memoryFile = "networks.json"
	// formerPrefix begins the key of a source that the home no longer reaches. It is distinct for as long as the home has records from it.
	formerPrefix = "former:"
)

// source is a community or a configured peer, from which a home has received records.
type source struct {
	// Identifiers are as they were last seen. Keeping earlier ones would unite two communities when a
	// hub moves from one to the other.
	Identifiers Network `json:"identifiers"`
	// Distinct is false for a plain peer. A node that names several of those at once is meant to link them.
	Distinct bool `json:"distinct"`
	// Beyond has what the peer has joined, and this home does not inherit. The peer forwards records there.
	Beyond Network `json:"beyond,omitempty"`
}

func (s source) reach() Network { return slices.Concat(s.Identifiers, s.Beyond) }

// remembered is the content of the memoryFile.
type remembered struct {
	Sources map[string]source `json:"sources,omitempty"`
	// Unjoined is the result of [Memory.Unjoined].
	Unjoined string `json:"unjoined,omitempty"`
	// Joins has the identifiers that each start found new in the configuration. The node's own id stands for
	// the time in which it had joined nothing.
	Joins []Network `json:"joins,omitempty"`
	// Members has the peers that have joined this node. The value is "", or else an identifier of a network
	// that both had joined. Such a member stays behind when the node leaves that network.
	Members map[string]string `json:"members,omitempty"`
}

// clone returns a copy whose maps and list of joins can be edited.
func (r *remembered) clone() remembered {
	next := remembered{Sources: make(map[string]source), Unjoined: r.Unjoined, Joins: slices.Clone(r.Joins), Members: make(map[string]string)}
	maps.Copy(next.Sources, r.Sources)
	maps.Copy(next.Members, r.Members)
	return next
}

// Memory holds what a home has learned about its networks. It is safe for concurrent use.
type Memory struct {
	dir  string
	left []Network
	// isDeparting is true if the home still has the records of a network that it has left.
	isDeparting bool

	mu    sync.Mutex
	state remembered
}

// Open reads the memory in a home's data folder. If dir is empty, nothing is read or saved.
func Open(dir string) (*Memory, error) {
	m := &Memory{dir: dir}
	if dir == "" {
		return m, nil
	}
	departed, err := readDepartures(dir)
	if err != nil {
		return nil, err
	}
	m.left, m.isDeparting = departed.Networks, departed.Unfinished
	return m, statefile.ReadJSON(filepath.Join(dir, memoryFile), &m.state)
}

// Files lists the files that the package keeps in a home's data folder.
func Files(dir string) []string {
	return []string{filepath.Join(dir, memoryFile), filepath.Join(dir, departuresFile)}
}

// Position combines a node's settings with what its home remembers.
func (m *Memory) Position(s Settings) Position {
	m.mu.Lock()
	defer m.mu.Unlock()
	p := Position{Settings: s, hasMembers: len(m.state.Members) > 0 && !m.isDeparting}
	var sources []Network
	var unreached Network
	for key, from := range m.state.Sources {
		if strings.HasPrefix(key, formerPrefix) && !from.Distinct {
			unreached = append(unreached, from.Identifiers...)
		}
		if slices.Contains(s.Joined, key) {
			p.inherited = append(p.inherited, from.Identifiers...)
			p.Beyond = append(p.Beyond, from.Beyond...)
		} else if from.Distinct {
			p.removed = append(p.removed, from.Identifiers...)
		}
		if from.Distinct {
			sources = append(sources, from.reach())
		}
	}
	// A node that inherited its own id would accept everyone who names it, even from a network that it has left.
	p.inherited = slices.DeleteFunc(p.inherited, func(id string) bool { return id == s.Self || slices.Contains(s.Joined, id) })

	mine := slices.Concat(p.Joined, p.inherited)
	p.Beyond = without(p.Beyond, append(Network{s.Self}, mine...))
	for _, network := range m.left {
		if !network.Overlaps(mine) {
			p.left = append(p.left, network...)
		}
	}
	current, former := divideNetworks(merge(sources), mine)
	p.Former = without(slices.Concat(p.left, unreached, slices.Concat(former...)), slices.Concat(mine, p.Beyond, Network{s.Self}))
	if p.hasMembers || len(s.Joined) == 0 {
		mine = append(mine, s.Self)
	}
	joined, formerlyJoined := divideNetworks(m.state.joinedNetworks(), mine)
	linksNetworks := s.Hub || s.Closed
	isOneNetwork := max(len(current), len(joined)) <= 1 && len(former)+len(formerlyJoined) == 0
	p.Several = max(len(current), len(joined)) > 1 && !linksNetworks
	p.Forwards = (linksNetworks || isOneNetwork) && !m.isDeparting
	p.separates = len(joined)+len(formerlyJoined) > 1 && !linksNetworks
	return p
}

// divideNetworks returns the networks that overlap the node's identifiers, and those that do not.
func divideNetworks(networks []Network, mine Network) (current, former []Network) {
	for _, network := range networks {
		if network.Overlaps(mine) {
			current = append(current, network)
		} else {
			former = append(former, network)
		}
	}
	return current, former
}

// Separate divides some identifiers of the configuration into the networks that are known to be separate. Addresses
// alone do not show that. Plain peers that were joined at once are one network, and so are a circle's hubs.
func (m *Memory) Separate(configured Network) []Network {
	m.mu.Lock()
	defer m.mu.Unlock()
	isPlain := func(id string) bool { return !m.state.Sources[id].Distinct }
	var met []Network
	for _, id := range configured {
		if from, hasMet := m.state.Sources[id]; hasMet {
			met = append(met, append(Network{id}, from.reach()...))
		}
	}
	if len(met) == 0 || slices.ContainsFunc(configured, IsCircle) {
		return []Network{configured}
	}
	known := slices.Concat(met...)
	for _, join := range m.state.Joins {
		met = append(met, slices.DeleteFunc(within(join, known), func(id string) bool { return !isPlain(id) }))
	}
	var separate []Network
	for _, network := range merge(met) {
		if identifiers := within(configured, network); len(identifiers) > 0 {
			separate = append(separate, identifiers)
		}
	}
	separate[0] = append(separate[0], without(configured, known)...) // a peer that was never met has no records
	return separate
}

// NoteCommunity records the hubs of a community that the home has joined by name.
func (m *Memory) NoteCommunity(name string, hubs Network) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.set(name, source{Identifiers: append(Network{name}, hubs...), Distinct: true})
}

// NoteConfigured records the network of a peer whose address is in the configuration. The home inherits only
// what the peer had joined when they first met, because its owner has seen nothing later.
func (m *Memory) NoteConfigured(peer Peer) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	theirs := peer.forwardsTo()
	from := source{Distinct: peer.Hub}
	if before, hasMet := m.state.Sources[peer.ID]; hasMet {
		from.Beyond = without(theirs, before.Identifiers)
	}
	from.Identifiers = append(Network{peer.ID}, without(theirs, from.Beyond)...)
	return m.replaceSource(peer, from)
}

// replaceSource records what a peer now reaches. If it has left a network, this home still has records from there,
// which it must not return to the peer. That network therefore remains a source.
func (m *Memory) replaceSource(peer Peer, from source) error {
	lost := without(m.state.Sources[peer.ID].reach(), from.reach())
	if len(lost) > 0 && peer.Hello.GetHasLeft() {
		if err := m.set(formerPrefix+lost[0], source{Identifiers: lost, Distinct: true}); err != nil {
			return err
		}
	}
	return m.set(peer.ID, from)
}

// HasMet reports whether a peer has been noted as a source.
func (m *Memory) HasMet(id string) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	_, hasMet := m.state.Sources[id]
	return hasMet
}

// NoteListed records what else a hub has joined that DNS lists for one of the home's communities.
func (m *Memory) NoteListed(hub Peer) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.replaceSource(hub, source{Identifiers: Network{hub.ID}, Beyond: hub.forwardsTo()})
}

// set saves a source if it has changed. The caller holds m.mu.
func (m *Memory) set(key string, from source) error {
	before := m.state.Sources[key]
	if before.Distinct == from.Distinct && slices.Equal(before.Identifiers, from.Identifiers) && slices.Equal(before.Beyond, from.Beyond) {
		return nil
	}
	next := m.state.clone()
	next.Sources[key] = from
	return m.save(next)
}

// Unjoined returns the name or address of a network that the home knew without having joined it, or "".
func (m *Memory) Unjoined() string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.state.Unjoined
}

// SetUnjoined changes the result of [Memory.Unjoined].
func (m *Memory) SetUnjoined(target string) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.state.Unjoined == target {
		return nil
	}
	next := m.state.clone()
	next.Unjoined = target
	return m.save(next)
}

// save adopts a state once it is on disk. The caller holds m.mu.
func (m *Memory) save(next remembered) error {
	if m.dir != "" {
		if err := statefile.WriteJSON(filepath.Join(m.dir, memoryFile), next); err != nil {
			return err
		}
	}
	m.state = next
	return nil
}
