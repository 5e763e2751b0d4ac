package support

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"time"

	"bastide/internal/addons"
	"bastide/internal/command/status"
	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/operation"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/shell"
	"bastide/internal/outcome/trace"
	"bastide/internal/plan"
	"bastide/internal/session"
	"bastide/internal/talos"
	"bastide/internal/talos/reach"
	"bastide/internal/ui"
)

const (
	partTimeout  = 3 * time.Minute // so that a part that hangs leaves time for the others
	mostJournals = 10
	mostNodes    = 10 // whose logs are read; if more nodes have a problem, it is most likely the same one
)

// Options say how to read an environment.
type Options struct {
	Config   session.Config
	Redactor *ui.Redactor
	Version  string // of bastide
}

// Gather reads all that it can.
func Gather(ctx context.Context, o Options) *Archive {
	g := &gathering{Options: o, env: o.Config.Path}
	g.archive.Env = shell.Path(g.env)
	g.gather(trace.With(ctx, g.calls.add))
	return &g.archive
}

// gathering fills the archive of support. No part depends on the success of another.
type gathering struct {
	Options
	env             string
	archive         Archive
	calls, messages lines
}

// lines is a text that several goroutines write.
type lines struct {
	mu   sync.Mutex
	text strings.Builder
}

func (l *lines) add(line string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.text.WriteString(line + "\n")
}

func (l *lines) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()
}

func (g *gathering) gather(ctx context.Context) {
	g.archive.Add("versions.txt", versionsText(g.Version), nil)
	g.part(ctx, estate.FileName, func(context.Context) error {
		g.archive.AddFile(g.env)
		return nil
	})
	if s, need := g.openMost(); s == nil {
		g.archive.Missing("plan, status, journals and nodes", errors.New("the file does not say where the estate is"))
	} else {
		g.archive.Secrets.Join(addons.Secrets(s.Estate))
		g.part(ctx, "journals", func(ctx context.Context) error { return g.journals(ctx, s) })
		g.estate(ctx, s, need)
		_ = s.Close()
	}
	g.archive.Add("messages.txt", g.messages.String(), nil)
	g.archive.Add("calls.log", g.calls.String(), nil)
}

// part runs one part with its own time limit, and notes why it fails. The failure may be a bug, which
// is when the archive matters most.
func (g *gathering) part(ctx context.Context, name string, read func(context.Context) error) {
	defer func() {
		if bug := recover(); bug != nil {
			g.archive.Missing(name, fmt.Errorf("bastide has a bug: %v\n%s", bug, debug.Stack()))
		}
	}()
	ctx, cancel := context.WithTimeout(ctx, partTimeout)
	defer cancel()
	g.archive.Missing(name, read(ctx))
}

// openMost opens as much of the file as is valid. The session is nil if nothing is.
func (g *gathering) openMost() (*session.Session, estate.Need) {
	for _, need := range []estate.Need{estate.Everything, estate.Layout, estate.Place} {
		c := g.Config
		c.Need, c.Notice = need, g.messages.add
		c.Note = func(node, text string) { g.messages.add(node + ": " + text) }
		s, err := session.Open(c)
		if err == nil {
			s.KeepClosed()
			return s, need
		}
		if need == estate.Everything {
			g.archive.Missing("a valid file", err)
		}
	}
	return nil, estate.Place
}

func (g *gathering) journals(ctx context.Context, s *session.Session) error {
	kept, err := s.Store()
	if err != nil {
		return err
	}
	sealed, err := kept.Journals(ctx, mostJournals)
	if err != nil || len(sealed) == 0 {
		return err
	}
	bundle, err := s.Bundle()
	if err != nil {
		return err
	}
	for _, j := range sealed {
		var lines []byte
		if j.Err == nil {
			lines, j.Err = bundle.Decrypt(j.Encrypted)
		}
		g.archive.Add("journals/"+strings.TrimSuffix(j.Name, ".age"), string(lines), j.Err)
	}
	return nil
}

// openCluster opens the way to the nodes. It needs no patch and no add-on, so it works when a mistake in them
// stops plan and status.
func openCluster(ctx context.Context, s *session.Session, v *session.Survey) (*talos.Cluster, error) {
	err := s.Connect(ctx, v)
	if err != nil {
		bare := *v.Estate
		bare.Kubernetes.APIServer.AuditWebhook = nil
		bare.Talos.Patches = estate.Patches{}
		bare.Kubernetes.APIServer.AuditPolicy = ""
		bare.Kubernetes.Admission = nil
		v.Estate = &bare
		err = s.Connect(ctx, v)
	}
	return v.Cluster, err
}

// estate adds plan, status and nodes. If the estate cannot be read whole, it adds what Scaleway and
// the nodes say by themselves.
func (g *gathering) estate(ctx context.Context, s *session.Session, need estate.Need) {
	if need == estate.Place {
		g.archive.Missing("plan, status and nodes", errors.New("they need a valid file"))
		return
	}
	var v *session.Survey
	var troubled []string
	whole := false
	g.part(ctx, "status and the cluster's part of the plan", func(ctx context.Context) error {
		st, err := status.Read(ctx, operation.Env{Session: s})
		if err != nil {
			return err
		}
		shown := status.Judge(s.Estate.Name, st)
		shown.Verbose = true
		g.printed("status", func(p ui.Printer) { p.Status(shown) })
		v = st.Survey
		troubled = troubledNodes(st, shown)
		whole = true
		return nil
	})
	g.part(ctx, "plan", func(ctx context.Context) (err error) {
		if v == nil {
			if v, err = s.SurveyCloud(ctx, session.Request{Created: true}); err != nil {
				v = nil
				return err
			}
		}
		g.printed("plan", func(p ui.Printer) { p.Plan(v.Plan(), nil) })
		return nil
	})
	g.part(ctx, "nodes", func(ctx context.Context) error {
		switch {
		case v == nil:
			return errors.New("their addresses are at Scaleway, which could not be read")
		case !v.Inventory.HasServers():
			return nil
		case v.NoAccess != nil:
			return v.NoAccess
		}
		c, err := openCluster(ctx, s, v)
		if err != nil {
			return err
		}
		if !whole { // without a status, any node may have a problem
			troubled = g.nodes(ctx, c, v.Live)
		}
		if len(troubled) > mostNodes {
			troubled, err = troubled[:mostNodes],
				fmt.Errorf("only %d nodes have logs here; these have none: %s", mostNodes, strings.Join(troubled[mostNodes:], ", "))
		}
		evidence, hidden := c.Logs().Evidence(ctx, troubled)
		g.archive.Secrets.Join(hidden) // the status quotes logs too
		for _, e := range evidence {
			if e.Err != nil && s.Estate.Admin.TalosAPI == estate.TalosAPIOnDemand {
				err = fmt.Errorf("admin.talosApi is onDemand, and support opens no port; for logs, run `%s`",
					advice.Bastide("door", advice.Env, "--").With(advice.Bastide("support", advice.Env)...))
			}
			g.archive.Add("nodes/"+e.Name, e.Text, e.Err)
		}
		return err
	})
}

// nodes adds what each node says of itself, and returns all names, those with a problem first.
func (g *gathering) nodes(ctx context.Context, c *talos.Cluster, cloud plan.Live) []string {
	var first, last []string
	var text strings.Builder
	for _, n := range c.Nodes(ctx, c.Off(cloud)...) {
		fmt.Fprintf(&text, "%s %s %s %s %s %s\n", n.Name, n.Address, n.State, n.Stage, n.Version, n.Problem)
		if n.State != reach.Ours || n.Problem != "" {
			first = append(first, n.Name)
		} else {
			last = append(last, n.Name)
		}
	}
	g.archive.Add("nodes.txt", text.String(), nil)
	return append(first, last...)
}

// troubledNodes names the nodes that have a problem in Talos, etcd or Kubernetes, fail a check, or are
// cordoned, as after a drain that failed.
func troubledNodes(st *status.Status, shown ui.Status) []string {
	var out []string
	for _, n := range shown.Nodes {
		cordoned := slices.ContainsFunc(st.Kubernetes, func(k kube.Node) bool { return k.Name == n.Name && !k.Schedulable })
		if !n.OK || cordoned ||
			slices.ContainsFunc(talos.Failed(st.Checks), func(c talos.Check) bool { return c.Node == n.Name }) ||
			(shown.Etcd != nil && slices.ContainsFunc(shown.Etcd.Members, func(m ui.EtcdMember) bool {
				return m.Name == n.Name && !m.Healthy
			})) {
			out = append(out, n.Name)
		}
	}
	return out
}

// printed adds what a command would print, as text and as JSON.
func (g *gathering) printed(name string, show func(ui.Printer)) {
	for _, format := range []string{"txt", "json"} {
		var b bytes.Buffer
		show(ui.New(ui.Options{Out: &b, Err: &b, JSON: format == "json", Width: 160, Environment: g.env,
			Redactor: g.Redactor}))
		g.archive.Add(name+"."+format, b.String(), nil)
	}
}

// versionsText has the versions of this program and its libraries, and the names of its variables
// that are set. The versions of the nodes are in the status.
func versionsText(version string) string {
	var b strings.Builder
	fmt.Fprintf(&b, "bastide %s (%s, %s/%s)\ntime %s\n", version, runtime.Version(), runtime.GOOS, runtime.GOARCH,
		time.Now().Format(time.RFC3339))
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, m := range info.Deps {
			if slices.ContainsFunc([]string{"/machinery", "/scaleway-sdk-go", "/client-go", "helm.sh/", "/minio-go"},
				func(part string) bool { return strings.Contains(m.Path, part) }) {
				fmt.Fprintf(&b, "%s %s\n", m.Path, m.Version)
			}
		}
	}
	for _, entry := range slices.Sorted(slices.Values(os.Environ())) {
		name, value, _ := strings.Cut(entry, "=")
		if value != "" && (strings.HasPrefix(name, "SCW_") || strings.HasPrefix(name, "BASTIDE_") ||
			name == "SSH_AUTH_SOCK" || strings.HasSuffix(strings.ToUpper(name), "_PROXY")) {
			fmt.Fprintf(&b, "%s is set\n", name)
		}
	}
	return b.String()
}
