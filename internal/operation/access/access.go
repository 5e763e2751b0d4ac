// Package access gives the admin credentials, and runs programs behind the door.
package access

import (
	"context"
	"fmt"
	"net/http"
	"net/netip"
	"os"
	"slices"
	"time"

	"bastide/internal/door"
	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/plan/blueprint"
	"bastide/internal/session"
	"bastide/internal/talos/config"
	"bastide/internal/vault"
)

// CredentialLife is how long exported credentials are valid.
const CredentialLife = 365 * 24 * time.Hour

// doorLife is how long the credentials of a command behind the door are valid. It is longer than
// any sitting.
const doorLife = 24 * time.Hour

// apiServer is the address of the Kubernetes API for programs on this machine. In a public estate it is
// the DNS record, if there is one, or else a control plane node.
func apiServer(ctx context.Context, v *session.Survey, a config.Addresses) string {
	if v.Estate.Public() && v.Estate.APIName() == "" {
		return anyServer(ctx, v, a)
	}
	return a.Endpoint()
}

// anyServer is the API server of the first control plane node that answers, or else of the first.
func anyServer(ctx context.Context, v *session.Survey, a config.Addresses) string {
	all := ports(v, a, blueprint.APIPort)
	i := max(0, slices.IndexFunc(all, func(p netip.AddrPort) bool {
		ctx, cancel := context.WithTimeout(ctx, session.DirectTimeout)
		defer cancel()
		return session.Answers(ctx, p)
	}))
	return "https://" + all[i].String()
}

// Kubeconfig returns the admin's kubeconfig, which is secret.
func Kubeconfig(ctx context.Context, s *session.Session, life time.Duration) ([]byte, error) {
	bundle, v, addresses, err := locate(ctx, s)
	if err != nil {
		return nil, err
	}
	return bundle.Kubeconfig(s.Estate.Name, apiServer(ctx, v, addresses), time.Now(), life)
}

// Talosconfig returns the admin's talosconfig, which is secret. Its endpoints are the control plane
// nodes. In a private estate only machines in the private network can reach them.
func Talosconfig(ctx context.Context, s *session.Session, life time.Duration) ([]byte, error) {
	bundle, v, addresses, err := locate(ctx, s)
	if err != nil {
		return nil, err
	}
	if s.Estate.Admin.TalosAPI == estate.TalosAPIOnDemand {
		s.Notice("admin.talosApi is onDemand, so Talos's API is open only while bastide runs; use bastide door " + s.Path() + " -- talosctl")
	}
	nodes := hosts(v, addresses)
	return bundle.Talosconfig(s.Estate.Name, nodes, nodes, time.Now(), life)
}

// Enter runs a command behind the door with temporary credentials and returns its exit code. The
// command handles signals itself.
func Enter(ctx context.Context, s *session.Session, argv []string, in, out, errs *os.File) (int, error) {
	return enter(ctx, context.WithoutCancel(ctx), s, door.Child{Argv: argv, Stdin: in, Stdout: out, Stderr: errs})
}

// Supervise runs a service behind the door. It stops the service and returns nil when ctx ends, or when the
// service needs new credentials.
func Supervise(ctx context.Context, s *session.Session, program string, log *os.File, prepare door.Prepare) error {
	life, cancel := context.WithTimeout(ctx, doorLife-time.Hour)
	defer cancel()
	code, err := enter(ctx, life, s, door.Child{Argv: []string{program}, Prepare: prepare, Stdout: log, Stderr: log})
	if err != nil || life.Err() != nil {
		return err
	}
	return outcome.Fail(fmt.Sprintf("%s ended with exit code %d", program, code), "its last lines above say why", "correct that, then run the command again")
}

// enter runs a child until it ends, or until life does.
func enter(ctx, life context.Context, s *session.Session, child door.Child) (int, error) {
	bundle, v, addresses, err := locate(ctx, s)
	if err != nil {
		return 0, err
	}
	cleaned, err := door.Sweep(s.Estate.Name)
	for _, what := range cleaned {
		s.Notice("cleaned up after a killed run: " + what)
	}
	if err != nil {
		return 0, err
	}
	// Behind the door, talosctl has one endpoint; see door.ProxyConfig.Spread.
	server, nodes := addresses.Endpoint(), hosts(v, addresses)
	endpoints := []string{addresses.API.String()}
	if s.Estate.Public() { // a DNS record may not be known here yet
		server, endpoints = anyServer(ctx, v, addresses), nodes
	}
	child.Estate, child.Env = s.Estate.Name, os.Environ()
	if child.Kubeconfig, err = bundle.Kubeconfig(s.Estate.Name, server, time.Now(), doorLife); err != nil {
		return 0, err
	}
	if child.Talosconfig, err = bundle.Talosconfig(s.Estate.Name, endpoints, nodes, time.Now(), doorLife); err != nil {
		return 0, err
	}
	if s.Estate.Public() {
		if err := s.Admit(ctx); err != nil {
			return 0, err
		}
		return child.Run(life)
	}
	opened, err := s.Door(ctx, v)
	if err != nil {
		return 0, err
	}
	child.Proxy = door.ProxyConfig{
		Spread:   map[string][]netip.AddrPort{netip.AddrPortFrom(addresses.API, blueprint.TalosPort).String(): ports(v, addresses, blueprint.TalosPort)},
		Upstream: http.ProxyFromEnvironment,
	}
	return opened.Run(life, child)
}

func locate(ctx context.Context, s *session.Session) (*vault.Bundle, *session.Survey, config.Addresses, error) {
	v, addresses, err := s.Locate(ctx)
	if err != nil {
		return nil, nil, addresses, err
	}
	bundle, err := s.Bundle()
	return bundle, v, addresses, err
}

func hosts(v *session.Survey, a config.Addresses) (out []string) {
	for _, address := range v.ControlPlaneAddresses(a) {
		out = append(out, address.String())
	}
	return out
}

func ports(v *session.Survey, a config.Addresses, port uint16) (out []netip.AddrPort) {
	for _, address := range v.ControlPlaneAddresses(a) {
		out = append(out, netip.AddrPortFrom(address, port))
	}
	return out
}
