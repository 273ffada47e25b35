package boundary

import "slices"

// neighboursKey is that of the source in which releases up to 0.15.0 listed the homes that they had accepted only
// because neither side had joined anything.
const neighboursKey = "local"

// MigrateNeighbours calls part if the home in a data folder has had such neighbours, and then ends their list.
// configured is as in [Memory.NoteStart]. The neighbours include neither those nor the members, which have joined the
// home since. It may be repeated.
func MigrateNeighbours(dir string, configured Network, part func(neighbours, members Network) error) error {
	m, err := Open(dir)
	if err != nil {
		return err
	}
	local, hadNeighbours := m.state.Sources[neighboursKey]
	if !hadNeighbours {
		return nil
	}
	members := m.Members()
	if err := part(without(local.Identifiers, slices.Concat(Network{neighboursKey}, members, configured)), members); err != nil {
		return err
	}
	next := m.state.clone()
	delete(next.Sources, neighboursKey)
	// The neighbours also forwarded the records of strangers, which a home that has joined a network must go on keeping from it.
	if len(configured) > 0 && !slices.ContainsFunc(configured, IsCircle) {
		next.Sources[formerPrefix+neighboursKey] = source{Identifiers: without(local.Identifiers, Network{neighboursKey}), Distinct: true}
	}
	return m.save(next)
}
