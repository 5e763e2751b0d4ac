// Package adopt is the command import: it takes over a cluster that OpenTofu or a person created.
//
// It only writes tags, and up makes all other changes. Its preview adds the future tags to Scaleway's
// listings, so the usual code makes the plan. The private network gets bastide:importing first and
// loses it last, because up would create the missing half of an estate again.
package adopt

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"bastide/internal/door"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/shell"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/run"
	"bastide/internal/scaleway"
	"bastide/internal/session"
)

// Options are the flags of import.
type Options struct {
	Dry    bool              // only show
	Chosen map[string]string // IDs by step
	Show   func(Import)
}

// Run gives the matching resources the estate's tags, and returns their number.
func Run(ctx context.Context, e operation.Env, o Options) (imported int, err error) {
	read := func(ctx context.Context) (Import, error) { return look(ctx, e.Session, o.Chosen) }
	if o.Dry {
		i, err := read(ctx)
		if err == nil {
			o.Show(i)
		}
		return 0, cmp.Or(err, i.Refusal)
	}
	resume := e.Command()
	for _, step := range slices.Sorted(maps.Keys(o.Chosen)) {
		resume += " --match " + shell.Word(step+"="+o.Chosen[step])
	}
	err = operation.Run(ctx, e, e.User, read, func(_ context.Context, i Import) (*operation.Proposal, error) {
		imported = len(i.Matches)
		return &operation.Proposal{Title: "import " + e.Estate.Name, Plan: i.Plan(), Resume: resume,
			Question: "Add the estate's tags to the matches? From then on, up can change them and destroy can delete them.",
			Show:     func() { o.Show(i) },
			Check:    func(context.Context) error { return i.Refusal },
			Apply:    func(ctx context.Context, report operation.Report) error { return tag(ctx, e.Session, i, report) },
		}, nil
	})
	return imported, err
}

// Import is what the estate would take over, and what up would find afterwards.
type Import struct {
	scaleway.Import
	After   *session.Survey // nil if there is nothing to import
	Refusal error           // why up would harm the cluster, or could not work on it
}

// Plan has a step for each match. The first one keeps up away, so all others wait for it.
func (i Import) Plan() (p plan.Plan) {
	var needs []string
	for _, m := range i.Matches {
		p.Actions = append(p.Actions, plan.Action{Op: plan.Update, Disruption: plan.None, Reason: "import " + m.ID,
			Step: blueprint.Step{ID: m.Step, Kind: m.Kind, Name: m.Name, Needs: needs}})
		needs = []string{i.Matches[0].Step}
	}
	return p
}

// look matches the project's resources with the file, and reads the estate as if they were its own.
// chosen has IDs by step.
func look(ctx context.Context, s *session.Session, chosen map[string]string) (i Import, err error) {
	if err := mayImport(s); err != nil {
		return i, err
	}
	cloud, err := s.Cloud(ctx)
	if err != nil {
		return i, err
	}
	if err := s.AskPrices(ctx); err != nil {
		return i, err
	}
	g, err := session.Draft(s.Estate)
	if err != nil {
		return i, err
	}
	if i.Import, err = cloud.Match(ctx, g, chosen); err != nil || len(i.Matches) == 0 {
		return i, err
	}
	v, err := s.Survey(ctx, session.Request{Assumed: cloud.Assuming(i.Import)})
	if err == nil && v.Cluster != nil && len(v.Cluster.EncryptedByUUID()) > 0 { // only the nodes know that
		i.MarkEncrypted(v.Cluster.EncryptedByUUID())
		v, err = s.Survey(ctx, session.Request{Assumed: cloud.Assuming(i.Import)})
	}
	if v != nil && errors.Is(v.Shut, door.ErrNotAccepted) { // the usual advice is up, which would create a second estate
		gateway, zone, _ := v.Inventory.Gateway()
		refresh := advice.Command{"scw", "vpc-gw", "gateway", "refresh-ssh-keys", gateway, "zone=" + zone}
		return i, outcome.Refuse("cannot reach the nodes", "the bastion accepted none of your SSH keys",
			advice.Sayf("add your key to the project, run `%s`, and %s", refresh, session.OwnKey))
	}
	if err != nil && (v == nil || v.WrongCluster == nil) {
		return i, err
	}
	if shut, ok := errors.AsType[*outcome.Error](v.Shut); ok {
		return i, outcome.CannotTell(shut.What, shut.Why,
			"make sure that the gateway's bastion allows your address, then run the command again")
	}
	p := v.Plan()
	i.After = v
	unfit := v.Cluster.Importable(ctx)
	i.Refusal = cmp.Or(v.WrongCluster, checkValues(s, p), unfit, run.Blocked(p))
	return i, s.ObserveTeam(v) // the first plan after the import has these steps too
}

func mayImport(s *session.Session) error {
	if s.Estate.Public() || s.Estate.HasMetal() {
		return outcome.Refuse(s.Estate.Name+" cannot be imported", "import knows only private estates of Instances",
			"create a new estate with bastide up, and move the workloads")
	}
	there, err := s.Vault().Exists()
	if err == nil && !there {
		return outcome.Refuse("there is no secrets bundle",
			"import needs the secrets of the existing cluster to read its nodes",
			advice.Sayf("run `%s`", advice.Bastide("secrets", "import", advice.Env, "FILE")))
	}
	return err
}

// fileKeys are the keys of the file for attributes that up cannot change, or only with an outage or for good, and
// for those that protect data.
var fileKeys = map[blueprint.Kind]map[string]string{
	blueprint.KindGateway:      {"type": "network.gateway.type"},
	blueprint.KindLoadBalancer: {"type": "api.loadBalancer"},
	blueprint.KindServer:       {"type": "type"},
	blueprint.KindVolume:       {"size": "disk.size", "iops": "disk.iops"},
	blueprint.KindPostgres: {"engine": "services.postgres.engine", "type": "services.postgres.type",
		"size": "services.postgres.volume.size",
		"iops": "services.postgres.volume.iops", "high availability": "services.postgres.highAvailability",
		"backup": "services.postgres.backup (everyHours, keepDays, disabled)"},
	blueprint.KindSecret: {"protected": "protected"},
}

// checkValues refuses a file with other values than the resources have. A default must not resize a database.
func checkValues(s *session.Session, p plan.Plan) error {
	var lines []string
	for _, a := range slices.Concat(p.Having(plan.Refuse), p.Having(plan.Update)) {
		for _, c := range a.Changes {
			key := fileKeys[a.Step.Kind][c.Attribute]
			if strings.HasSuffix(a.Step.Name, "-ephemeral") {
				key = strings.Replace(key, "disk.", "ephemeral.", 1)
			}
			line := key + " to " + c.Have
			if a.Step.Kind == blueprint.KindSecret {
				line += " for " + a.Step.ID
			}
			for _, n := range s.Estate.Nodes() {
				if n.Name == a.Step.Node {
					line += " under " + n.Section()
				}
			}
			if key != "" && !slices.Contains(lines, line) {
				lines = append(lines, line)
			}
		}
	}
	if len(lines) == 0 {
		return nil
	}
	return outcome.Refuse("the file has other values than the resources",
		"describe what exists first, and change it after the import", "set "+strings.Join(lines, "; "))
}

// tag gives the matches the estate's tags.
func tag(ctx context.Context, s *session.Session, i Import, report operation.Report) error {
	if i.Refusal != nil {
		return i.Refusal
	}
	cloud := i.After.Cloud
	if err := s.Each(ctx, i.Plan(), report, func(ctx context.Context, a plan.Action) error {
		return cloud.Tag(ctx,
			i.Matches[slices.IndexFunc(i.Matches, func(m scaleway.Match) bool { return m.Step == a.Step.ID })])
	}); err != nil {
		return err
	}
	return cloud.EndImport(ctx, i.Import)
}
