package talos

import (
	"fmt"
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/talos/config"
	"bastide/internal/talos/reach"
)

// keepEncryption is the least that a file needs to read what kubernetes.encryption has ever encrypted.
const keepEncryption = "`encryption: {}` under kubernetes"

// observeAtRest refuses a change after which an API server could not decrypt what is in etcd.
func (c *Cluster) observeAtRest(live *plan.Live, g *blueprint.Graph, seen Seen) {
	for _, s := range seen.sights {
		id := blueprint.ID(blueprint.KindMachine, s.node.Name)
		wanted, rendered := c.renderer.Last(s.node.Name)
		if s.node.Role != estate.RoleControlPlane || s.contact.State != reach.Ours || s.err != nil || !rendered ||
			wanted.Digest == s.holding.Digest {
			continue
		}
		o, observed := live.Steps[id]
		if _, planned := g.Step(id); !planned || !observed || o.Broken != "" {
			continue
		}
		have, err := config.AtRestOf(s.holding.Active)
		want, unread := config.AtRestOf(wanted.Bytes())
		if err != nil || unread != nil {
			o.Broken = "bastide cannot tell what its API server encrypts in etcd"
			o.Remedy = advice.Say("correct its KubeEtcdEncryptionConfig with talosctl")
		} else {
			servers := len(c.Reach.ControlPlaneNodes()) + len(c.estate.LeavingVoters())
			judgeAtRest(&o, have, want, servers)
			if o.Broken == "" && have.Newer(want, c.bundle) {
				o.Broken = "its API server has a key for Secrets that your secrets bundle lacks: " +
					"the change would make them unreadable"
				o.Remedy = advice.Say(
					"get the secrets.age that the last `bastide secrets rotate` wrote, from git or from the admin who ran it")
			}
		}
		live.Steps[id] = o
	}
}

// judgeAtRest compares the encryption of one of some API servers with the file's.
func judgeAtRest(o *plan.Observed, have, want config.AtRest, servers int) {
	switch key, resources := have.Loses(want); {
	case key != "":
		o.Broken = "its API server has the key " + key +
			" for etcd, and the file has not: data and snapshots with that key would be unreadable"
		o.Remedy = advice.Say("keep the patch that has the key; without one, move the applications to a new cluster")
	case resources:
		o.Broken = "its API server can decrypt more than Secrets, and the file ends that: " +
			"data and snapshots would be unreadable"
		o.Remedy = advice.Say("write " + keepEncryption + ", which encrypts only Secrets and reads everything")
	case servers > 1 && !have.Reads(want.Writes...):
		o.Broken = "its API server cannot decrypt " + strings.Join(want.Writes,
			", ") + " yet, which the first one to change would encrypt"
		o.Remedy = advice.Sayf("first write %s and run `%s`, then list the resources", keepEncryption, advice.Up())
	default:
		if added := slices.DeleteFunc(slices.Clone(want.Writes), func(name string) bool {
			return slices.Contains(have.Writes, name)
		}); len(added) > 0 {
			o.Detail.Note(fmt.Sprintf("objects that exist stay plain until they are written; after up, run: %s",
				config.WriteAgain(added...)))
		}
	}
}

// decrypts refuses a snapshot with encrypted resources that a configuration could not read.
func (c *Cluster) decrypts(wanted config.Rendered) error {
	if len(c.recovery.Encrypted) == 0 {
		return nil
	}
	want, err := config.AtRestOf(wanted.Bytes())
	if err != nil || !want.OnlySecrets() {
		return err
	}
	return outcome.Refuse(fmt.Sprintf("the snapshot %s has encrypted %s", c.recovery.Snapshot,
		strings.Join(c.recovery.Encrypted, ", ")),
		"with this file, the API server decrypts only Secrets",
		"write "+keepEncryption+", and run the command again; nothing was changed")
}
