package boundary

import (
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/karasu-project/karasu/node/base/statefile"
)

// departuresFile is separate from the memoryFile because a command writes it while the daemon runs.
const departuresFile = "left.json"

// departures lists the networks that a home has left.
type departures struct {
	Networks []Network `json:"networks"`
	// Unfinished is true until a starting daemon has deleted what it had from them.
	Unfinished bool `json:"unfinished"`
}

func readDepartures(dir string) (departures, error) {
	var d departures
	err := statefile.ReadJSON(filepath.Join(dir, departuresFile), &d)
	return d, err
}

// Depart notes that the home with this data folder leaves some networks. The note takes effect at the
// daemon's next start, and only for networks that are no longer in the configuration.
func Depart(dir string, networks []Network) error {
	return statefile.EditJSON(filepath.Join(dir, departuresFile), func(d *departures) {
		for _, network := range networks {
			d.Networks = append(slices.DeleteFunc(d.Networks, network.Overlaps), network)
		}
		d.Unfinished = true
	})
}

// FinishDeparture calls forget if the home has left a network since the last start. configured is as in
// [Memory.NoteStart]. forget must delete all received records but those of the members, since the home does not
// know where they came from. After a failure or a crash, the home forwards nothing, and the next call repeats the work.
func FinishDeparture(dir, self string, configured Network, forget func(members Network) error) error {
	d, err := readDepartures(dir)
	if err != nil || !d.Unfinished {
		return err
	}
	// A command that was killed before it had changed the configuration has left nothing.
	if last := len(d.Networks) - 1; last >= 0 && !d.Networks[last].Overlaps(configured) {
		if err := forgetNetworks(dir, self, configured, forget); err != nil {
			return err
		}
	}
	// A departure that a command has noted meanwhile is left to the next start.
	return statefile.EditJSON(filepath.Join(dir, departuresFile), func(now *departures) {
		now.Unfinished = !slices.EqualFunc(now.Networks, d.Networks, slices.Equal)
	})
}

// forgetNetworks reduces a home to its members and to what it has still joined.
func forgetNetworks(dir, self string, configured Network, forget func(members Network) error) error {
	m, err := Open(dir)
	if err != nil {
		return err
	}
	next := m.state.clone()
	next.Unjoined = ""
	left := slices.Concat(slices.DeleteFunc(slices.Clone(m.left), configured.Overlaps)...)
	leftCircle := slices.ContainsFunc(m.left[len(m.left)-1], IsCircle) // joining it had shut out the earlier members
	maps.DeleteFunc(next.Members, func(id, through string) bool { return leftCircle || left.Overlaps(Network{id, through}) })
	next.retireSources(configured)
	kept := configured
	if len(next.Members) > 0 {
		kept = append(Network{self}, configured...)
	}
	next.keepJoins(kept)
	if len(next.Joins) == 0 {
		next.Joins = []Network{{self}}
	}
	if err := forget(slices.Collect(maps.Keys(next.Members))); err != nil {
		return err
	}
	return m.save(next)
}

// retireSources keeps only a note of the sources that are no longer configured, since they may still have the home's records.
func (r *remembered) retireSources(configured Network) {
	retired := make(map[string]source)
	for key, from := range r.Sources {
		if !slices.Contains(configured, key) {
			delete(r.Sources, key)
			retired[formerPrefix+strings.TrimPrefix(key, formerPrefix)] = source{Identifiers: from.reach()}
		}
	}
	maps.Copy(r.Sources, retired)
}
