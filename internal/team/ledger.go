package team

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/vault"
)

// Barred lists the keys of a file that have left the estate.
func Barred(e *estate.Estate, file vault.File) vault.LeaversError {
	return vault.LeaversError(vault.KeysOf(e).Where(file.Ledger().Bars))
}

// Leaving names the people from whom the file takes a key or the role admin, and whose removal is not complete. It
// asks no node.
func Leaving(e *estate.Estate, file vault.File) []string {
	issued, _ := file.People().List() // the survey reports the error
	if file.Temporary {               // the file of a person who has left stays until its deletion is committed
		maps.DeleteFunc(issued, func(_ string, i vault.Issued) bool { return isRetired(file.Ledger(), i.AgeKey) })
	}
	return vault.Ledger{}.Retire(append(file.Admins(), memberKeys(file, issued)...), vault.KeysOf(e), nil).Names()
}

// memberKeys lists the age keys of people who have rights and are no admins, by the ledger and by the files of the
// folder. An estate without a memory has only the files.
func memberKeys(file vault.File, issued map[string]vault.Issued) (held vault.Ledger) {
	for _, k := range file.Ledger() {
		if k.State == vault.Demoted {
			k.Use = vault.MemberKey
		}
		if k.State != vault.Removed && k.Use == vault.MemberKey {
			held = append(held, k)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(issued)) {
		held = append(held, vault.KeyRecord{Digest: issued[name].AgeKey, Name: name, Use: vault.MemberKey})
	}
	return held
}

// nextLedger is the ledger as it is after the plan. An admin leaves only when the bundle is encrypted without their
// key, which its header then says. So neither a mistyped key nor a checkout from before they joined bars an admin.
func (t *Layer) nextLedger() vault.Ledger {
	file := t.User.Vault()
	wanted := vault.KeysOf(t.Estate)
	held := memberKeys(file, t.issued)
	for i, k := range held {
		if have := t.issued[k.Name]; have.AgeKey == k.Digest && t.knowsToken(have) {
			held[i].Knows = t.bundle.Generations()
		}
	}
	// An SSH key leaves when it is deleted. With a path in the home directory, it may be that of a colleague who stays.
	if homeEntry(t.Estate) == "" || len(Leaving(t.Estate, file)) > 0 {
		for _, o := range t.seen {
			if key, deleted := o.Spec.(blueprint.SSHKey); deleted {
				held = append(held, vault.SSHRecord(key.PublicKey))
			}
		}
	}
	if t.bundle != nil && t.bundle.Whole() { // this rotation ends what they know
		held = append(held, t.unknownAdmins()...)
	}
	members := wanted.Where(func(k vault.KeyRecord) bool { return k.Use == vault.MemberKey })
	return file.Ledger().Retire(held, wanted, nil).Merge(append(members, file.Admins()...)...)
}

// unknownAdmins are the admins of a bundle that this checkout has never had, or has reverted.
func (t *Layer) unknownAdmins() vault.Ledger {
	file := t.User.Vault()
	known := append(file.Admins(), vault.KeysOf(t.Estate)...)
	return file.Ledger().Where(func(k vault.KeyRecord) bool {
		here, _ := known.Find(k.Digest)
		return k.Use == vault.AdminKey && k.State == "" && here.Use != vault.AdminKey
	})
}

// observeLedger comes after the steps that take keys away.
func (t *Layer) observeLedger() {
	t.ledger = t.nextLedger()
	if others := t.unknownAdmins().Names(); len(others) > 0 && t.Inventory.HasServers() && !t.Rotating {
		t.pending(fmt.Sprintf("another version of %s is also encrypted to %s; %s; if you mean to shut them out, run `%s`",
			vault.FileName, strings.Join(others, ", "), vault.Pull, rotate))
	}
}

// Unrecorded says that keys have left or come back, or that a count has changed, and the bucket does not know yet.
// The team may be nil.
func (t *Layer) Unrecorded() bool {
	if t == nil {
		return false
	}
	have := t.Memory.current()
	if have.Counts != nil && !reflect.DeepEqual(have.Counts, countsOf(t.Memory.Estate)) { // a frozen node has no step
		return true
	}
	return have.unread == nil && !reflect.DeepEqual(have.Keys.Merge().Changed(), have.Keys.Merge(t.ledger...).Changed())
}

// Record writes the memory, before the first step of a plan, so that a killed run has forgotten no key. A failed write
// stops no run, because no step depends on the memory. The team may be nil.
func (t *Layer) Record(ctx context.Context, p plan.Plan, scope Scope) error {
	if t == nil || t.bundle == nil {
		return nil
	}
	unlocked := t.User.CheckLock(ctx)
	if err := cmp.Or(t.refuseUnchecked(p), unlocked); err != nil {
		return err
	}

	t.refreshForLeavers(ctx, p)
	run := applying{scope: scope, changes: !p.Empty(), terms: termsOf(t.Estate, t.issued), homeKeys: t.nextHomeKeys()}
	run.secrets = t.secrets()
	t.remember(ctx, t.ledger, run)
	return ctx.Err()
}

func (t *Layer) remember(ctx context.Context, keys vault.Ledger, run applying) {
	t.remembering <- struct{}{}
	defer func() { <-t.remembering }()

	if err := t.Memory.keep(ctx, keys, run); err != nil && ctx.Err() == nil {
		t.Memory.Notice("the estate will not remember this run's keys and file: " + err.Error())
	}
}

// Notes are what a plan or a status says of the memory. differs says that the estate differs from the file. The team
// may be nil.
func (t *Layer) Notes(differs bool) (notes []string) {
	if t == nil {
		return nil
	}
	if note := t.Memory.current().note(); note != "" && t.Inventory.HasServers() {
		notes = append(notes, note)
	}
	if differs && t.FileIsOld() {
		notes = append(notes, "this file is older than the one that was applied last; "+vault.Pull+
			", unless you mean to go back")
	}
	return notes
}

// FileIsOld reports whether the file of this run was applied once, and another one after it.
func (m *Memory) FileIsOld() bool { return m.current().isOld(m.Estate) }

// refuseUnchecked refuses to give rights while the bucket's memory may exist and cannot be read.
func (t *Layer) refuseUnchecked(p plan.Plan) error {
	if t.Restoring || len(p.Grants()) == 0 {
		return nil
	}
	have := t.Memory.current()
	if have.unread == nil || len(t.Memory.Readmit) > 0 {
		return nil
	}
	return outcome.CannotTell("the plan gives rights to keys that could not be checked", have.note(),
		"run the command again when the bucket answers; or check the file yourself, and run up with --readmit NAME")
}

// KnowSecrets names the keys that have left, and could read the secrets that are still in use.
func (t *Layer) KnowSecrets() []string {
	if t.bundle == nil {
		return nil
	}
	return t.User.Vault().Ledger().Knowing(t.bundle)
}
