package invite

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/pnet"
	"google.golang.org/protobuf/proto"

	"github.com/karasu-project/karasu/node/config"
	"github.com/karasu-project/karasu/node/network/p2p"
	karasuv1 "github.com/karasu-project/karasu/proto/karasu/v1"
)

var errNotReachable = errors.New("new members must be able to dial the inviting daemon directly, and this one only uses relays; invite from a reachable host")

func errNoPort(cause error) error {
	return fmt.Errorf("members need a fixed address, and the port cannot be opened (%w); set network.listen in config.toml and restart the daemon", cause)
}

func checkAllowlist(c config.Config) error {
	if len(c.Network.Allow) > 0 {
		return errors.New("network.allow in config.toml would reject new members; remove it to use invitations")
	}
	return nil
}

func circleSettings(name string, admins, bootstrap []string) []config.Setting {
	return []config.Setting{
		{Table: "circle", Key: "admins", Value: admins},
		{Table: "circle", Key: "name", Value: name},
		{Table: "network", Key: "bootstrap", Value: bootstrap},
	}
}

func otherCircle(c config.Config) error {
	return fmt.Errorf("this home already belongs to another circle, %q; use a separate home with --home, or first run: karasu leave", c.Circle.Name)
}

// Plan is a join that the issuer would accept. Nothing has changed yet.
type Plan struct {
	// Members names up to 50 of the MemberCount current members.
	Members     []string
	MemberCount int
	// Removed are the bootstrap peers and relays that joining removes from config.toml. They
	// would be accepted without being members, and could read the circle's records.
	Removed []string
	// NewHome reports that the home must be initialised before [Plan.Join].
	NewHome bool

	token    *Token
	home     config.Home
	pskFile  string
	settings []config.Setting
}

// Check asks the issuer whether a home, which need not exist, can join. pskFile may be empty.
func Check(ctx context.Context, home config.Home, t *Token, pskFile string) (*Plan, error) {
	c, err := config.Load(home)
	p := &Plan{NewHome: errors.Is(err, config.ErrNoHome), token: t, home: home, pskFile: cmp.Or(pskFile, c.Circle.PSKFile)}
	rejoin := c.Circle.Name == t.Circle && slices.Equal(slices.Sorted(slices.Values(c.Circle.Admins)), slices.Sorted(slices.Values(t.Admins)))
	switch {
	case err != nil && !p.NewHome:
		return nil, err
	case c.Circle.Name == t.Circle && !rejoin:
		return nil, fmt.Errorf("this home is in a circle %q with other founders. If the founder has lost its key and founded the circle again, "+
			"confirm that with the founder, set circle.admins = [\"%s\"] in %s, and repeat this command", t.Circle, strings.Join(t.Admins, `", "`), home.ConfigFile())
	case c.Circle.Name != "" && !rejoin:
		return nil, otherCircle(c)
	case t.NeedsPSK && p.pskFile == "":
		return nil, fmt.Errorf("circle %q has a pre-shared key; get the file from %s and pass it with --psk-file", t.Circle, t.IssuerName)
	case !t.NeedsPSK && p.pskFile != "":
		return nil, fmt.Errorf("circle %q has no pre-shared key; remove --psk-file or circle.psk_file", t.Circle)
	}
	if err := checkAllowlist(c); err != nil {
		return nil, err
	}
	p.configure(c.Network, rejoin)
	if c.Unnamed() {
		p.settings = append(p.settings, config.OrganisationSetting(t.Name))
	}
	res, err := p.call(ctx, true)
	if err != nil {
		return nil, err
	}
	if res.GetRepeated() && rejoin {
		return nil, fmt.Errorf("the invitation has already been used: this home is a member of circle %q", t.Circle)
	}
	p.Members, p.MemberCount = res.GetMembers(), int(res.GetMemberCount())
	return p, nil
}

func (p *Plan) configure(n config.NetworkConfig, rejoin bool) {
	var bootstrap []string
	for _, a := range p.token.Issuer.Addrs {
		bootstrap = append(bootstrap, fmt.Sprintf("%s/p2p/%s", a, p.token.Issuer.ID))
	}
	others := func(list []string) []string {
		return slices.DeleteFunc(slices.Clone(list), func(a string) bool { return slices.Contains(bootstrap, a) })
	}
	if rejoin {
		bootstrap = append(bootstrap, others(n.Bootstrap)...)
	} else {
		p.Removed = others(slices.Concat(n.Bootstrap, n.Relays))
	}
	p.settings = circleSettings(p.token.Circle, p.token.Admins, bootstrap)
	if !rejoin && len(n.Relays) > 0 {
		p.settings = append(p.settings, config.Setting{Table: "network", Key: "relays", Value: []string{}})
	}
	if p.pskFile != "" {
		p.settings = append(p.settings, config.Setting{Table: "circle", Key: "psk_file", Value: p.pskFile})
	}
}

// ShareAllMethods makes [Plan.Join] also write [config.AllMethodsSetting].
func (p *Plan) ShareAllMethods() { p.settings = append(p.settings, config.AllMethodsSetting()) }

// MakeLasting makes [Plan.Join] also turn on share.lasting.
func (p *Plan) MakeLasting() { p.settings = append(p.settings, config.LastingSetting(true)) }

// Join uses the invitation and writes the circle to config.toml. If it is interrupted, the same
// home can repeat it with the same token.
func (p *Plan) Join(ctx context.Context) error {
	edit, err := p.home.PrepareEdit(p.settings...)
	if err != nil {
		return err
	}
	if _, err := p.call(ctx, false); err != nil {
		return err
	}
	if len(p.token.appointments) > 0 {
		if err := p.home.AppointmentsFile().Write(p.token.Circle, p.token.appointments); err != nil {
			return err
		}
	}
	return edit.Write()
}

func (p *Plan) call(ctx context.Context, check bool) (*karasuv1.JoinResponse, error) {
	t, req := p.token, &karasuv1.JoinRequest{Check: check}
	if !check || p.home.HasIdentity() {
		if err := p.sign(req); err != nil {
			return nil, err
		}
	}
	psk, err := p.home.PSK(p.pskFile)
	if err != nil {
		return nil, err
	}
	raw, err := proto.Marshal(req)
	if err != nil {
		return nil, err
	}
	if raw, err = callIssuer(ctx, t, psk, raw); errors.Is(err, p2p.ErrRejected) {
		return nil, errUnknown
	} else if err != nil {
		advice := cmp.Or(p2p.ProxyAdvice(t.Issuer.Addrs), "check that its daemon is running and its port is open")
		if t.NeedsPSK {
			advice += "; compare the pre-shared key"
		}
		return nil, fmt.Errorf("cannot reach %s (%w); %s", t.IssuerName, err, advice)
	}
	var res karasuv1.JoinResponse
	switch err := proto.Unmarshal(raw, &res); {
	case res.GetRejection() != "":
		return nil, errors.New(res.GetRejection())
	case err != nil || res.GetMemberCount() == 0:
		return nil, fmt.Errorf("invalid response from %s; try again", t.IssuerName)
	}
	return &res, nil
}

// restartTime is how long an issuer may be away, as it is while its daemon is replaced. Until then, a closed connection
// cannot be told from the refusal of a wrong invitation.
const restartTime, retryPause = 5 * time.Second, 500 * time.Millisecond

// callIssuer repeats a request until it has an answer, or restartTime is over. The issuer accepts a home's repeat.
func callIssuer(ctx context.Context, t *Token, psk pnet.PSK, request []byte) ([]byte, error) {
	for deadline := time.Now().Add(restartTime); ; {
		response, err := p2p.GuestCall(ctx, t.key, psk, t.Issuer, request)
		if hasAnswer := err == nil && len(response) > 0; hasAnswer || time.Now().After(deadline) {
			return response, err
		}
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-time.After(retryPause):
		}
	}
}

func (p *Plan) sign(req *karasuv1.JoinRequest) error {
	key, err := p.home.Identity()
	if err != nil {
		return err
	}
	host, err := peer.IDFromPrivateKey(key)
	if err != nil {
		return err
	}
	if host == p.token.Issuer.ID {
		return errors.New("this home issued the invitation; run karasu join on the new member's machine")
	}
	grant, err := p.home.Grant()
	if err != nil {
		return err
	}
	if grant != nil {
		req.Delegation = grant.Record.Envelope
	}
	req.Host = []byte(host)
	req.Signature, err = key.Sign([]byte(joinDomain + string(p.token.guest)))
	return err
}
