package doctor

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"time"

	"github.com/dustin/go-humanize/english"

	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/config/lease"
	"github.com/karasu-project/karasu/node/network/p2p"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
	"github.com/karasu-project/karasu/store/private"
)

const (
	// roomWanted is how much free space is plenty, in bytes.
	roomWanted = 1 << 30
	// mostChecked is the size of databases, in bytes, up to which the doctor reads them
	// as a whole: some seconds.
	mostChecked = 256 << 20
	// probeTime is how long a probe waits for configured peers: longer than a dial timeout.
	probeTime = 12 * time.Second
)

// HeldByDaemon is what is found of a database that a process has open.
const HeldByDaemon = "in use by a running daemon"

// CheckHome looks at a home's files. It changes nothing, and works whether or not a
// daemon runs.
func CheckHome(ctx context.Context, h config.Home) []*karasuv1.Check {
	var c checks
	c.configuration(h)
	c.identity(h)
	c.history(h)
	c.modes(h)
	c.restoredTokens(h)
	c.disk(h)
	c.upgradeBackups(h)
	if c.lease(ctx, h) {
		c.store(ctx, h)
	}
	return c
}

// lease reports whether the databases can be read here, which another host's daemon rules out.
func (c *checks) lease(ctx context.Context, h config.Home) (free bool) {
	err := lease.Check(ctx, h.DataDir)
	if err != nil {
		c.fail("lease", "", "%v", err)
	}
	return err == nil
}

func (c *checks) configuration(h config.Home) {
	switch _, err := config.Load(h); {
	case errors.Is(err, config.ErrNoHome):
		c.fail("configuration", "karasu init --org NAME creates a home; --home selects another one", "not found at %s", h.ConfigFile())
	case err != nil:
		c.fail("configuration", "correct the file; docs/reference/configuration.md lists its keys", "%v", err)
	default:
		c.ok("configuration", "%s", h.ConfigFile())
	}
}

func (c *checks) identity(h config.Home) {
	s, err := h.Signer()
	switch {
	case err != nil:
		c.fail("identity", "", "%v", err)
	case s.Delegation() == nil:
		c.ok("identity", "%s", s.Host())
	default:
		left := time.Until(s.Delegation().NotAfter)
		const advice = "issue a new one with karasu org delegate and the organisation key"
		text := fmt.Sprintf("%s, for organisation %s until %s", s.Host(), s.Delegation().Organisation, s.Delegation().NotAfter.Format(time.DateOnly))
		switch {
		case left <= 0:
			c.fail("identity", advice, "%s (expired)", text)
		case left < expiryWarning:
			c.warn("identity", advice, "%s", text)
		default:
			c.ok("identity", "%s", text)
		}
	}
}

func (c *checks) history(h config.Home) {
	if err := h.CheckHistory(); err != nil {
		c.fail("history", "", "%v", err)
	}
}

// modes looks for what other users of the machine may read or write.
func (c *checks) modes(h config.Home) {
	const name = "file modes"
	if runtime.GOOS == "windows" {
		c.skip(name, "not supported on this system")
		return
	}
	bad := 0
	look := func(path string, forbidden fs.FileMode, advice string) {
		info, err := os.Stat(path)
		if errors.Is(err, fs.ErrNotExist) {
			return
		}
		if err != nil {
			c.fail(name, "check that the daemon's user can read it", "%v", err)
			bad++
			return
		}
		if info.Mode().Perm()&forbidden != 0 {
			c.fail(name, fmt.Sprintf("%s %s", advice, path), "%s has mode %o, which gives other users access", path, info.Mode().Perm())
			bad++
		}
	}
	for _, secret := range []string{h.IdentityFile(), h.OrganisationFile(), h.NextIdentityFile(), h.TokenFile()} {
		look(secret, 0o077, "chmod 600")
	}
	for _, dir := range []string{h.PrivateDir(), h.CommonsDir()} {
		look(dir, 0o077, "chmod 700")
	}
	for _, dir := range []string{h.ConfigDir, h.DataDir, h.RuntimeDir} {
		look(dir, 0o022, "chmod go-w")
	}
	if bad == 0 {
		c.ok(name, "only the owner can access keys and databases")
	}
}

// restoredTokens warns until a restored home has tokens again: rejected jobs run untuned, without failing.
func (c *checks) restoredTokens(h config.Home) {
	disabled := h.ScopedTokensFile() + config.DisabledSuffix
	_, missing := os.Stat(h.ScopedTokensFile())
	if _, err := os.Stat(disabled); err == nil && errors.Is(missing, fs.ErrNotExist) {
		c.warn("token", "create new ones with karasu token create, or delete "+disabled+" if none is needed",
			"the restored tokens are disabled, so jobs and people who use them are rejected")
	}
}

// upgradeBackups names the automatic backups, since they keep what the user has deleted since.
func (c *checks) upgradeBackups(h config.Home) {
	names, _ := fs.Glob(os.DirFS(h.DataDir), "before-*.tar.gz") // the pattern is valid
	for _, name := range names {
		c.ok("backup", "%s is from before an upgrade, and keeps the jobs that you have deleted since; delete it when you no longer need it", filepath.Join(h.DataDir, name))
	}
}

func (c *checks) disk(h config.Home) {
	free, needed, err := private.Space(h.DataDir)
	const advice = "free some space, or move the data folder to a larger disk"
	switch {
	case errors.Is(err, fs.ErrNotExist):
		c.skip("disk", "folder %s does not exist yet", h.DataDir)
	case errors.Is(err, private.ErrDiskFull):
		c.fail("disk", "", "%v", err)
	case err != nil:
		c.skip("disk", "free space is unknown: %v", err)
	case free < needed:
		c.fail("disk", advice, "%d MB free in %s; the daemon rejects writes below %d MB", free>>20, h.DataDir, needed>>20)
	case free < roomWanted:
		c.warn("disk", advice, "%d MB free in %s", free>>20, h.DataDir)
	default:
		c.ok("disk", "%.1f GB free in %s", float64(free)/1e9, h.DataDir)
	}
}

func (c *checks) store(ctx context.Context, h config.Home) {
	for _, db := range []struct {
		name, dir string
		fsck      func(context.Context, string) (*private.Report, error)
	}{{"private store", h.PrivateDir(), private.Fsck}, {"commons", h.CommonsDir(), commons.Fsck}} {
		if bytes, err := sizeOf(db.dir); err == nil && bytes > mostChecked {
			c.skip(db.name, "has %d MB, too large for a quick check: stop the daemon and run karasu fsck", bytes>>20)
			continue
		}
		r, err := db.fsck(ctx, db.dir)
		switch {
		case errors.Is(err, private.ErrInUse):
			c.ok(db.name, HeldByDaemon)
		case errors.Is(err, private.ErrNoDatabase):
			c.skip(db.name, "not created yet")
		case err != nil:
			c.fail(db.name, "check that the daemon's user can read it", "%v", err)
		case !r.OK():
			c.fail(db.name, "karasu fsck lists them; restore the home from a backup", "%s", english.Plural(r.Bad, "problem", "problems"))
		case !r.CleanShutdown && r.Keys > 0:
			c.warn(db.name, "no acknowledged write is lost; the next start repairs it", "consistent, %d keys, but not shut down cleanly", r.Keys)
		default:
			c.ok(db.name, "consistent, %d keys", r.Keys)
		}
	}
}

// sizeOf adds up the files in a folder, in bytes.
func sizeOf(dir string) (int64, error) {
	var total int64
	err := filepath.WalkDir(dir, func(_ string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		info, err := d.Info()
		if errors.Is(err, fs.ErrNotExist) {
			return nil // the daemon has removed it since
		}
		if err == nil {
			total += info.Size()
		}
		return err
	})
	return total, err
}

// ProbeNetwork does what a daemon of the home would do first, and says what works:
// listen, and dial the peers of the configuration. Nothing is sent to them but who this
// is, and nothing is stored. No daemon may run in the home.
func ProbeNetwork(ctx context.Context, h config.Home) []*karasuv1.Check {
	var c checks
	cfg, err := config.Load(h)
	if err != nil {
		return nil // [CheckHome] says so
	}
	key, err := h.Identity()
	if err != nil {
		return nil
	}
	settings, err := h.P2P(cfg)
	if err != nil {
		c.fail("network", "correct config.toml", "%v", err)
		return c
	}
	n, err := p2p.New(ctx, key, settings, nil)
	if err != nil {
		c.fail("network", "correct [network] in config.toml", "%v", err)
		return c
	}
	defer n.Close() //nolint:errcheck // it was only tried
	if err := n.Start(ctx); err != nil {
		c.fail("listening", "choose another address under network.listen in config.toml", "%v", err)
		return c
	}
	n.WaitForNamed(ctx, probeTime)
	c.network(n.Diagnose(ctx), cfg)
	return c
}
