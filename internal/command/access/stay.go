package access

import (
	"context"
	"net"
	"path/filepath"
	"time"

	"bastide/internal/door/relay"
	"bastide/internal/outcome"
	"bastide/internal/session"
)

// Open is a door with a fixed port.
type Open struct {
	Address     string `json:"address"`
	Kubeconfig  string `json:"kubeconfig"`
	Talosconfig string `json:"talosconfig"`

	Database *OpenDatabase `json:"database,omitempty"`
}

// Stay keeps a door open until ctx ends, at the estate's own port if port is 0. It calls ready when clients can use it.
func Stay(ctx context.Context, s *session.Session, port uint16, db Database, ready func(Open)) (err error) {
	var tunnel net.Listener
	if db.Name != "" {
		if db, err = db.permitted(s); err != nil {
			return err
		}
		if tunnel, err = db.listen(s.Estate); err != nil {
			return err
		}
		defer func() { _ = tunnel.Close() }()
	}

	if port == 0 {
		port = relay.Port(s.Estate.Scaleway.Project, s.Estate.Name)
	}
	l, err := relay.Listen(port)
	if err != nil {
		return err
	}
	defer func() { _ = l.Close() }()
	t, err := locate(ctx, s)
	if err != nil {
		return err
	}
	if err := t.open(ctx); err != nil {
		return err
	}
	dir := filepath.Join(s.Estate.Dir, ".bastide", "door")
	keys, open, err := t.writeFiles(dir, l.Addr().String())
	if err != nil {
		return outcome.Refuse("the door's files were not written", err.Error(),
			"make "+dir+" a folder of yours that you can write to")
	}

	if tunnel != nil {
		var stop func()
		if open.Database, stop, err = db.stay(ctx, t, tunnel, relay.Folder(filepath.Dir(open.Kubeconfig))); err != nil {
			return err
		}
		defer stop()
	}

	switch {
	case !t.hasTalos(): // the relay says so to each call of talosctl
	case t.onDemand() && t.member != nil:
		s.Notice(closedToMembers)
	case s.Estate.Admin.AdmitCaller:
		s.Notice("admin.admitCaller is set: this machine is admitted until this door closes")
	case s.Estate.ShutsDoor():
		s.Notice("admin.talosApi is onDemand: the bastion is open to admin.cidrs until this door closes")
	case t.onDemand():
		s.Notice("admin.talosApi is onDemand: the first call of talosctl opens Talos's API, until this door closes")
	}
	defer t.relay(s.Notice).Serve(l, keys, keys.Client())()
	ready(open)
	<-ctx.Done()
	return nil
}

// writeFiles writes the configurations for a relay. They have no credential of the cluster, so they can stay.
func (t *target) writeFiles(dir, address string) (*relay.Keys, Open, error) {
	open := Open{Address: address}
	name := t.Estate.Name
	now := time.Now()
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil, open, err
	}
	folder := relay.Folder(dir)
	keys, err := folder.Keys(name, now)
	if err != nil {
		return nil, open, err
	}
	text, err := t.client.Kubeconfig(name, t.endpoint, now, CredentialLife)
	if err == nil {
		text, err = keys.Kubeconfig(text, address)
	}
	if err == nil {
		open.Kubeconfig, err = folder.Write("kubeconfig", text)
	}
	if err == nil {
		text, err = t.talosconfig(t.hosts())
	}
	if err == nil {
		text, err = keys.Talosconfig(text, address)
	}
	if err == nil {
		open.Talosconfig, err = folder.Write("talosconfig", text)
	}
	return keys, open, err
}
