// Package wizard writes a new environment: it asks a few questions, offers what the account has, and
// creates the file, the keys and the secrets bundle. It only reads from Scaleway, and replaces no file.
package wizard

import (
	"context"
	"fmt"
	"slices"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/price"
	"bastide/internal/scaleway/api"
	"bastide/internal/ui"
)

// Config names the folder and says how to reach the user and Scaleway.
type Config struct {
	Dir     string
	Home    string
	Extends string            // the base of a second environment; then nothing is asked
	Given   map[string]string // answers by the name of their flag
	API     api.Options       // without an estate
	// Ask asks until accept takes an answer; nil takes the defaults.
	Ask    func(ctx context.Context, q ui.Question, accept func(string) error) error
	Notice func(string)
	// LookupEnv reads the environment, which can name mirrors.
	LookupEnv func(string) (string, bool)
}

// Setting is a flag of init, and the question that the flag answers.
type Setting struct {
	Flag, Usage string
	Values      []string // for shell completion

	field      func(*answers) *string
	title, why string                                     // empty if only the flag sets it
	offer      func(*wizard, context.Context) []ui.Choice // the first is the default; optional
	receiver   bool                                       // it is asked only for an estate with the pod
}

// Settings are in the order of the questions.
var Settings = []Setting{
	{Flag: "name", Usage: "name of the estate (default: that of the folder)",
		field: func(a *answers) *string { return &a.Name }},
	{Flag: "from", Usage: "kind of estate: private or public (default private)",
		Values: []string{estate.ModePrivate, estate.ModePublic},
		field:  func(a *answers) *string { return &a.Mode }, offer: (*wizard).modes,
		title: "Private or public?", why: "This decides how nodes reach each other, and it cannot change later."},
	{Flag: "project",
		Usage: "ID of the Scaleway project (default: that of your settings or API key, or a placeholder)",
		field: func(a *answers) *string { return &a.Project }, offer: (*wizard).projects,
		title: "Which Scaleway project?", why: "The project with this ID owns all resources and pays for them."},
	{Flag: "zone", Usage: "zone of the nodes (default: that of your settings, or fr-par-1, if stock and quota allow)",
		Values: estate.Zones(),
		field:  func(a *answers) *string { return &a.Zone }, offer: (*wizard).zones,
		title: "Which zone?", why: "Choose one near your users: to change the region later, you rebuild the estate."},
	{Flag: "control-planes", Usage: "number of control plane nodes (default 3)", Values: []string{"1", "3", "5", "7"},
		field: func(a *answers) *string { return &a.ControlPlanes },
		title: "How many control plane nodes?",
		why:   "With 3, the cluster survives the loss of one of them; 1 is enough for a trial."},
	{Flag: "control-plane-type",
		Usage: "Instance type of the control plane (default PLAY2-NANO, if stock and quota allow)", Values: controlPlaneTypes,
		field: func(a *answers) *string { return &a.ControlPlaneType },
		offer: (*wizard).controlPlaneTypes,
		title: "Which Instance type for the control plane?",
		why:   "These nodes run etcd and the Kubernetes API; 4 GiB suit a small cluster."},
	{Flag: "worker-type", Usage: "Instance type of the workers (default PLAY2-MICRO, if stock and quota allow)",
		Values: workerTypes,
		field:  func(a *answers) *string { return &a.WorkerType },
		offer:  (*wizard).workerTypes,
		title:  "Which Instance type for the workers?",
		why:    "Workers run your applications; you can change their type later."},
	{Flag: "workers", Usage: "number of workers; with 0, the control plane runs your applications (default 2)",
		field: func(a *answers) *string { return &a.Workers },
		title: "How many workers?",
		why:   "With two or more, your applications keep running while one reboots. With 0, they run on the control plane."},
	{Flag: "admin", Usage: "public IPv4 addresses or ranges of the admins, separated by commas (default: a placeholder)",
		field: func(a *answers) *string { return &a.Admin },
		offer: func(*wizard, context.Context) []ui.Choice { return []ui.Choice{placeholder} },
		title: "What is your public IP address?",
		why:   "Admin access is limited to this address or range. bastide does not look it up."},
	{Flag: "ssh-key", Usage: "public SSH key, its file, or new (default: yours in ~/.ssh, or a new one)",
		field: func(a *answers) *string { return &a.SSHKey }, offer: (*wizard).sshKeys,
		title: "Which public SSH key?",
		why:   "bastide uses it to log in to the gateway and to install Elastic Metal servers."},
	{Flag: "dns-zone", Usage: "DNS zone of --host at Scaleway, or elsewhere (default: its registered domain)",
		field: func(a *answers) *string { return &a.DNSZone }},
	{Flag: "host", Usage: "name that the edge serves with HTTPS, such as app.example.org (default none)",
		field: func(a *answers) *string { return &a.Host }, offer: offerNone("no HTTPS host; you can add one later"),
		title: "Which host should the cluster serve over HTTPS?",
		why: "Enter a name such as app.example.org whose DNS zone is at Scaleway. For DNS at another provider, " +
			"run init with --dns-zone elsewhere."},
	{Flag: "tenant", Usage: "namespace of a first tenant, whose pods run in gVisor on one more worker (default none)",
		field: func(a *answers) *string { return &a.Tenant }, offer: offerNone("the cluster runs only your own code"),
		title: "Which namespace will run untrusted workloads?",
		why:   "Its pods run in gVisor on one more worker, and reach only each other and the internet."},
	{Flag: "alerts", Usage: "URL of a webhook that gets the estate's alerts (default none)", receiver: true,
		field: func(a *answers) *string { return &a.Alerts }, offer: offerNone("you are not notified of problems"),
		title: "Optional: where should alerts go?",
		why:   "Paste a webhook URL, for example from Slack, Discord, Teams or Google Chat. It is stored encrypted."},
	{Flag: "heartbeat", Usage: "URL that the estate calls every few minutes (default none)", receiver: true,
		field: func(a *answers) *string { return &a.Heartbeat }, offer: offerNone("you are not notified of a total outage"),
		title: "Optional: where should the heartbeat go?",
		why:   "Paste the URL of a service that warns you when the calls stop. It is stored encrypted."},
}

func offerNone(note string) func(*wizard, context.Context) []ui.Choice {
	return func(*wizard, context.Context) []ui.Choice { return []ui.Choice{{Value: none, Note: note}} }
}

// Result is a new environment.
type Result struct {
	Estate *estate.Estate
	Files  []File
	Bill   price.Bill
	// Inherited is what a second environment has from its base, and perhaps should not.
	Inherited estate.Problems
}

type wizard struct {
	Config
	answers
	account
}

// Run asks all questions, and only then writes.
func Run(ctx context.Context, c Config) (*Result, error) {
	f, err := openFolder(c.Dir)
	if err != nil {
		return nil, err
	}
	w := &wizard{Config: c, answers: defaults(c.Dir, f.recipient)}
	var open []Setting
	for _, s := range Settings {
		if value, given := c.Given[s.Flag]; given {
			if err := w.set(s, value); err != nil {
				return nil, outcome.Refuse("--"+s.Flag+" cannot be used", "", "").Because(err)
			}
		} else if s.title != "" && !s.receiver {
			open = append(open, s)
		}
	}
	if c.Extends != "" {
		return w.extend(f)
	}
	if !w.HasWorkers() && !w.HasTenant() {
		open = slices.DeleteFunc(open, func(s Setting) bool { return s.Flag == "worker-type" })
	}

	w.warnOfEmptyReceivers()
	takeVersions := w.askForVersions(ctx)
	w.connect()
	for i, s := range open {
		if err := w.ask(ctx, s, fmt.Sprintf("%d/%d %s", i+1, len(open), s.title)); err != nil {
			return nil, err
		}
	}
	if len(open) > 0 { // flags that answer all other questions come from a script
		if err := w.askForReceivers(ctx); err != nil {
			return nil, err
		}
	}
	takeVersions()
	return w.finish(ctx, f)
}

// set takes an answer if the file is valid with it.
func (w *wizard) set(s Setting, value string) error {
	next, err := w.with(s, value)
	if err == nil {
		w.answers = next
	}
	return err
}

func (w *wizard) with(s Setting, value string) (answers, error) {
	next := w.answers
	*s.field(&next) = value
	next.respell()
	return next, next.check(w.Home)
}

func (w *wizard) ask(ctx context.Context, s Setting, title string) error {
	q := ui.Question{Title: title, Why: s.why, Default: *s.field(&w.answers)}
	if s.offer != nil {
		q.Choices = slices.DeleteFunc(s.offer(w, ctx), func(c ui.Choice) bool {
			_, err := w.with(s, c.Value)
			return err != nil
		})
	}
	if len(q.Choices) > 0 {
		q.Default = q.Choices[0].Value
	}
	if w.Ask == nil {
		return w.set(s, q.Default)
	}
	return w.Ask(ctx, q, func(value string) error { return w.set(s, value) })
}

func (w *wizard) finish(ctx context.Context, f *folder) (*Result, error) {
	if w.DNSZone != "" && !w.Serves() {
		return nil, outcome.Refuse("--dns-zone requires a host", "the estate has no host",
			"add --host with a name in that zone")
	}
	if err := w.inlineDefaultKey(w.Home); err != nil {
		return nil, err
	}
	text, e, err := w.file()
	if err != nil {
		return nil, err
	}
	g, err := blueprint.Build(e, nil, nil)
	if err != nil {
		return nil, outcome.Refuse("cannot plan such an estate", "", "run the command again with other answers").Because(err)
	}
	for _, p := range w.allowance(ctx).Advise(e.Nodes(), w.readRoom(ctx)) {
		w.Notice("warning: " + p.String())
	}
	if !w.HasWorkers() {
		w.Notice(withoutWorkers(e))
	}

	bill := price.Make(g, nil, w.prices(ctx))
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	f.values = w.Receivers()
	files, err := f.write(text, e, w.SSHKey == newKey)
	return &Result{Estate: e, Files: files, Bill: bill}, err
}

// withoutWorkers says what an estate gives up if its control plane runs the applications.
func withoutWorkers(e *estate.Estate) string {
	text := "your applications share their nodes with etcd and the cluster's keys, " +
		"and nothing reboots a dead node of the control plane."
	if e.Public() {
		text += " The HTTPS proxy faces the internet on those same nodes."
	}
	if e.ControlPlane.Count == 1 {
		text += " With one node, each reboot is an outage, and only a heartbeat can tell you that the node has died."
	}
	return text
}
