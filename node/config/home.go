package config

import (
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/libp2p/go-libp2p/core/crypto"

	"github.com/karasu-project/karasu/node/base/listener"
	"github.com/karasu-project/karasu/node/network/membership"
	"github.com/karasu-project/karasu/node/network/p2p"
	"github.com/karasu-project/karasu/node/share"
)

// Errors of a home.
var (
	// ErrNoHome means that init has not been run.
	ErrNoHome = errors.New("not initialised")
	// ErrHomeExists means that init has been run before.
	ErrHomeExists = errors.New("already initialised")
)

// Names of files that every home has.
const (
	configName   = "config.toml"
	identityName = "identity.key"
)

// Home is where an organisation's daemon keeps its things: one folder where
// KARASU_HOME or --home names it, the XDG base directories otherwise.
type Home struct {
	// ConfigDir holds config.toml, identity.key and the API token.
	ConfigDir string
	// DataDir holds the two databases and the list of good peers.
	DataDir string
	// RuntimeDir holds the API socket.
	RuntimeDir string
}

// LocateHome finds the home: dir if it is set, then $KARASU_HOME, then the XDG
// directories. It touches no file.
func LocateHome(dir string, getenv func(string) string) (Home, error) {
	if dir == "" {
		dir = getenv("KARASU_HOME")
	}
	if dir != "" {
		abs, err := filepath.Abs(dir)
		if err != nil {
			return Home{}, fmt.Errorf("home %q: %w", dir, err)
		}
		return Home{ConfigDir: abs, DataDir: abs, RuntimeDir: abs}, nil
	}
	user := getenv("HOME")
	xdg := func(variable, fallback string) (string, error) {
		if v := getenv(variable); filepath.IsAbs(v) {
			return filepath.Join(v, "karasu"), nil
		}
		if user == "" {
			return "", fmt.Errorf("none of KARASU_HOME, %s and HOME is set; set KARASU_HOME to a folder", variable)
		}
		return filepath.Join(user, fallback, "karasu"), nil
	}
	config, err := xdg("XDG_CONFIG_HOME", ".config")
	if err != nil {
		return Home{}, err
	}
	data, err := xdg("XDG_DATA_HOME", filepath.Join(".local", "share"))
	if err != nil {
		return Home{}, err
	}
	runtime := data
	if v := getenv("XDG_RUNTIME_DIR"); filepath.IsAbs(v) {
		runtime = filepath.Join(v, "karasu")
	}
	return Home{ConfigDir: config, DataDir: data, RuntimeDir: runtime}, nil
}

// ConfigFile is the configuration, TOML.
func (h Home) ConfigFile() string { return filepath.Join(h.ConfigDir, configName) }

// IdentityFile is the organisation's private key, mode 0600.
func (h Home) IdentityFile() string { return filepath.Join(h.ConfigDir, identityName) }

// TokenFile is the bearer token of the API over TCP, mode 0600.
func (h Home) TokenFile() string { return filepath.Join(h.ConfigDir, "api.token") }

// ScopedTokensFile has the hashes of the scoped API tokens.
func (h Home) ScopedTokensFile() string { return filepath.Join(h.ConfigDir, "api-tokens.json") }

// InvitationsFile lists the invitations that this node has issued.
func (h Home) InvitationsFile() string { return filepath.Join(h.ConfigDir, "invitations.json") }

// IgnoredFile lists the organisations and workloads whose records the node ignores.
func (h Home) IgnoredFile() string { return filepath.Join(h.ConfigDir, "ignored.json") }

// AppointmentsFile remembers the circle's admins.
func (h Home) AppointmentsFile() membership.AppointmentFile {
	return membership.AppointmentFile(filepath.Join(h.DataDir, "circle-admins.json"))
}

// PrivateDir is the database of raw runs.
func (h Home) PrivateDir() string { return filepath.Join(h.DataDir, "private") }

// CommonsDir is the database of shared records.
func (h Home) CommonsDir() string { return filepath.Join(h.DataDir, "commons") }

// PeersFile lists the peers that were reached last.
func (h Home) PeersFile() string { return filepath.Join(h.DataDir, "peers.json") }

// Hubs remembers the hubs of the communities that were joined by name.
func (h Home) Hubs() p2p.HubFile { return p2p.HubFile(filepath.Join(h.DataDir, "hubs.json")) }

// CircleHubsFile remembers the addresses of the circle's hubs.
func (h Home) CircleHubsFile() string { return filepath.Join(h.DataDir, "circle-hubs.json") }

// NoiseFile holds the privacy budget that published runtimes have spent.
func (h Home) NoiseFile() string { return filepath.Join(h.DataDir, "noise.json") }

// QuotaFile holds which of a site's users each retraction counts against.
func (h Home) QuotaFile() string { return filepath.Join(h.DataDir, "quota-users.json") }

// RecoveredFile lists the home's own studies that only its peers still had.
func (h Home) RecoveredFile() string { return filepath.Join(h.DataDir, "recovered.json") }

// RetractionsFile lists the retractions that the home has signed, and those that only its peers still had.
func (h Home) RetractionsFile() string { return filepath.Join(h.DataDir, "retractions.json") }

// LeavingFile holds the records that are retracted for a departure, until they are published again.
func (h Home) LeavingFile() string { return filepath.Join(h.DataDir, "leaving.json") }

// HubExclusionsFile holds the exclusions of the home's hubs, and which of them the user has overridden.
func (h Home) HubExclusionsFile() string { return filepath.Join(h.DataDir, "hub-exclusions.json") }

// HoldFile exists from a restore, or the start of a second history, until the operator resumes sharing. It is
// empty or has a warning for the user, and is not backed up.
func (h Home) HoldFile() string { return filepath.Join(h.DataDir, "RESTORED") }

// Socket is the unix socket of the local API.
func (h Home) Socket() string { return filepath.Join(h.RuntimeDir, "karasu.sock") }

// Init creates the home of a new organisation: folders of mode 0700, a new Ed25519
// identity and a commented configuration. An identity that is there is kept: it is
// who the organisation is to its peers. The error wraps [ErrHomeExists] where there
// is a configuration; then nothing changes.
func (h Home) Init(organisation string, o InitOptions) error {
	unnamed := o.Personal && organisation == ""
	if err := validateOrganisation(organisation); err != nil && !unnamed {
		return err
	}
	if o.Personal && (o.Hub || len(o.Listen)+len(o.Bootstrap) > 0) {
		return fmt.Errorf("%w: a personal home starts without addresses and is no hub; add peers with karasu join", p2p.ErrConfig)
	}
	if err := (p2p.Config{Listen: o.Listen, Bootstrap: o.Bootstrap}).Validate(); err != nil {
		return err
	}
	if o.Share != "" && !o.Share.Valid() {
		return fmt.Errorf("%w: mode %q must be one of off, summaries, models, both", share.ErrPolicy, o.Share)
	}
	if err := h.CheckOwner(); err != nil {
		return err
	}
	known := h.HasIdentity()
	if _, err := os.Stat(h.ConfigFile()); err == nil && known {
		return fmt.Errorf("%w: %s exists; edit it, or choose another home with KARASU_HOME", ErrHomeExists, h.ConfigFile())
	} else if err == nil {
		return fmt.Errorf("%w: %s exists, but its identity %s is missing; restore that from a backup, or move the configuration away to start as a new peer",
			ErrHomeExists, h.ConfigFile(), h.IdentityFile())
	}
	for _, d := range []string{h.ConfigDir, h.DataDir} {
		if err := os.MkdirAll(d, 0o700); err != nil {
			return fmt.Errorf("create home: %w", err)
		}
	}
	if !known {
		if err := newIdentity(h.IdentityFile()); err != nil {
			return err
		}
		// A key that is kept may have published before, and must not reveal more without being asked.
		if err := h.decide(func(d *decisions) { d.ModelSpreads, d.GPUModels = new(true), new(true) }); err != nil {
			return fmt.Errorf("create home: %w", err)
		}
	} else if _, err := h.Identity(); err != nil {
		return err
	}
	if err := writeWhole(h.ConfigFile(), []byte(configFile(organisation, o))); err != nil {
		return fmt.Errorf("write configuration: %w", err)
	}
	return nil
}

// HasIdentity says whether the home has a private key.
func (h Home) HasIdentity() bool {
	_, err := os.Stat(h.IdentityFile())
	return err == nil
}

// CheckSocket says whether the system allows a socket at [Home.Socket].
func (h Home) CheckSocket() error { return listener.CheckSocketPath(h.Socket()) }

func newIdentity(path string) error {
	key, _, err := crypto.GenerateEd25519Key(rand.Reader)
	if err != nil {
		return fmt.Errorf("create identity: %w", err)
	}
	raw, err := crypto.MarshalPrivateKey(key)
	if err != nil {
		return fmt.Errorf("create identity: %w", err)
	}
	if err := writeWhole(path, raw); err != nil {
		return fmt.Errorf("write identity: %w", err)
	}
	return nil
}

// Identity reads the private key. It refuses a file that others may read.
func (h Home) Identity() (crypto.PrivKey, error) {
	if _, err := os.Stat(h.IdentityFile()); errors.Is(err, os.ErrNotExist) {
		return nil, fmt.Errorf("%w: no %s; create a home with: karasu init --org NAME", ErrNoHome, h.IdentityFile())
	}
	return readIdentity(h.IdentityFile())
}

// readSecret reads a file that only its owner may access.
func readSecret(path string) ([]byte, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if info.Mode().Perm()&0o077 != 0 {
		return nil, fmt.Errorf("%s is readable by other users (mode %o); run: chmod 600 %s", path, info.Mode().Perm(), path)
	}
	return os.ReadFile(path)
}

func readIdentity(path string) (crypto.PrivKey, error) {
	raw, err := readSecret(path)
	if err != nil {
		return nil, fmt.Errorf("identity: %w", err)
	}
	if len(raw) == 0 {
		return nil, fmt.Errorf("identity: %s is empty; restore it from a backup, or remove it and config.toml and run init for a new identity", path)
	}
	key, err := crypto.UnmarshalPrivateKey(raw)
	if err != nil {
		return nil, fmt.Errorf("identity: %s is damaged (%w); restore it from a backup", path, err)
	}
	return key, nil
}

// writeNew writes a file of mode 0600 that must not exist, and syncs it.
func writeNew(path string, data []byte) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = f.Write(data)
	return errors.Join(err, f.Sync(), f.Close())
}

// writeWhole is [writeNew] for a file of which neither a concurrent reader nor a crash may see a part.
func writeWhole(path string, data []byte) error {
	draft := filepath.Join(filepath.Dir(path), ".karasu-"+rand.Text())
	defer func() { _ = os.Remove(draft) }()
	if err := writeNew(draft, data); err != nil {
		return err
	}
	if os.Link(draft, path) == nil {
		return nil
	}
	// Either the file exists, which this reports, or the file system has no hard links.
	return writeNew(path, data)
}

// Token reads the bearer token of the API over TCP, and makes one if there is none.
func (h Home) Token() (string, error) {
	raw, err := os.ReadFile(h.TokenFile())
	if err == nil {
		token := strings.TrimSpace(string(raw))
		if len(token) < 32 {
			return "", fmt.Errorf("API token: %s has fewer than 32 characters; remove it to get a new one", h.TokenFile())
		}
		return token, nil
	}
	if !errors.Is(err, os.ErrNotExist) {
		return "", fmt.Errorf("API token: %w", err)
	}
	var random [32]byte
	if _, err := rand.Read(random[:]); err != nil {
		return "", fmt.Errorf("API token: %w", err)
	}
	token := hex.EncodeToString(random[:])
	return token, writeNew(h.TokenFile(), []byte(token+"\n"))
}
