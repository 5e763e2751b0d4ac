package team

import (
	"context"
	"maps"
	"reflect"
	"slices"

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
	return vault.Ledger{}.Retire(heldKeys(file, issued), vault.KeysOf(e), nil).Names()
}

// heldKeys lists the age keys that have rights, by the ledger and by the files of the folder. An estate without a
// memory has only the files.
func heldKeys(file vault.File, issued map[string]vault.Issued) vault.Ledger {
	held := file.Admins()
	for _, k := range file.Ledger() {
		if k.State == vault.Demoted {
			k.Use = vault.MemberKey
		}
		if k.State != vault.Removed && k.Use != vault.SSHKey {
			held = append(held, k)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(issued)) {
		held = append(held, vault.KeyRecord{Digest: issued[name].AgeKey, Name: name, Use: vault.MemberKey})
	}
	return held
}

// nextLedger is the ledger as it is after the plan.
func (t *Layer) nextLedger() vault.Ledger {
	file := t.User.Vault()
	wanted := vault.KeysOf(t.Estate)
	held := heldKeys(file, t.issued)
	for i, k := range held {
		if have := t.issued[k.Name]; have.AgeKey == k.Digest && t.knowsToken(have) {
			held[i].Knows = t.bundle.Generations()
		}
	}
	// A key that was mistyped as the user's own must not bar the right one.
	changes := func(k vault.KeyRecord) bool {
		return k.Use == vault.MemberKey || k.Use == vault.AdminKey && !t.adminsStay
	}
	held = held.Where(changes)
	// An SSH key leaves when it is deleted. With a path in the home directory, it may be that of a colleague who stays.
	if t.homeEntry() == "" || len(Leaving(t.Estate, file)) > 0 {
		for _, o := range t.seen {
			if key, deleted := o.Spec.(blueprint.SSHKey); deleted {
				held = append(held, vault.SSHRecord(key.PublicKey))
			}
		}
	}
	return file.Ledger().Retire(held, wanted, t.bundle).Merge(wanted.Where(changes)...)
}

// Unrecorded says that keys have left or come back, and the bucket does not know yet. The team may be nil.
func (t *Layer) Unrecorded() bool {
	if t == nil {
		return false
	}
	have := t.Memory.current()
	return have.unread == nil && !reflect.DeepEqual(have.Keys.Merge().Changed(), have.Keys.Merge(t.ledger...).Changed())
}

// Record writes the memory, before the first step of a plan, so that a killed run has forgotten no key. With whole, the
// file counts as applied. A failure stops no run, because the memory must never block a recovery. The team may be nil.
func (t *Layer) Record(ctx context.Context, whole bool) error {
	if t == nil || t.bundle == nil {
		return nil
	}
	if err := t.User.CheckLock(ctx); err != nil {
		return err
	}
	if err := t.Memory.keep(ctx, t.ledger, whole); err != nil && ctx.Err() == nil {
		t.Memory.Notice("the estate will not remember this run's keys and file: " + err.Error())
	}
	return ctx.Err()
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
	if differs && t.Memory.fileIsOld() {
		notes = append(notes, "this file is older than the one that was applied last; "+vault.Pull+
			", unless you mean to go back")
	}
	return notes
}

// RefuseUnchecked refuses to give rights while the bucket's memory may exist and cannot be read. The team may be nil.
func (t *Layer) RefuseUnchecked(p plan.Plan) error {
	if t == nil || len(p.Grants()) == 0 {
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
