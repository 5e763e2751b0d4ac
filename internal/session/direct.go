package session

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/netip"
	"strconv"
	"time"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan/blueprint"
	"bastide/internal/talos/config"
	"bastide/internal/talos/reach"
)

// DirectTimeout is how long one node may take to accept a connection, so that another control plane
// node can still be tried.
const DirectTimeout = 5 * time.Second

// direct connects to the nodes of a public estate. They need no door: their firewalls admit
// admin.cidrs. The name of the API stands for all control plane nodes.
func (s *Session) direct(v *Survey) reach.Dialer {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		if v.NoAccess != nil && v.Known == nil {
			return nil, v.NoAccess
		}
		host, port, err := net.SplitHostPort(address)
		asCaller := s.Estate.Admin.AdmitCaller && v.Reader == nil
		if port == strconv.Itoa(blueprint.TalosPort) || asCaller {
			if err := s.Admit(ctx); err != nil {
				return nil, err
			}
			slow := time.AfterFunc(time.Second, s.knock) // TCP tries again meanwhile
			defer slow.Stop()
		}
		if err != nil || host != s.Estate.EndpointName() {
			return s.dialDirectly(ctx, network, address)
		}
		err = errors.New("no control plane node has an address yet")
		s.merging.RLock()
		nodes := v.ControlPlaneAddresses(config.Addresses{}.Now(v.Estate, v.Now()))
		s.merging.RUnlock()
		for _, node := range nodes {
			conn, failed := s.dialDirectly(ctx, network, net.JoinHostPort(node.String(), port))
			if failed == nil {
				return conn, nil
			}
			err = failed
		}
		return nil, err
	}
}

// shutOut returns an error if the firewall differs from the file and no control plane node answers, so
// that bastide does not wait for them.
func (s *Session) shutOut(ctx context.Context, v *Survey) error {
	if v.Shut != nil { // the caller could not be admitted
		return v.Shut
	}
	if v.Plan().OpensDoor().Empty() || v.Cloud.Reaches(ctx, v.Live) {
		return nil
	}
	return outcome.CannotTell(CannotReach, "their firewall differs from the file, and none of them answers",
		advice.Sayf("run `%s`, which opens it to admin.cidrs first", advice.Up()))
}

// Answers reports whether a port of a node answers a new connection. A firewall may accept one and
// stay silent, so TLS has to begin.
func Answers(ctx context.Context, at netip.AddrPort) bool {
	d := tls.Dialer{Config: &tls.Config{InsecureSkipVerify: true}} // nothing is said on it
	conn, err := d.DialContext(ctx, "tcp", at.String())
	if err == nil {
		_ = conn.Close()
	}
	return err == nil
}

// ControlPlaneAddresses are the addresses of the control plane nodes that have one.
func (v *Survey) ControlPlaneAddresses(a config.Addresses) (out []netip.Addr) {
	for _, n := range v.Estate.Nodes() {
		if address := a.Nodes[n.Name]; n.Role == estate.RoleControlPlane && address.IsValid() {
			out = append(out, address)
		}
	}
	return out
}
