// Package invite founds circles and adds members by invitation.
//
// A token carries the circle's settings, the issuer's addresses and a temporary key, signed by
// the issuing host. The invitee connects with that key, which gives access to the join protocol
// only, and proves its permanent identity. The issuer alone records the use, so an invitation
// cannot be spent twice. Other members just receive the next membership list.
package invite

import (
	"crypto/ed25519"
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/peer"
	ma "github.com/multiformats/go-multiaddr"
	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/node/network/membership"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
	"github.com/karasu-project/karasu/store/commons"
)

const (
	tokenPrefix = "karasu1_"
	// The domains keep these signatures from being valid anywhere else.
	invitationDomain = "karasu-invitation:"
	joinDomain       = "karasu-join:"
	// MaxTokenBytes limits the text of a token.
	MaxTokenBytes = 16 << 10
	maxAddresses  = 8
)

// ErrMalformed means that a text is not a complete, unaltered token.
var ErrMalformed = errors.New("the invitation is incomplete or mistyped; copy the whole token, starting with " + tokenPrefix)

// Token is an invitation whose signature has been verified.
type Token struct {
	Circle string
	// Admins are the organisation ids of the founding admins.
	Admins []string
	Issuer peer.AddrInfo
	// IssuerName and Name, the invited organisation, are the issuer's claims.
	IssuerName, Name string
	Expires          time.Time
	// NeedsPSK reports that the circle has a pre-shared key.
	NeedsPSK bool

	key          crypto.PrivKey
	guest        peer.ID
	appointments []membership.Appointment
}

func seal(m *karasuv1.InvitationToken, issuer crypto.PrivKey) (string, error) {
	payload, err := proto.Marshal(m)
	if err != nil {
		return "", err
	}
	signature, err := issuer.Sign(append([]byte(invitationDomain), payload...))
	return tokenPrefix + base64.RawURLEncoding.EncodeToString(slices.Concat(payload, signature)), err
}

// Parse verifies a token, ignoring white space such as the line breaks of an email. It returns
// [ErrMalformed], or an error if the token has expired.
func Parse(text string, now time.Time) (*Token, error) {
	if len(text) > MaxTokenBytes {
		return nil, ErrMalformed
	}
	encoded, ok := strings.CutPrefix(strings.Join(strings.Fields(text), ""), tokenPrefix)
	raw, err := base64.RawURLEncoding.Strict().DecodeString(encoded)
	end := len(raw) - ed25519.SignatureSize
	var m karasuv1.InvitationToken
	if !ok || err != nil || end < 0 || proto.Unmarshal(raw[:end], &m) != nil ||
		!signedBy(peer.ID(m.GetIssuer()), invitationDomain+string(raw[:end]), raw[end:]) {
		return nil, ErrMalformed
	}
	t, err := decode(&m)
	if err != nil {
		return nil, ErrMalformed
	}
	if !now.Before(t.Expires) {
		return nil, expired(t.Expires)
	}
	return t, nil
}

func decode(m *karasuv1.InvitationToken) (t *Token, err error) {
	if n := len(m.GetAddresses()); n == 0 || n > maxAddresses || len(m.GetAdmins()) == 0 || len(m.GetSeed()) != ed25519.SeedSize || !commons.ValidCircle(m.GetCircle()) {
		return nil, ErrMalformed
	}
	t = &Token{
		Circle: m.GetCircle(), Issuer: peer.AddrInfo{ID: peer.ID(m.GetIssuer())}, IssuerName: m.GetIssuerName(),
		Name: m.GetName(), Expires: time.Unix(m.GetExpires(), 0), NeedsPSK: m.GetNeedsPsk(),
	}
	for _, raw := range m.GetAdmins() {
		id, err := peer.IDFromBytes(raw)
		if err != nil {
			return nil, err
		}
		t.Admins = append(t.Admins, id.String())
	}
	if t.appointments, err = membership.DecodeAppointments(m.GetAppointments()); err != nil {
		return nil, err
	}
	for _, raw := range m.GetAddresses() {
		a, err := ma.NewMultiaddrBytes(raw)
		if err != nil {
			return nil, err
		}
		t.Issuer.Addrs = append(t.Issuer.Addrs, a)
	}
	if t.key, err = crypto.UnmarshalEd25519PrivateKey(ed25519.NewKeyFromSeed(m.GetSeed())); err != nil {
		return nil, err
	}
	t.guest, err = peer.IDFromPrivateKey(t.key)
	return t, errors.Join(err, commons.ValidateOrganisation(t.Name), commons.ValidateOrganisation(t.IssuerName))
}

func signedBy(id peer.ID, message string, signature []byte) bool {
	key, err := id.ExtractPublicKey()
	if err != nil {
		return false
	}
	ok, err := key.Verify([]byte(message), signature)
	return ok && err == nil
}

func expired(at time.Time) error {
	return fmt.Errorf("the invitation expired on %s; ask for a new one", at.UTC().Format("2006-01-02 15:04 UTC"))
}
