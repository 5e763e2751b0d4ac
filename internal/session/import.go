package session

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"bastide/internal/blueprint"
	"bastide/internal/door"
	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/shell"
	"bastide/internal/plan"
	"bastide/internal/plan/run"
	"bastide/internal/scaleway"
)

// Import is what the estate would take over, and what up would find afterwards.
type Import struct {
	scaleway.Import
	After   *Survey // nil if there is nothing to import
	Refusal error   // why up would harm the cluster, or could not work on it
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

// PlanImport matches the project's resources with the file, and reads the estate as if they were its own.
// chosen has IDs by step.
func (s *Session) PlanImport(ctx context.Context, chosen map[string]string) (i Import, err error) {
	if err := s.mayImport(); err != nil {
		return i, err
	}
	cloud, err := s.Cloud(ctx)
	if err != nil {
		return i, err
	}
	g, err := s.graph(nil)
	if err != nil {
		return i, err
	}
	if i.Import, err = cloud.Match(ctx, g, chosen); err != nil || len(i.Matches) == 0 {
		return i, err
	}
	s.assumed = cloud.Assuming(i.Import)
	defer func() { s.assumed = nil }()
	v, err := s.survey(ctx)
	if v != nil && errors.Is(v.shut, door.ErrNotAccepted) { // the usual advice is up, which would create a second estate
		gateway, zone, _ := v.Inventory.Gateway()
		return i, outcome.Refuse("cannot reach the nodes", "the bastion accepted none of your SSH keys",
			fmt.Sprintf("add your key to the project, run `scw vpc-gw gateway refresh-ssh-keys-v2 %s zone=%s`, and %s", shell.Word(gateway), shell.Word(zone), ownKey))
	}
	if err != nil {
		return i, err
	}
	if shut, ok := errors.AsType[*outcome.Error](v.shut); ok {
		return i, outcome.CannotTell(shut.What, shut.Why, "make sure that the gateway's bastion allows your address, then run the command again")
	}
	p := v.Plan()
	i.After, i.Refusal = v, cmp.Or(v.wrongCluster, s.checkValues(p), checkAddOns(v, p), v.Cluster.Importable(ctx), run.Blocked(p))
	return i, nil
}

func (s *Session) mayImport() error {
	if s.Estate.Public() || s.Estate.HasMetal() {
		return outcome.Refuse(s.Estate.Name+" cannot be imported", "import knows only private estates of Instances",
			"create a new estate with bastide up, and move the workloads")
	}
	there, err := s.Vault().Exists()
	if err == nil && !there {
		return outcome.Refuse("there is no secrets bundle", "import needs the secrets of the existing cluster to read its nodes",
			"run bastide secrets import "+s.config.Path+" FILE")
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
	blueprint.KindPostgres: {"engine": "services.postgres.engine", "type": "services.postgres.type", "size": "services.postgres.volume.size",
		"iops": "services.postgres.volume.iops", "high availability": "services.postgres.highAvailability",
		"backup": "services.postgres.backup (everyHours, keepDays, disabled)"},
	blueprint.KindSecret: {"protected": "protected"},
}

// checkValues refuses a file with other values than the resources have. A default must not resize a database.
func (s *Session) checkValues(p plan.Plan) error {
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
	return outcome.Refuse("the file has other values than the resources", "describe what exists first, and change it after the import", "set "+strings.Join(lines, "; "))
}

// checkAddOns refuses to put a second network plug-in, cloud controller or storage driver into a running cluster.
func checkAddOns(v *Survey, p plan.Plan) error {
	_, runs := v.Live.Get(blueprint.ID(blueprint.KindEtcdBootstrap, p.Estate))
	for _, a := range p.Actions {
		single := slices.Contains([]string{estate.CiliumName, estate.CloudControllerName, estate.StorageName}, a.Step.Name)
		if runs && single && a.Step.Kind == blueprint.KindAddOn && a.Op != plan.Keep {
			return outcome.Refuse("up would install the add-on "+a.Step.Name, "the cluster may have its own, and two would work against each other",
				"write `addons: {defaults: false}` into the file, and do not enable that add-on")
		}
	}
	return nil
}

// Import gives the matches the estate's tags.
func (s *Session) Import(ctx context.Context, i Import, report func(run.Event)) error {
	if i.Refusal != nil {
		return i.Refusal
	}
	if err := s.each(ctx, i.Plan(), report, func(ctx context.Context, a plan.Action) error {
		return s.cloud.Tag(ctx, i.Matches[slices.IndexFunc(i.Matches, func(m scaleway.Match) bool { return m.Step == a.Step.ID })])
	}); err != nil {
		return err
	}
	return s.cloud.EndImport(ctx, i.Import)
}

// checkImported refuses an estate whose import was interrupted.
func (s *Session) checkImported(inv *scaleway.Inventory) error {
	if inv.Importing {
		return outcome.Refuse("the import of "+s.Estate.Name+" is not finished", "some resources still lack their tags, and up would create them again",
			"run bastide import "+s.config.Path)
	}
	return nil
}
