package wizard

import (
	"errors"
	"path/filepath"
	"slices"

	"filippo.io/age"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/price"
	"bastide/internal/vault"
)

// extendFlags are the settings that a second environment takes.
var extendFlags = []string{"name", "project", "admin", "ssh-key"}

const extendHeading = `# yaml-language-server: $schema=estate.schema.json
#
# This file inherits the rest from its base. bastide render estate prints the whole estate.
`

// extend writes an environment that has its own keys, names and versions, and all else from a base.
func (w *wizard) extend(f *folder) (*Result, error) {
	for _, s := range Settings {
		if w.gave(s.Flag) && !slices.Contains(extendFlags, s.Flag) {
			return nil, outcome.Refuse("--"+s.Flag+" cannot be used with --extends", "the base decides that",
				"leave the flag out, and then write what differs into "+f.path(estate.FileName))
		}
	}
	if w.AdmitsCaller() {
		return nil, outcome.Refuse("--admin "+caller+" cannot be used with --extends", "the base decides that",
			"leave it out, and then set admin.admitCaller in "+f.path(estate.FileName))
	}
	d, err := w.draft(f)
	if err != nil {
		return nil, w.refuseBase(err)
	}
	if err := f.ownAgeKey(d); err != nil {
		return nil, err
	}
	if w.gave("admin") {
		d.SetList("admin.cidrs", w.Ranges())
	}
	withSSHKey, err := w.ownSSHKey(d)
	if err != nil {
		return nil, err
	}
	d.OwnNames()
	if err := d.OwnVersions(); err != nil {
		return nil, w.refuseBase(err)
	}
	inherited, err := d.MentionInherited()
	if err != nil {
		return nil, w.refuseBase(err)
	}
	text, e, err := d.Finish()
	if err != nil {
		return nil, w.refuseBase(err)
	}
	g, err := blueprint.Build(e, nil, nil)
	if err != nil {
		return nil, w.refuseBase(err)
	}
	f.schema = estate.PartialSchema
	files, err := f.write(append([]byte(extendHeading), text...), e, withSSHKey)
	return &Result{Estate: e, Files: files, Bill: price.Make(g, nil, price.Table()), Inherited: inherited}, err
}

func (w *wizard) gave(flag string) bool {
	_, given := w.Given[flag]
	return given
}

func (w *wizard) refuseBase(err error) error {
	return outcome.Refuse(w.Dir+" cannot extend "+w.Extends, "",
		"correct the base, or choose another --extends or --name; nothing was written").Because(err)
}

// draft begins the file. The path that the user typed starts at the working directory, and that in the file does not.
func (w *wizard) draft(f *folder) (*estate.Draft, error) {
	from, fromErr := filepath.Abs(f.dir)
	to, toErr := filepath.Abs(w.Extends)
	base, err := filepath.Rel(from, to)
	if err := errors.Join(fromErr, toErr, err); err != nil {
		return nil, err
	}
	d, err := estate.NewDraft(f.path(estate.FileName), w.Name, base)
	if err != nil || !w.gave("project") {
		return d, err
	}
	if w.Project == later {
		w.Project = estate.PlaceholderProject
	}
	d.Set("scaleway.project", w.Project)
	return d, nil
}

// ownAgeKey puts the folder's key in the place of the base's recipients. A new key is of their kind, because age does
// not mix post-quantum and classic keys, and the admins among people are inherited.
func (f *folder) ownAgeKey(d *estate.Draft) error {
	theirs := d.Base.Recipients()
	if slices.Contains(theirs, f.recipient) {
		return outcome.Refuse(f.path(vault.IdentityName)+" is also a key of the base", "it would open both clusters",
			"move it away, with the "+vault.FileName+" beside it if there is one, or name another folder")
	}
	if !f.has(vault.IdentityName) && slices.ContainsFunc(theirs, estate.PostQuantum) {
		key, err := age.GenerateHybridIdentity()
		if err != nil {
			return err
		}
		f.identity = vault.NewSecret(key.String())
		f.recipient = key.Recipient().String()
	}
	d.SetList("secrets.recipients", []string{f.recipient})
	return nil
}

// ownSSHKey sets the key of --ssh-key. Without the flag, a new key replaces one that init created for the base, and
// the keys of people stay. create says whether the folder needs a new key.
func (w *wizard) ownSSHKey(d *estate.Draft) (create bool, err error) {
	var keys []string
	if !w.gave("ssh-key") {
		keys = slices.DeleteFunc(slices.Clone(d.Base.Admin.SSHKeys), func(key string) bool {
			return filepath.Base(key) == sshKeyFile+".pub"
		})
		if len(keys) == len(d.Base.Admin.SSHKeys) {
			return false, nil
		}
	}
	entry, err := w.KeyEntry()
	d.SetList("admin.sshKeys", append(keys, entry))
	return w.SSHKey == newKey, err
}
