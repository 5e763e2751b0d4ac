package team

import (
	"context"
	"slices"

	"bastide/internal/door"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/vault"
)

// In a temporary checkout, the plan has no step that writes a file. Rights in Kubernetes and SSH keys still change, and
// the files wait for a person, or for a job that commits them.

func (t *Layer) temporary() bool { return t.User.Vault().Temporary }

// leaveToPerson says which file is out of date.
func (t *Layer) leaveToPerson(what string, command advice.Command) {
	t.pending(advice.Sayf("%s; this checkout is temporary, so run `%s` in your own, and commit the result", what,
		command).Text)
}

// isRetired reports whether an earlier run has taken the rights of a key away.
func isRetired(ledger vault.Ledger, ageKey string) bool {
	have, _ := ledger.Find(ageKey)
	return have.State == vault.Removed
}

// NewAdmins names the admins that secrets rekey has added since the last up. The team may be nil.
func (t *Layer) NewAdmins() []string {
	if t == nil || t.Rotating || !slices.ContainsFunc(t.Memory.current().Keys, isAdmin) {
		return nil
	}
	return t.User.Vault().Admins().Where(func(k vault.KeyRecord) bool {
		_, known := t.Memory.current().Keys.Find(k.Digest)
		return !known
	}).Names()
}

func isAdmin(k vault.KeyRecord) bool { return k.Use == vault.AdminKey && k.State == "" }

// observeRekeyed finds the admins that secrets rekey has removed since the last up. No step is left for them.
func (t *Layer) observeRekeyed() {
	left := t.User.Vault().Ledger().Where(func(k vault.KeyRecord) bool {
		recorded, _ := t.Memory.current().Keys.Find(k.Digest)
		return isAdmin(recorded) && !isAdmin(k)
	}).Names()
	if len(left) > 0 && !t.Rotating {
		t.adminLeft = true
		t.adviseAnyway(slices.Concat(t.adviseRotation(StillKnown(vault.Turnover{Left: left})), t.aboutLeftAdmins(left)))
	}
}

// adviseAnyway gives advice that belongs to no step. The next survey may no longer know it, so Afterwards has it too.
func (t *Layer) adviseAnyway(lines []string) {
	t.live.Pending = append(t.live.Pending, lines...)
	t.withoutStep = append(t.withoutStep, lines...)
}

// refreshForLeavers does for a plan without steps of files what Apply does for those.
func (t *Layer) refreshForLeavers(ctx context.Context, p plan.Plan) {
	recorded := t.Memory.current().Keys
	leaves := slices.ContainsFunc(t.ledger, func(k vault.KeyRecord) bool {
		have, known := recorded.Find(k.Digest)
		return known && have.State == "" && k.State != ""
	})
	if !leaves || ChangesFiles(p) || t.Restoring || !t.Inventory.HasServers() {
		return
	}
	if err := t.Cloud.RefreshBastions(ctx); err != nil { // it must not delay the rest of a revocation
		t.Memory.Notice("the bastion may still accept SSH keys that the project no longer has: " + err.Error() +
			"; run `scw vpc-gw gateway refresh-ssh-keys` for it")
	}
}

// bastion is the host key that a temporary checkout has met.
type bastion struct {
	Gateway string `json:"gateway"` // its ID
	HostKey string `json:"hostKey"`
}

// HostKey returns what the bucket remembers for a gateway, or "".
func (m *Memory) HostKey(gatewayID string) string {
	if b := m.current().Bastion; b != nil && b.Gateway == gatewayID {
		return b.HostKey
	}
	return ""
}

// RecordHostKey keeps the bastion's host key for later jobs. The caller holds the lock. The team may be nil.
func (t *Layer) RecordHostKey(ctx context.Context, known plan.Known) {
	if t == nil || !t.temporary() {
		return
	}
	gateway, _ := known.Get(blueprint.ID(blueprint.KindGateway, blueprint.GatewayName(t.Estate.Name)))
	if key := door.RecordedKey(t.User.KnownHosts(), gateway.CloudID); key != "" {
		t.remember(ctx, nil, applying{bastion: &bastion{gateway.CloudID, key}})
	}
}

// leaveCredentials names a person whose file is missing or out of date.
func (t *Layer) leaveCredentials(name string, have, want vault.Issued, spec blueprint.Credentials) {
	if spec == specOf(have) {
		return
	}
	what := name + " needs new credentials"
	if rights := gainedRights(have, want); rights != "" {
		what += ", which give " + rights
	}
	if have.AgeKey != "" && have.AgeKey != want.AgeKey {
		what += " to another age key"
		t.adviseAnyway(t.stillValid("the earlier file of "+name, have))
	}
	t.leaveToPerson(what, advice.Up())
	if have.Talos && !want.Talos {
		t.adviseAnyway(lossOfTalos(name, have))
	}
}

// leaveOldFile names the file of a person who has left, or is an admin now.
func (t *Layer) leaveOldFile(name string, afterwards []string) {
	t.pending("nobody needs " + t.User.Vault().People().Path(name) + " any more; delete it, and commit that")
	if !isRetired(t.User.Vault().Ledger(), t.issued[name].AgeKey) {
		t.adviseAnyway(afterwards)
	}
}
