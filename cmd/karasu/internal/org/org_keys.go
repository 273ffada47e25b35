package org

import (
	"bytes"
	"cmp"
	"encoding/hex"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/karasu-project/karasu/cmd/karasu/internal/cmdutil"
	"github.com/karasu-project/karasu/node/base/statefile"
	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/network/membership"
	"github.com/karasu-project/karasu/store/commons"
)

// maxPassphrase bounds a file with a passphrase in bytes.
const maxPassphrase = 4096

// orgKeyFlags say where an organisation's key is.
type orgKeyFlags struct {
	Key            string `help:"File of the organisation's key. Default: organisation.key of the home." placeholder:"FILE" type:"path"`
	PassphraseFile string `help:"File whose first line is the passphrase of an encrypted key; - is standard input." placeholder:"FILE"`
}

// open reads the key, and returns it with its passphrase.
func (f orgKeyFlags) open(a *cmdutil.App) (key *membership.Key, passphrase string, err error) {
	h, err := a.LocateHome()
	if err != nil {
		return nil, "", err
	}
	if f.PassphraseFile != "" {
		if passphrase, err = readPassphrase(a, f.PassphraseFile); err != nil {
			return nil, "", err
		}
	}
	key, err = h.OrganisationKey(f.Key, passphrase)
	return key, passphrase, err
}

// readPassphrase reads the first line of a file.
func readPassphrase(a *cmdutil.App, path string) (string, error) {
	in := a.Stdin
	if path != "-" {
		f, err := os.Open(path)
		if err != nil {
			return "", fmt.Errorf("passphrase: %w", err)
		}
		defer f.Close() //nolint:errcheck // read only
		in = f
	}
	raw, err := io.ReadAll(io.LimitReader(in, maxPassphrase+1))
	if err != nil {
		return "", fmt.Errorf("passphrase: %w", err)
	}
	line, _, _ := strings.Cut(string(raw), "\n")
	line = strings.TrimSuffix(line, "\r")
	if len(raw) > maxPassphrase || line == "" {
		return "", cmdutil.Usagef("the passphrase must be the first line of %s, not empty, of at most %d bytes", path, maxPassphrase)
	}
	return line, nil
}

// displayName is how records of the organisation are labelled: as the home's are, if
// there is one.
func displayName(a *cmdutil.App) string {
	h, err := a.LocateHome()
	if err != nil {
		return ""
	}
	c, err := config.Load(h)
	if err != nil {
		return ""
	}
	return c.Organisation
}

type orgDelegateCmd struct {
	Request string `arg:"" help:"File from karasu org request on the host." placeholder:"REQUEST" type:"path"`

	Out    string          `short:"o" required:"" help:"File to write. It must not exist." placeholder:"FILE" type:"path"`
	Valid  config.Duration `help:"Expire after this time, at most 366d." default:"90d" placeholder:"TIME"`
	Writer *string         `help:"Override the writer name in the request." placeholder:"NAME"`
	Admin  bool            `help:"Also allow the host to sign membership lists."`
	orgKeyFlags
}

// Help implements kong's interface for examples.
func (orgDelegateCmd) Help() string {
	return `The host's records expire with its delegation, so renew it in time. They are signed again
when the next delegation is imported.

Examples:

  karasu org delegate request.json -o delegation.json
  karasu org delegate request.json --valid 30d --key acme.key --passphrase-file - -o delegation.json`
}

// Run signs a delegation.
func (c orgDelegateCmd) Run(a *cmdutil.App) error {
	valid := time.Duration(c.Valid)
	if valid < 24*time.Hour || valid > commons.MaxDelegated {
		return cmdutil.Usagef("--valid must be between 1d and 366d")
	}
	request, err := membership.ReadRequest(c.Request)
	if err != nil {
		return err
	}
	if c.Writer != nil {
		request.Writer = *c.Writer
	}
	if !commons.ValidWriter(request.Writer) {
		return cmdutil.Usagef("--writer must be at most %d of a-z, 0-9 and '-': %q", commons.MaxWriter, request.Writer)
	}
	key, _, err := c.open(a)
	if err != nil {
		return err
	}
	id, err := key.ID()
	if err != nil {
		return err
	}
	consent := request.Consent
	switch {
	case id == consent.Host:
		return cmdutil.Usagef("this host uses the organisation key, so it needs no delegation; to give it a separate key: karasu org request --new-key")
	case id != consent.Organisation:
		return cmdutil.Usagef("the request is for organisation %s, but this key belongs to %s; on the host: karasu org request %s", consent.Organisation, id, id)
	case a.Now().Add(valid).After(consent.NotAfter):
		return cmdutil.Usagef("the request expires on %s; use a shorter --valid, or create a new request: karasu org request", consent.NotAfter.Format(time.DateOnly))
	}
	terms := membership.Terms{Consent: consent, Writer: request.Writer, Valid: valid, Admin: c.Admin}
	g, err := key.Delegate(terms, displayName(a), a.Now())
	if err != nil {
		return err
	}
	raw, err := g.Encode()
	if err != nil {
		return err
	}
	return writeOut(a, c.Out, raw, fmt.Sprintf("Host %s may sign for organisation %s until %s. On the host: karasu org import %s",
		consent.Host, id, g.Delegation.NotAfter.Format(time.DateOnly), c.Out))
}

// allTime is before all records.
var allTime = time.Unix(0, 0)

type orgRotateCmd struct {
	Out   string         `short:"o" required:"" help:"File to write. It must not exist." placeholder:"FILE" type:"path"`
	Since cmdutil.Moment `help:"Reject records created under old delegations since this date, time or duration ago. Default: today." placeholder:"TIME"`
	All   bool           `help:"Reject all their records. Use this for a stolen key, since records can be backdated."`
	orgKeyFlags
}

// Help implements kong's interface for examples.
func (orgRotateCmd) Help() string {
	return `Starts a new epoch. Next, delegate to each remaining host and import the delegations; then
announce the rotation. Nodes then reject and delete records signed under earlier epochs.

Examples:

  karasu org rotate -o rotation.json
  karasu org rotate --all -o rotation.json        # a host's key was stolen
  karasu org announce rotation.json`
}

// Run begins an epoch.
func (c orgRotateCmd) Run(a *cmdutil.App) error {
	if c.All && c.Since != (cmdutil.Moment{}) {
		return cmdutil.Usagef("--all and --since are mutually exclusive")
	}
	if _, err := os.Lstat(c.Out); err == nil {
		return fmt.Errorf("%s exists; choose another name", c.Out)
	}
	h, err := a.LocateHome()
	if err != nil {
		return err
	}
	// Two rotations at once would begin the same epoch.
	path := cmp.Or(c.Key, h.OrganisationFile())
	return statefile.Locked(path, func() error { return c.rotate(a, path) })
}

// rotate advances the epoch of the key at a path, and writes the rotation.
func (c orgRotateCmd) rotate(a *cmdutil.App, path string) error {
	key, passphrase, err := c.open(a)
	if err != nil {
		return err
	}
	since := a.Now()
	switch {
	case c.All:
		since = allTime
	case c.Since != (cmdutil.Moment{}):
		since = time.UnixMilli(c.Since.UnixMillis(a.Now()))
	}
	r, err := key.Rotate(since, displayName(a), a.Now())
	if err != nil {
		return err
	}
	raw, err := membership.EncodeRotation(r)
	if err != nil {
		return err
	}
	// The key first: a rotation whose epoch is lost would end delegations that follow.
	file, err := key.Encode(passphrase)
	if err == nil {
		err = membership.WriteFile(path, file)
	}
	if err != nil {
		return fmt.Errorf("cannot save the new epoch in %s; nothing was rotated: %w", path, err)
	}
	return writeOut(a, c.Out, raw, fmt.Sprintf(
		"Epoch %d. Issue a new delegation to every remaining host and import it there; then: karasu org announce %s", key.Epoch, c.Out))
}

type orgRevokeCmd struct {
	Host  string          `arg:"" help:"The host's peer id, or its request or delegation file." placeholder:"HOST-ID|FILE"`
	Out   string          `short:"o" required:"" help:"File to write. It must not exist." placeholder:"FILE" type:"path"`
	Since *cmdutil.Moment `help:"Reject only records created since this date, time or duration ago. Default: all." placeholder:"TIME"`
	orgKeyFlags
}

// Help implements kong's interface for examples.
func (orgRevokeCmd) Help() string {
	return `Once the revocation is announced, nodes delete and reject the host's records, and circle
members disconnect it. Later delegations are valid again.

--since keeps the older records of a retired host. Do not use it for a stolen key, since
records can be backdated.

Examples:

  karasu org revoke 12D3KooW... -o revocation.json
  karasu org revoke delegation.json --since 0h -o revocation.json
  karasu org announce revocation.json`
}

// Run signs a revocation.
func (c orgRevokeCmd) Run(a *cmdutil.App) error {
	host, err := c.host()
	if err != nil {
		return err
	}
	since := allTime
	if c.Since != nil {
		since = a.Now()
		if ms := c.Since.UnixMillis(a.Now()); ms != 0 {
			since = time.UnixMilli(ms)
		}
		if since.After(a.Now()) {
			return cmdutil.Usagef("--since must not be in the future")
		}
	}
	key, _, err := c.open(a)
	if err != nil {
		return err
	}
	r, err := key.Revoke(host, since, displayName(a), a.Now())
	if err != nil {
		return err
	}
	raw, err := membership.EncodeRevocation(host, r)
	if err != nil {
		return err
	}
	return writeOut(a, c.Out, raw, fmt.Sprintf(
		"Host %s is revoked for organisation %s once you run: karasu org announce %s", host, r.Author, c.Out))
}

// host reads the file or the peer id.
func (c orgRevokeCmd) host() (peer.ID, error) {
	if _, err := os.Stat(c.Host); err == nil {
		return membership.ReadHost(c.Host)
	}
	id, err := peer.Decode(c.Host)
	if err != nil {
		return "", cmdutil.Usagef("%q is neither a file nor a peer id; karasu members list --json and karasu org show print ids of hosts", c.Host)
	}
	return id, nil
}

type orgExportCmd struct {
	Out    string `short:"o" help:"File to write. It must not exist." placeholder:"FILE" type:"path"`
	Public bool   `help:"Export only the organisation's id and public key."`
	Plain  bool   `help:"Export unencrypted. Anyone with the file can sign for the organisation."`
	Remove bool   `help:"Remove organisation.key from the home once the export is on disk."`
	cmdutil.JSONFlag
	PassphraseFile string `help:"File whose first line is the passphrase to encrypt with; - is standard input." placeholder:"FILE"`
}

// Help implements kong's interface for examples.
func (orgExportCmd) Help() string {
	return `Encrypts the key in the age format (scrypt, armored). karasu org delegate, rotate and revoke
read the file with --key.

Examples:

  karasu org export --passphrase-file passphrase.txt -o /media/usb/acme.key --remove
  karasu org export --public`
}

// Run writes the key.
func (c orgExportCmd) Run(a *cmdutil.App) error {
	h, err := a.LocateHome()
	if err != nil {
		return err
	}
	if c.Public {
		return c.public(a, h)
	}
	switch {
	case c.Out == "":
		return cmdutil.Usagef("specify an output file with -o, or use --public")
	case (c.PassphraseFile == "") != c.Plain:
		return cmdutil.Usagef("exporting the organisation key requires --passphrase-file FILE, or --plain for no encryption")
	}
	key, err := h.OrganisationKey("", "")
	if err != nil {
		return err
	}
	passphrase := ""
	if !c.Plain {
		if passphrase, err = readPassphrase(a, c.PassphraseFile); err != nil {
			return err
		}
	}
	raw, err := key.Encode(passphrase)
	if err != nil {
		return err
	}
	// What is written must open again before the original may go.
	if _, err := membership.ParseKey(raw, passphrase); err != nil {
		return err
	}
	say := "The organisation's key is in " + c.Out + "."
	if c.Remove {
		say += " It was removed from the home."
	}
	if err := writeOut(a, c.Out, raw, say); err != nil || !c.Remove {
		return err
	}
	return os.Remove(h.OrganisationFile())
}

// public prints what others may know.
func (c orgExportCmd) public(a *cmdutil.App, h config.Home) error {
	id, pub, err := publicKey(h)
	if err != nil {
		return err
	}
	if c.JSON {
		return cmdutil.WriteJSON(a.Stdout, map[string]string{"organisation_id": id.String(), "public_key": hex.EncodeToString(pub)})
	}
	text := fmt.Sprintf("organisation  %s\npublic key    %s\n", id, hex.EncodeToString(pub))
	if c.Out == "" {
		return a.Print(func(w *bytes.Buffer) { w.WriteString(text) })
	}
	return writeOut(a, c.Out, []byte(text), "The organisation's public key is in "+c.Out+".")
}

// publicKey is that of the organisation that the home has the key of, or that it signs
// for.
func publicKey(h config.Home) (peer.ID, []byte, error) {
	key, err := h.OrganisationKey("", "")
	if err == nil {
		id, err := key.ID()
		if err != nil {
			return "", nil, err
		}
		raw, err := crypto.MarshalPublicKey(key.Private.GetPublic())
		return id, raw, err
	}
	signer, err := h.Signer()
	if err != nil {
		return "", nil, err
	}
	// The id of an Ed25519 key is the key itself.
	id := signer.Writer().Organisation
	pub, err := id.ExtractPublicKey()
	if err != nil {
		return "", nil, fmt.Errorf("the public key of %s was not found: %w", id, err)
	}
	raw, err := crypto.MarshalPublicKey(pub)
	return id, raw, err
}
