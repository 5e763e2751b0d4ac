package team

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/vault"
)

// recipients adds a step if the admins have changed. What this user cannot do stops no other work.
func (t *Layer) recipients() error {
	t.observeRekeyed()
	file := t.User.Vault()
	turnover, err := file.Turnover()
	// The header has to learn of a key that came back, or it would bar that key after the loss of the bucket.
	back := append(vault.KeysOf(t.Estate).Where(file.Former().Bars),
		t.Memory.Named().Where(t.Memory.current().Keys.Bars)...)
	readmitted := len(back) > 0 && len(Barred(t.Estate, file)) == 0
	if err != nil || (!turnover.Due() && !readmitted) {
		return err
	}
	const stays = "the secrets bundle is not encrypted to the admins of the file"
	switch unsealable := file.CanEncrypt(); {
	case t.temporary():
		t.adminLeft = t.adminLeft || len(turnover.Left) > 0
		what := stays
		if len(turnover.Left) > 0 {
			what += ", so these can still administer the cluster: " + strings.Join(turnover.Left, ", ")
		}
		t.leaveToPerson(what, advice.Bastide("secrets", "rekey", advice.Env))
		return nil
	case t.bundle == nil:
	case !file.Keeps(t.bundle):
		t.pending(fmt.Sprintf("%s, because your key is not among them; one of the others has to run `%s`; %s", stays,
			advice.Up(), vault.BothKeys))
		return nil
	case unsealable != nil:
		t.pending(stays + ": " + unsealable.Error() + "; " + vault.SealAdvice(unsealable))
		return nil
	}
	id := t.graph.AddFile(t.Estate.Name,
		blueprint.Recipients{Names: strings.Join(turnover.Want, ", "), Digest: vault.ShortDigest(file.Recipients...)})
	t.afterwards[id] = t.adviseRotation(StillKnown(turnover))
	admins := append(back.Where(func(k vault.KeyRecord) bool { return k.Use == vault.AdminKey }).Names(),
		turnover.Joined...)
	t.grant(id, "admin rights", slices.Compact(slices.Sorted(slices.Values(admins)))...)
	if turnover.Untold { // any of them may be new
		t.grant(id, "admin rights", turnover.Want...)
	}
	if len(turnover.Left) > 0 {
		t.adminLeft = true
		t.afterwards[id] = append(t.afterwards[id], t.aboutLeftAdmins(turnover.Left)...)
	}
	t.seen[id] = plan.Observed{Step: id, Settled: true,
		Why:    "the secrets bundle is encrypted again, to the admins of the file",
		Spec:   blueprint.Recipients{Names: cmp.Or(strings.Join(turnover.Have, ", "), "not recorded")},
		Detail: plan.Notes(t.afterwards[id]...)}
	return nil
}

// aboutLeftAdmins says how admins who have left may still reach the nodes.
func (t *Layer) aboutLeftAdmins(left []string) []string {
	names := strings.Join(left, ", ")
	lines := slices.Concat(t.unseenKey(names), t.openDoor(names, true))
	if others := t.unknownKeys(); len(others) > 0 {
		lines = append(lines, suspectKeys(others, t.userKeys())...)
	}
	return lines
}

// rekey writes the values first, as `secrets rekey` does.
func (t *Layer) rekey(ctx context.Context) error {
	b, err := t.User.Bundle()
	if err == nil {
		_, err = t.User.Vault().Values().Rekey(b)
	}
	if err == nil {
		err = t.User.Vault().Rekey(b)
	}
	if err != nil {
		return err
	}
	file := t.User.Vault()
	t.remember(ctx, append(file.Ledger(), file.Admins()...), applying{})
	return nil
}
