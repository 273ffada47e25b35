package membership

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/peer"

	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

// Formats of the files that organisations and hosts hand to each other.
const (
	grantFormat      = "karasu-delegation/1"
	requestFormat    = "karasu-request/1"
	rotationFormat   = "karasu-rotation/1"
	revocationFormat = "karasu-revocation/1"
)

// maxFile bounds these files in bytes.
const maxFile = 16 << 10

// ErrFile is wrapped by complaints about a file of a request, delegation, rotation or
// revocation.
var ErrFile = errors.New("wrong file type")

// ErrDelegation is wrapped by complaints about a delegation that does not suit a home, or
// that does not hold.
var ErrDelegation = errors.New("delegation")

// Grant is a delegation with the record that makes it known to others, so that they
// tell the host from a stranger.
type Grant struct {
	Delegation *commons.Delegation
	Record     *commons.Record
}

// Request is what a host asks an organisation for.
type Request struct {
	// Consent names the organisation and the host, and is signed by the host.
	Consent *commons.Consent
	// Writer is whose records the host wants to continue; empty may be a wish, too.
	Writer string
}

// NewRequest asks an organisation for delegations in the name of a host's key, which
// agrees to them for [commons.MaxConsented].
func NewRequest(host crypto.PrivKey, organisation peer.ID, writer string, now time.Time) (Request, error) {
	c, err := commons.SealConsent(host, commons.Consent{Organisation: organisation, Created: now, NotAfter: now.Add(commons.MaxConsented)})
	return Request{c, writer}, err
}

// file is the form on disk of all of them.
type file struct {
	Format       string  `json:"format"`
	Organisation string  `json:"organisation,omitempty"`
	Host         string  `json:"host,omitempty"`
	Writer       *string `json:"writer,omitempty"`
	Until        string  `json:"until,omitempty"`
	Consent      []byte  `json:"consent,omitempty"`
	Delegation   []byte  `json:"delegation,omitempty"`
	Record       []byte  `json:"record,omitempty"`
}

// Encode returns the grant as a file.
func (g *Grant) Encode() ([]byte, error) {
	return encode(file{
		Format: grantFormat, Organisation: g.Delegation.Organisation.String(), Host: g.Delegation.Host.String(),
		Writer: &g.Delegation.Writer, Until: g.Delegation.NotAfter.Format(time.DateOnly),
		Delegation: g.Delegation.Envelope, Record: g.Record.Envelope,
	})
}

// Encode returns the request as a file.
func (r Request) Encode() ([]byte, error) {
	return encode(file{
		Format: requestFormat, Organisation: r.Consent.Organisation.String(), Host: r.Consent.Host.String(), Writer: &r.Writer,
		Until: r.Consent.NotAfter.Format(time.DateOnly), Consent: r.Consent.Envelope,
	})
}

// EncodeRotation returns a record that ends earlier epochs as a file.
func EncodeRotation(r *commons.Record) ([]byte, error) {
	return encode(file{Format: rotationFormat, Organisation: r.Author.String(), Record: r.Envelope})
}

// EncodeRevocation returns a record that ends a host's delegations as a file.
func EncodeRevocation(host peer.ID, r *commons.Record) ([]byte, error) {
	return encode(file{Format: revocationFormat, Organisation: r.Author.String(), Host: host.String(), Record: r.Envelope})
}

func encode(f file) ([]byte, error) {
	b, err := json.MarshalIndent(f, "", "  ")
	return append(b, '\n'), err
}

// ReadGrant reads and checks a delegation; the clock and rotations it does not ask. The
// error wraps [ErrFile], [os.ErrNotExist] or what the commons say.
func ReadGrant(path string) (*Grant, error) {
	f, err := readFile(path)
	if err != nil {
		return nil, err
	}
	g, err := f.grant()
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return g, nil
}

// ReadRequest reads a host's request.
func ReadRequest(path string) (Request, error) {
	f, err := readFile(path)
	if err != nil {
		return Request{}, err
	}
	r, err := f.request()
	if err != nil {
		return Request{}, fmt.Errorf("%s: %w", path, err)
	}
	return r, nil
}

// ReadHost reads the host that a request or a delegation is about.
func ReadHost(path string) (peer.ID, error) {
	f, err := readFile(path)
	if err != nil {
		return "", err
	}
	host, err := f.host()
	if err != nil {
		return "", fmt.Errorf("%s: %w", path, err)
	}
	return host, nil
}

// ReadRecord reads the record that a delegation, a rotation or a revocation makes known.
func ReadRecord(path string) (*commons.Record, error) {
	f, err := readFile(path)
	if err != nil {
		return nil, err
	}
	r, err := f.record()
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return r, nil
}

func readFile(path string) (*file, error) {
	in, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer in.Close() //nolint:errcheck // read only
	b, err := io.ReadAll(io.LimitReader(in, maxFile+1))
	if err != nil {
		return nil, err
	}
	f, err := parseFile(b)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return f, nil
}

func parseFile(b []byte) (*file, error) {
	if len(b) > maxFile {
		return nil, fmt.Errorf("%w: more than %d bytes", ErrFile, maxFile)
	}
	var f file
	if err := json.Unmarshal(b, &f); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrFile, err)
	}
	return &f, nil
}

func (f *file) want(format string) error {
	if f.Format != format {
		return fmt.Errorf("%w: its format is %q, want %q", ErrFile, f.Format, format)
	}
	return nil
}

func (f *file) grant() (*Grant, error) {
	if err := f.want(grantFormat); err != nil {
		return nil, err
	}
	d, err := commons.OpenDelegation(f.Delegation)
	if err != nil {
		return nil, err
	}
	r, err := f.record()
	if err != nil {
		return nil, err
	}
	told, err := commons.DecodeHost(r)
	if err != nil {
		return nil, err
	}
	if string(told.Envelope) != string(d.Envelope) {
		return nil, fmt.Errorf("%w: its record announces a different delegation", ErrFile)
	}
	return &Grant{d, r}, nil
}

func (f *file) request() (Request, error) {
	if err := f.want(requestFormat); err != nil {
		return Request{}, err
	}
	c, err := commons.OpenConsent(f.Consent)
	if err != nil {
		return Request{}, err
	}
	if f.Writer == nil || !commons.ValidWriter(*f.Writer) {
		return Request{}, fmt.Errorf("%w: writer must be at most %d of a-z, 0-9 and '-'", ErrFile, commons.MaxWriter)
	}
	return Request{c, *f.Writer}, nil
}

func (f *file) host() (peer.ID, error) {
	switch f.Format {
	case requestFormat:
		r, err := f.request()
		if err != nil {
			return "", err
		}
		return r.Consent.Host, nil
	case grantFormat:
		g, err := f.grant()
		if err != nil {
			return "", err
		}
		return g.Delegation.Host, nil
	}
	return "", fmt.Errorf("%w: its format is %q, want %q or %q", ErrFile, f.Format, requestFormat, grantFormat)
}

// record checks the record of a delegation, a rotation or a revocation.
func (f *file) record() (*commons.Record, error) {
	if f.Format != grantFormat && f.Format != rotationFormat && f.Format != revocationFormat {
		return nil, fmt.Errorf("%w: its format is %q, want %q, %q or %q", ErrFile, f.Format, grantFormat, rotationFormat, revocationFormat)
	}
	r, err := commons.Open(f.Record)
	if err != nil {
		return nil, err
	}
	return r, CheckAnnounced(r)
}

// CheckAnnounced says whether a record is one that an organisation's key signed about
// itself, which any daemon may publish for it.
func CheckAnnounced(r *commons.Record) error {
	if r.Kind != karasuv1.RecordKind_RECORD_KIND_DELEGATION || r.Delegation != nil || r.Topic != commons.ControlTopic() {
		return fmt.Errorf("%w: its record is not a delegation, rotation or revocation", ErrFile)
	}
	return commons.ValidateBody(r)
}
