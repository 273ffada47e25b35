package p2p

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"reflect"
	"slices"
	"strings"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/node/base/statefile"
)

// HubFile is the path of a file that records which hubs each community's DNS name resolved to. With it, a
// node can report changes in DNS and can start while DNS is down. An empty path disables the file.
//
// Both the daemon and `karasu join` write the file, so it is read anew on every use.
type HubFile string

// rememberedHubs is the entry for one DNS name in a [HubFile].
type rememberedHubs struct {
	// Accepted is the baseline for detecting changes in DNS. It holds the hubs that the operator last saw,
	// or the hubs of the first DNS answer if the operator has seen none.
	Accepted []peer.ID `json:"accepted"`
	// Latest holds the hubs in the most recent DNS answer.
	Latest []peer.AddrInfo `json:"latest"`
}

// HubChange lists the hubs that a DNS name has gained or lost, compared with the hubs last accepted for
// it; see [HubFile.Accept].
type HubChange struct{ Added, Removed []peer.ID }

// String names the hubs that were added and removed. It is empty if nothing changed.
func (c HubChange) String() string {
	var parts []string
	for _, id := range c.Added {
		parts = append(parts, "added "+id.String())
	}
	for _, id := range c.Removed {
		parts = append(parts, "removed "+id.String())
	}
	return strings.Join(parts, ", ")
}

func (r rememberedHubs) change() HubChange {
	if len(r.Accepted) == 0 {
		return HubChange{}
	}
	without := func(ids, others []peer.ID) []peer.ID {
		return slices.DeleteFunc(slices.Clone(ids), func(id peer.ID) bool { return slices.Contains(others, id) })
	}
	latest := peer.AddrInfosToIDs(r.Latest)
	return HubChange{Added: without(latest, r.Accepted), Removed: without(r.Accepted, latest)}
}

// Compare reports how the given hubs differ from those last accepted for the DNS name. It does not modify
// the file.
func (f HubFile) Compare(name string, hubs []peer.AddrInfo) (HubChange, error) {
	all, err := f.read()
	return rememberedHubs{all[name].Accepted, hubs}.change(), err
}

// Complete adds the remembered hubs of a name to an answer that came with [ErrPartial].
func (f HubFile) Complete(name string, partial []peer.AddrInfo) ([]peer.AddrInfo, error) {
	all, err := f.read()
	return withEarlier(partial, all[name].Latest), err
}

// Latest returns the hubs that DNS last listed for a name.
func (f HubFile) Latest(name string) ([]peer.AddrInfo, error) {
	all, err := f.read()
	return all[name].Latest, err
}

// Accept records that the operator has seen these hubs for the name. Later DNS answers are compared with
// them.
func (f HubFile) Accept(name string, hubs []peer.AddrInfo) error {
	_, err := f.update(name, func(r *rememberedHubs) { *r = rememberedHubs{peer.AddrInfosToIDs(hubs), hubs} })
	return err
}

// Forget removes the file. The next DNS answer for each name is then accepted without reporting a change.
func (f HubFile) Forget() error {
	if err := os.Remove(string(f)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("forget remembered hubs: %w", err)
	}
	return nil
}

// observe stores the hubs from a DNS answer and returns how they differ from the accepted hubs. The first
// answer for a name is accepted automatically.
func (f HubFile) observe(name string, hubs []peer.AddrInfo) (HubChange, error) {
	r, err := f.update(name, func(r *rememberedHubs) {
		r.Latest = hubs
		if len(r.Accepted) == 0 {
			r.Accepted = peer.AddrInfosToIDs(hubs)
		}
	})
	return r.change(), err
}

// update is locked, because karasu join and the daemon both edit the file. Most DNS answers change nothing, and
// need neither the lock nor a writable folder.
func (f HubFile) update(name string, edit func(*rememberedHubs)) (rememberedHubs, error) {
	all, err := f.read()
	if err != nil {
		return rememberedHubs{}, err
	}
	r := all[name]
	edit(&r)
	if f == "" || reflect.DeepEqual(r, all[name]) {
		return r, nil
	}
	err = statefile.Locked(string(f), func() error {
		if all, err = f.read(); err != nil {
			return err
		}
		r = all[name]
		edit(&r)
		all[name] = r
		return statefile.WriteJSON(string(f), all)
	})
	return r, err
}

func (f HubFile) read() (map[string]rememberedHubs, error) {
	raw, err := os.ReadFile(string(f))
	if errors.Is(err, fs.ErrNotExist) {
		return map[string]rememberedHubs{}, nil
	}
	if err != nil {
		return nil, fmt.Errorf("remembered hubs: %w", err)
	}
	var all map[string]rememberedHubs
	if err := json.Unmarshal(raw, &all); err != nil || all == nil {
		return nil, fmt.Errorf("the remembered hubs in %s are damaged; karasu peers reset clears them", f)
	}
	return all, nil
}
