package boundary

// neighboursKey is that of the source in which releases up to 0.15.0 listed the homes that they had accepted only
// because neither side had joined anything.
const neighboursKey = "local"

// MigrateNeighbours calls forget if the home in a data folder has had such neighbours, and then deletes their list.
// The neighbours do not include the members, which have joined the home since. It may be repeated.
func MigrateNeighbours(dir string, forget func(neighbours, members Network) error) error {
	m, err := Open(dir)
	if err != nil {
		return err
	}
	local, hadNeighbours := m.state.Sources[neighboursKey]
	if !hadNeighbours {
		return nil
	}
	members := m.Members()
	if err := forget(without(local.Identifiers, append(Network{neighboursKey}, members...)), members); err != nil {
		return err
	}
	next := m.state.clone()
	delete(next.Sources, neighboursKey)
	return m.save(next)
}
