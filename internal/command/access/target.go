package access

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"slices"
	"sync"
	"time"

	"bastide/internal/door"
	"bastide/internal/door/relay"
	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/session"
	"bastide/internal/session/member"
	"bastide/internal/vault"
)

// target is where a cluster is, and who calls it. An admin learns that from Scaleway, others from their credentials.
type target struct {
	*session.Session
	client vault.Client
	member *vault.Credentials // nil for an admin
	survey *session.Survey    // nil for a member
	door   *door.Door         // nil before open, and in a public estate

	endpoint     string     // of Kubernetes
	balancer     netip.Addr // in a private estate
	publicAPI    netip.Addr // if that has a public endpoint
	controlPlane []netip.Addr
	nodes        map[string]netip.Addr
}

// locateWithEndpoint also finds the address of the public endpoint, if the file has one.
func locateWithEndpoint(ctx context.Context, s *session.Session) (*target, error) {
	if s.Estate.Kubernetes.PublicAPI == nil {
		return locate(ctx, s)
	}
	return locate(ctx, s, scaleway.LoadBalancers)
}

func locate(ctx context.Context, s *session.Session, needs ...scaleway.Product) (*target, error) {
	c, err := s.Credentials()
	if err != nil {
		return nil, err
	}
	if c != nil {
		return issuedTo(s, c)
	}
	v, a, err := s.Locate(ctx, needs...)
	if err != nil {
		return nil, err
	}
	bundle, err := s.Bundle()
	return &target{Session: s, client: bundle, survey: v, endpoint: a.Endpoint(), balancer: a.API,
		controlPlane: v.ControlPlaneAddresses(a), nodes: a.Nodes, publicAPI: a.PublicAPI}, err
}

// issuedTo finds the cluster by the addresses in the credentials of a person who is no admin.
func issuedTo(s *session.Session, c *vault.Credentials) (*target, error) {
	t := &target{Session: s, client: c, member: c, endpoint: c.Access.API, nodes: map[string]netip.Addr{},
		publicAPI: c.Access.PublicAPI.Addr()}
	for _, n := range c.Access.Nodes {
		t.nodes[n.Name] = n.Address
		if n.ControlPlane && n.Address.IsValid() {
			t.controlPlane = append(t.controlPlane, n.Address)
		}
	}
	if u, err := url.Parse(c.Access.API); err == nil {
		t.balancer, _ = netip.ParseAddr(u.Hostname()) // a public estate has a name
	}
	if len(t.controlPlane) == 0 ||
		(!s.Estate.Public() && (!c.Access.Bastion.IsValid() || !s.Estate.Network.CIDR.Contains(t.balancer))) {
		return nil,
			outcome.Refuse("the credentials of "+c.Name+" cannot be used", "their addresses do not fit the file", c.Renew())
	}
	_, _, err := c.KubernetesClient(time.Now(), CredentialLife) // fails if they have expired
	return t, err
}

// open opens the door of a private estate. It refuses a member's credentials if the cluster does, because kubectl would
// only speak of an unknown authority.
func (t *target) open(ctx context.Context) (err error) {
	if !t.Estate.Public() && !t.onlyPublicAPI() {
		if t.door, err = t.Door(ctx, t.survey); err != nil {
			return err
		}
	}
	if t.member == nil && t.Estate.Admin.AdmitCaller { // the Kubernetes API of a public estate is shut too
		return t.Admit(ctx)
	}
	if t.member == nil {
		return nil
	}
	r := t.relay(nil)
	if t.Estate.Public() { // no bastion has shown that the addresses are right
		r.Kubernetes.Failed = func(string) {
			t.Notice(fmt.Sprintf("no control plane node answers; check that your public address is in "+
				"admin.kubernetesCidrs or admin.cidrs; if it is, %s", r.Kubernetes.Renew))
		}
	}
	if t.onlyPublicAPI() {
		r.Kubernetes.Failed = func(string) {
			t.Notice(fmt.Sprintf("the public endpoint does not answer; %s; if it is, %s", member.CheckAddress,
				r.Kubernetes.Renew))
		}
	}
	var talos error
	var checking sync.WaitGroup
	if t.hasTalos() && !t.onDemand() {
		checking.Go(func() { talos = r.Talos.Check(ctx) })
	}
	err = r.Kubernetes.Check(ctx)
	checking.Wait()
	if err != nil {
		return err
	}
	return talos
}

// requireTalos refuses a member who has no certificate for Talos.
func (t *target) requireTalos() error {
	if t.member == nil {
		return nil
	}
	if t.onlyPublicAPI() {
		return cmp.Or(t.member.RequireTalos(), member.NeedsSSHKey(t.member.Name))
	}
	return t.member.RequireTalos()
}

func (t *target) onlyPublicAPI() bool { return member.UsesPublicAPI(t.Estate, t.member) }

// apiServers are where this machine reaches Kubernetes without a door.
func (t *target) apiServers() []netip.AddrPort {
	if t.onlyPublicAPI() {
		return []netip.AddrPort{t.member.Access.PublicAPI}
	}
	return t.ports(blueprint.APIPort)
}

func (t *target) hasTalos() bool { return t.requireTalos() == nil }

// talosconfig is for a door. For a user without a certificate it has only the nodes, and a relay completes it.
func (t *target) talosconfig(endpoints []string) ([]byte, error) {
	if !t.hasTalos() {
		return relay.BareTalosconfig(t.Estate.Name, t.hosts())
	}
	return t.client.Talosconfig(t.Estate.Name, endpoints, t.hosts(), time.Now(), CredentialLife)
}

func (t *target) onDemand() bool { return t.Estate.Admin.TalosAPI == estate.TalosAPIOnDemand }

// admit opens Talos's API, if it is closed at rest. A member has no key of Scaleway for that.
func (t *target) admit(ctx context.Context) error {
	if t.member != nil {
		return nil
	}
	return t.Admit(ctx)
}

// closedToMembers tells a person who is no admin why talosctl may fail: only an admin can open the port.
const closedToMembers = "admin.talosApi is onDemand, so talosctl works only while an admin has opened Talos's API, " +
	"such as with bastide door"

// relay leads to both APIs. The certificates that it presents never leave this process, so they may last as long as a
// connection can.
func (t *target) relay(failed func(string)) *relay.Relay {
	dial := new(net.Dialer).DialContext
	servers := t.apiServers()
	if t.door != nil {
		dial = t.door.DialContext
		servers = []netip.AddrPort{netip.AddrPortFrom(t.balancer, blueprint.APIPort)}
	}
	renew := advice.Sayf("pull the newest %s from git", vault.FileName)
	if t.member != nil {
		renew = t.member.Renew()
	}
	return &relay.Relay{Nodes: t.nodes,
		Kubernetes: &relay.API{Name: "Kubernetes", Servers: servers, Dial: dial, Failed: failed,
			Renew: renew, Env: t.Path(),
			Login: func(context.Context) (tls.Certificate, *x509.CertPool, error) {
				return t.client.KubernetesClient(time.Now(), relayLife)
			}},
		Talos: &relay.API{Name: "Talos", GRPC: true, Servers: t.ports(blueprint.TalosPort), Dial: dial, Failed: failed,
			Renew: renew, Env: t.Path(),
			Login: func(ctx context.Context) (tls.Certificate, *x509.CertPool, error) {
				if err := t.admit(ctx); err != nil {
					return tls.Certificate{}, nil, err
				}
				return t.client.TalosClient(time.Now(), relayLife)
			}}}
}

// apiServer is the address of the Kubernetes API for programs on this machine. In a public estate it is
// the DNS record, if there is one, or else a control plane node.
func (t *target) apiServer(ctx context.Context) string {
	if t.publicAPI.IsValid() {
		return fmt.Sprintf("https://%s:%d", cmp.Or(t.Estate.PublicAPIName(), t.publicAPI.String()), blueprint.APIPort)
	}
	if t.Estate.Public() && t.Estate.APIName() == "" {
		return t.anyServer(ctx)
	}
	return t.endpoint
}

// anyServer is the API server of the first control plane node that answers, or else of the first.
func (t *target) anyServer(ctx context.Context) string {
	all := t.apiServers()
	i := max(0, slices.IndexFunc(all, func(p netip.AddrPort) bool {
		ctx, cancel := context.WithTimeout(ctx, session.DirectTimeout)
		defer cancel()
		return session.Answers(ctx, p)
	}))
	return "https://" + all[i].String()
}

func (t *target) hosts() (out []string) {
	for _, address := range t.controlPlane {
		out = append(out, address.String())
	}
	return out
}

func (t *target) ports(port uint16) (out []netip.AddrPort) {
	for _, address := range t.controlPlane {
		out = append(out, netip.AddrPortFrom(address, port))
	}
	return out
}
