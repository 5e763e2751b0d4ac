// Package access gives the user credentials, runs programs behind the door, and keeps a door open.
package access

import (
	"context"
	"fmt"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"time"

	"bastide/internal/door"
	"bastide/internal/door/relay"
	"bastide/internal/outcome"
	"bastide/internal/outcome/activity"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan/blueprint"
	"bastide/internal/session"
)

// CredentialLife is how long an admin's credentials are valid by default, because they cannot be revoked. A day is
// longer than anybody works in one shell.
const CredentialLife = 24 * time.Hour

// relayLife is how long the credentials of a relay are valid. They never leave its process.
const relayLife = 365 * 24 * time.Hour

// Kubeconfig returns the user's kubeconfig, which is secret.
func Kubeconfig(ctx context.Context, s *session.Session, life time.Duration) ([]byte, error) {
	if err := refuseFallback(s); err != nil {
		return nil, err
	}

	t, err := locateWithEndpoint(ctx, s)
	if err != nil {
		return nil, err
	}
	t.tellExpiry(life)
	t.tellShutAPI()
	return t.client.Kubeconfig(s.Estate.Name, t.apiServer(ctx), time.Now(), life)
}

// Talosconfig returns the user's talosconfig, which is secret. Its endpoints are the control plane
// nodes. In a private estate only machines in the private network can reach them.
func Talosconfig(ctx context.Context, s *session.Session, life time.Duration) ([]byte, error) {
	if err := refuseFallback(s); err != nil {
		return nil, err
	}

	t, err := locate(ctx, s)
	if err != nil {
		return nil, err
	}
	if err := t.requireTalos(); err != nil {
		return nil, err
	}
	t.tellExpiry(life)
	switch {
	case t.onDemand() && t.member != nil:
		s.Notice(closedToMembers)
	case t.onDemand():
		s.Notice("admin.talosApi is onDemand, so Talos's API is open only while bastide runs; use " +
			advice.Talosctl().String())
	}
	return t.client.Talosconfig(s.Estate.Name, t.hosts(), t.hosts(), time.Now(), life)
}

// tellShutAPI warns that a kubeconfig does not work from every address from which bastide does.
func (t *target) tellShutAPI() {
	if !t.Estate.Public() || !t.Estate.Admin.AdmitCaller {
		return
	}

	text := "between commands, port 6443 is shut to all addresses outside admin.cidrs and admin.kubernetesCidrs"
	if t.member == nil {
		text += "; from other addresses, use " + advice.Kubectl().String()
	}
	t.Notice(text)
}

// tellExpiry warns a person who is no admin that --valid has no effect, because their certificate is already issued.
func (t *target) tellExpiry(asked time.Duration) {
	if t.member != nil && asked != CredentialLife {
		t.Notice("--valid is for admins; your certificate is valid until " + t.member.Expires.UTC().Format(time.DateOnly))
	}
}

// Enter runs a command behind the door with temporary credentials and returns its exit code. The
// command handles signals itself. Without a command it runs the user's shell.
func Enter(
	ctx context.Context, s *session.Session, db Database, argv []string, in, out, errs *os.File,
) (code int, err error) {
	if db.Name != "" {
		if db, err = db.permitted(s); err != nil {
			return 0, err
		}
	}
	child := door.Child{Argv: argv, Shell: len(argv) == 0, Stdin: in, Stdout: out, Stderr: errs}
	if child.Shell {
		if child.Argv = door.UserShell(s.Getenv, in, out); child.Argv == nil {
			return 0, outcome.Refuse("door cannot open a shell", "its input or its output is not a terminal",
				advice.Sayf("name a command, as in `%s`, or keep a port open with `%s`",
					advice.Kubectl("get", "nodes"), advice.Bastide("door", advice.Env, "--stay")))
		}
	}
	return enter(ctx, context.WithoutCancel(ctx), s, db, child)
}

// Supervise runs a service behind the door. It stops the service and returns nil when ctx ends, or when the
// service needs new credentials.
func Supervise(ctx context.Context, s *session.Session, program string, log *os.File, prepare door.Prepare) error {
	life, cancel := context.WithTimeout(ctx, CredentialLife-time.Hour)
	defer cancel()
	child := door.Child{Argv: []string{program}, Prepare: prepare, Stdout: log, Stderr: log}
	code, err := enter(ctx, life, s, Database{}, child)
	if err != nil || life.Err() != nil {
		return err
	}
	return outcome.Fail(fmt.Sprintf("%s ended with exit code %d", program, code), "its last lines above say why",
		"correct that, then run the command again")
}

// enter runs a child until it ends, or until life does.
func enter(ctx, life context.Context, s *session.Session, db Database, child door.Child) (int, error) {
	defer activity.Begin(ctx, "opening the door to "+s.Estate.Name)()
	t, err := locate(ctx, s)
	if err != nil {
		return 0, err
	}
	if err := t.requireTalos(); err != nil && filepath.Base(child.Argv[0]) == "talosctl" {
		return 0, err
	}
	t.noteFallback()
	cleaned, err := door.Sweep(s.Estate.Name)
	for _, what := range cleaned {
		s.Notice("cleaned up after a killed run: " + what)
	}
	if err != nil {
		return 0, err
	}
	// Behind the door, talosctl has one endpoint; see door.ProxyConfig.Spread.
	server := t.endpoint
	endpoints := []string{t.balancer.String()}
	if s.Estate.Public() || t.onlyPublicAPI() { // a DNS record may not be known here yet
		if err := t.admit(ctx); err != nil { // with admin.admitCaller, no server answers before that
			return 0, err
		}
		server = t.anyServer(ctx)
		endpoints = t.hosts()
	}
	child.Estate = s.Estate.Name
	child.Env = os.Environ()
	child.Pinned = s.Config().BoundVariables
	if child.Kubeconfig, err = t.client.Kubeconfig(s.Estate.Name, server, time.Now(), CredentialLife); err != nil {
		return 0, err
	}
	if child.Talosconfig, err = t.talosconfig(endpoints); err != nil {
		return 0, err
	}
	if err := t.open(ctx); err != nil {
		return 0, err
	}
	if err := t.admit(ctx); err != nil {
		return 0, err
	}
	disconnect, err := db.connect(ctx, t, &child)
	if err != nil {
		return 0, err
	}
	defer disconnect()
	line := strings.Join(child.Argv, " ")
	if t.member != nil && t.hasTalos() && t.onDemand() && (child.Shell || strings.Contains(line, "talosctl")) {
		s.Notice(closedToMembers)
	}
	if child.Shell || t.namedIn(line) || !t.hasTalos() {
		stop, err := t.knowNames(&child)
		if err != nil {
			return 0, err
		}
		defer stop()
	}
	if child.Shell {
		programs := "kubectl"
		if t.hasTalos() {
			programs += " and talosctl"
		}
		s.Notice("this shell has credentials for " + programs + ": they reach " + s.Estate.Name +
			" for a day; exit closes the door")
	}
	defer activity.Pause(ctx)() // the child owns the terminal
	if t.door == nil {
		return child.Run(life)
	}
	child.Proxy = door.ProxyConfig{
		Spread: map[string][]netip.AddrPort{
			netip.AddrPortFrom(t.balancer, blueprint.TalosPort).String(): t.ports(blueprint.TalosPort),
		},
		Upstream: http.ProxyFromEnvironment,
	}
	return t.door.Run(life, child)
}

// namedIn reports whether a command line has the name of a node. Other commands keep a talosconfig with the cluster's
// own endpoint, so a script can copy it, or derive one from it, for a later door.
func (t *target) namedIn(line string) bool {
	for name := range t.nodes {
		if strings.Contains(line, name) {
			return true
		}
	}
	return false
}

// knowNames sends the child's talosctl through a relay, which knows the nodes' names. If the user has no certificate
// for Talos, the relay answers each call with the reason.
func (t *target) knowNames(child *door.Child) (stop func(), err error) {
	keys, err := relay.NewKeys(t.Estate.Name, time.Now())
	if err != nil {
		return nil, err
	}
	l, err := relay.Listen(0)
	if err != nil {
		return nil, err
	}
	client := keys.Client()
	if t.hasTalos() {
		child.Talosconfig, client, err = keys.Through(child.Talosconfig, l.Addr().String())
	} else {
		child.Talosconfig, err = keys.Talosconfig(child.Talosconfig, l.Addr().String())
	}
	if err != nil {
		_ = l.Close()
		return nil, err
	}
	return t.relay(nil).Serve(l, keys, client), nil
}
