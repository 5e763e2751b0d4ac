package estate

import (
	"maps"
	"slices"
	"strings"
)

// doubtfulFields work in two estates at once, but tie them together.
var doubtfulFields = []struct{ path, why, hint string }{
	{"scaleway.project", "the API keys of each estate reach the other", "write a project of its own"},
	{"network.vpc", "two estates in one VPC cannot have the same range", "write a network.cidr of its own"},
	{"admin.cidrs", "the same addresses may come in", "list those of this estate"},
	{kubernetesRanges, "the same addresses may call Kubernetes", "list those of this estate"},
	{"admin.sshKeys", "the same SSH keys may come in", "list those of this estate"},
	{"people", "they have the same rights here", "remove those who should not"},
	{"kubernetes.oidc", "the same tokens are valid in both clusters", "write a clientID of its own"},
	{"kubernetes.apiServer.auditWebhook", "both audit logs go to one receiver", "write a url of its own"},
	{"talos.snapshot", "both estates need that snapshot of a disk", "check that this project has it"},
	{"store.replica", "one key reaches the copies of both estates", "write a bucket of its own"},
	{"dns.zone", "both estates write records there", "check the new names in the file"},
	{"addons.charts", "a new version there changes both estates", "copy the list, to try each version in one first"},
	{"gitops", "both clusters run the same applications", "write a path or revision of its own"},
	{"maintenance.alerts", "both estates report to the same receivers", "write addresses of its own"},
}

// receiversAreSecrets says that all receivers are in secrets.values, for which Inherited has its own lines.
func (e *Estate) receiversAreSecrets() bool {
	a := e.Maintenance.Alerts
	literal := func(to Address) bool {
		_, is := to.Variable()
		return to != "" && !is
	}
	return e.Maintenance.InCluster && !slices.ContainsFunc([]Address{a.Alertmanager, a.Webhook, a.Heartbeat}, literal)
}

// Inherited lists what the finished estate has from its base, although it may need its own.
func (d *Draft) Inherited(e *Estate) (out Problems) {
	add := func(path, why, hint string) {
		if valueAtPath(d.base, path) != nil && valueAtPath(d.own, path) == nil {
			out = append(out, Problem{Path: path, What: "is inherited", Why: why, Hint: hint})
		}
	}
	var admins []string
	for _, p := range e.People {
		if p.Admin() {
			admins = append(admins, p.Name)
		}
	}
	for _, f := range doubtfulFields {
		if f.path == "people" && len(admins) > 0 {
			f.why += ", and " + strings.Join(admins, ", ") + " can open the new secrets.age"
		}
		if f.path != "maintenance.alerts" || !e.receiversAreSecrets() {
			add(f.path, f.why, f.hint)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(e.Secrets.Values)) {
		if source := e.Secrets.Values[name].SecretManager; source != "" {
			add("secrets.values."+name, "both estates read "+source, "name a secret of its own")
		} else {
			add("secrets.values."+name, "it has no value here yet", "store one before the first up")
		}
	}
	return out
}
