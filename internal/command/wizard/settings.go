package wizard

import (
	"context"

	"bastide/internal/estate"
	"bastide/internal/ui"
)

// Setting is a flag of init, and the question that the flag answers.
type Setting struct {
	Flag, Usage string
	Values      []string // for shell completion

	field      func(*answers) *string
	title, why string                                     // empty if only the flag sets it
	offer      func(*wizard, context.Context) []ui.Choice // the first is the default; optional
	applies    func(*wizard) bool                         // if it does not, the answer stays as it is; optional
	matters    func(*wizard) bool                         // if it does not, the first offer is taken; optional
	optional   bool                                       // see askOpenQuestions
	receiver   bool                                       // its answer is a secret URL
}

// Settings are in the order of the questions.
var Settings = []Setting{
	{Flag: "name", Usage: "name of the estate (default: that of the folder)",
		field: func(a *answers) *string { return &a.Name }},
	{Flag: "preset", Values: presetNames(),
		Usage: "size of the estate: standard (5 private nodes, the default), small (2 private nodes), " +
			"single (1 public node) or custom; other flags override it",
		field: func(a *answers) *string { return &a.Preset }, offer: (*wizard).presets, applies: (*wizard).lacksShape,
		title: "Which cluster do you want?",
		why:   "You can add nodes later, but a public cluster cannot become private."},
	{Flag: "from", Usage: "kind of estate: private or public (default private)",
		Values: []string{estate.ModePrivate, estate.ModePublic},
		field:  func(a *answers) *string { return &a.Mode }, offer: (*wizard).modes, applies: (*wizard).isCustom,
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
		field: func(a *answers) *string { return &a.ControlPlanes }, applies: (*wizard).isCustom,
		title: "How many control plane nodes?",
		why:   "With 3, the cluster survives the loss of one of them; 1 is enough for a trial."},
	{Flag: "control-plane-type",
		Usage: "Instance type of the control plane (default PLAY2-NANO, if stock and quota allow)", Values: controlPlaneTypes,
		field: func(a *answers) *string { return &a.ControlPlaneType },
		offer: (*wizard).controlPlaneTypes, matters: (*wizard).isCustom,
		title: "Which Instance type for the control plane?",
		why:   "These nodes run etcd and the Kubernetes API; 4 GiB suit a small cluster."},
	{Flag: "workers", Usage: "number of workers; with 0, the control plane runs your applications (default 2)",
		field: func(a *answers) *string { return &a.Workers }, applies: (*wizard).isCustom,
		title: "How many workers?",
		why:   "With two or more, your applications keep running while one reboots. With 0, they run on the control plane."},
	{Flag: "tenant", Usage: "namespace of a first tenant, whose pods run in gVisor on one more worker (default none)",
		field: func(a *answers) *string { return &a.Tenant }, offer: offerNone("the cluster runs only your own code"),
		applies: (*wizard).isCustom,
		title:   "Which namespace will run untrusted workloads?",
		why:     "Its pods run in gVisor on one more worker, and reach only each other and the internet."},
	{Flag: "worker-type", Usage: "Instance type of the workers (default PLAY2-MICRO, if stock and quota allow)",
		Values:  workerTypes,
		field:   func(a *answers) *string { return &a.WorkerType },
		offer:   (*wizard).workerTypes,
		applies: func(w *wizard) bool { return w.HasWorkers() || w.HasTenant() },
		matters: (*wizard).isCustom,
		title:   "Which Instance type for the workers?",
		why:     "Workers run your applications; you can change their type later."},
	{Flag: "admin", Values: []string{caller},
		Usage: "public IPv4 addresses or ranges of the admins, separated by commas; " +
			"the word caller lets each command admit its own address (default: a placeholder)",
		field: func(a *answers) *string { return &a.Admin }, offer: (*wizard).admins,
		title: "What is your public IP address?",
		why:   "Admin access is limited to this address or range. bastide does not look it up."},
	{Flag: "address-url",
		Usage: "with --admin caller, an HTTPS URL that answers with the caller's IPv4 address (default none)",
		field: func(a *answers) *string { return &a.AddressURL }, offer: offerNone("you give each command your address"),
		applies: func(w *wizard) bool { return w.AdmitsCaller() }, optional: true,
		title: "Which URL tells a command its public address?",
		why:   "Enter an HTTPS URL that answers with only your IPv4 address. Its answer decides who is admitted."},
	{Flag: "ssh-key", Usage: "public SSH key, its file, or new (default: yours in ~/.ssh, or a new one)",
		field: func(a *answers) *string { return &a.SSHKey }, offer: (*wizard).sshKeys,
		matters: func(w *wizard) bool { return w.Mode != estate.ModePublic || w.MetalWorkers() },
		title:   "Which public SSH key?",
		why:     "bastide uses it to log in to the gateway or the server on which it installs Talos."},
	{Flag: "host", Usage: "name that the edge serves with HTTPS, such as app.example.org (default none)",
		field: func(a *answers) *string { return &a.Host }, offer: offerNone("no HTTPS host; you can add one later"),
		title: "Which host should the cluster serve over HTTPS?",
		why:   "Enter a name such as app.example.org, at any DNS provider."},
	{Flag: "dns-zone", Usage: "DNS zone of --host at Scaleway, or elsewhere (default: its registered domain)",
		field: func(a *answers) *string { return &a.DNSZone }, offer: (*wizard).dnsZones,
		applies: func(w *wizard) bool { return w.Serves() }, optional: true,
		title: "Where is that host's DNS zone?", why: "Choose one, or enter the name of its zone at Scaleway."},
	{Flag: "postgres", Usage: "name of a managed PostgreSQL database and its user, in a private estate (default none)",
		field: func(a *answers) *string { return &a.Postgres }, offer: offerNone("no database; you can add one later"),
		applies: func(w *wizard) bool { return w.Mode != estate.ModePublic }, optional: true,
		title: "Optional: which PostgreSQL database?",
		why:   "Enter a name such as app to get a small managed database, which the backups include."},
	{Flag: "alerts", Usage: "URL of a webhook that gets the estate's alerts (default none)", receiver: true,
		field: func(a *answers) *string { return &a.Alerts }, offer: offerNone("you are not notified of problems"),
		optional: true,
		title:    "Optional: where should alerts go?",
		why:      "Paste a webhook URL, for example from Slack, Discord, Teams or Google Chat. It is stored encrypted."},
	{Flag: "heartbeat", Usage: "URL that the estate calls every few minutes (default none)", receiver: true,
		field: func(a *answers) *string { return &a.Heartbeat }, offer: offerNone("you are not notified of a total outage"),
		optional: true,
		title:    "Optional: where should the heartbeat go?",
		why:      "Paste the URL of a service that warns you when the calls stop. It is stored encrypted."},
}

func offerNone(note string) func(*wizard, context.Context) []ui.Choice {
	return func(*wizard, context.Context) []ui.Choice { return []ui.Choice{{Value: none, Note: note}} }
}

func (w *wizard) dnsZones(context.Context) []ui.Choice {
	return []ui.Choice{
		{Value: w.ZoneOfHost(), Note: "at Scaleway; bastide creates the record"},
		{Value: elsewhere, Note: "at another provider; bastide tells you which record to create"},
	}
}
