package team

import (
	"fmt"
	"slices"
	"strings"

	"golang.org/x/crypto/ssh"

	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/vault"
)

// removedKey returns the public key of a leftover that is an SSH key which left the file. For others it is empty.
func removedKey(g *blueprint.Graph, s plan.Stray) string {
	key, is := s.Spec.(blueprint.SSHKey)
	if _, wanted := g.Step(s.Step); !is || wanted {
		return ""
	}
	return key.PublicKey
}

// keys turns the SSH keys that left the file from leftovers into steps.
func (t *Layer) keys() {
	if !slices.ContainsFunc(t.live.Strays, func(s plan.Stray) bool { return removedKey(t.graph, s) != "" }) {
		return
	}
	needed := t.lastKeys()
	var strays []plan.Stray
	for _, s := range t.live.Strays {
		_, twice := t.seen[s.Step]
		switch key := removedKey(t.graph, s); {
		case key == "" || twice:
			strays = append(strays, s)
		case slices.Contains(needed, key):
			s.Why = "it is not in the file, but it is your only way in"
			strays = append(strays, s)
			t.pending(fmt.Sprintf("the SSH key %s still opens the bastion, because you have no other; "+
				"an admin with a key of the file has to run `%s`", s.Name, advice.Up()))
		case t.mayBeNamesakes(s):
			t.pending(t.namesakesKeyWarning(s))
		case t.Memory.mayBeShared(t.User.Vault(), s):
			t.sharedKeys = append(t.sharedKeys, vault.ShortDigest(key))
			s.Why = "it is not in the file, but it may be a colleague's " + homeEntry(t.Estate)
			strays = append(strays, s)
			t.pending(fmt.Sprintf("the SSH key %s stays, because %s is another key on each machine; "+
				"write the keys themselves into admin.sshKeys, and `%s` deletes all others",
				s.Name, homeEntry(t.Estate), advice.Up()))
		default:
			t.afterwards[s.Step] = t.otherEstatesWarning(s.Name)
			t.seen[s.Step] = plan.Observed{Step: s.Step, CloudID: s.CloudID, Status: "not in the file", Settled: true,
				Spec:   s.Spec,
				Detail: plan.Notes(slices.Concat(fingerprint(key), t.homeEntryWarning(), t.afterwards[s.Step])...)}
		}
	}
	t.live.Strays = strays
}

// lastKeys are the user's public keys if none of them would open the bastion after the plan.
func (t *Layer) lastKeys() (own []string) {
	if t.Estate.Public() {
		return nil
	}
	stay := t.Estate.ProjectKeys()
	for _, k := range t.unknownKeys() {
		stay = append(stay, k.PublicKey)
	}
	if own = t.userKeys(); slices.ContainsFunc(own, func(key string) bool { return slices.Contains(stay, key) }) {
		return nil
	}
	return own
}

// userKeys are the public halves of the user's SSH keys.
func (t *Layer) userKeys() (keys []string) {
	signers, _, _ := t.User.Signers() // a user without keys has none to lose
	for _, s := range signers {
		keys = append(keys, strings.TrimSpace(string(ssh.MarshalAuthorizedKey(s.PublicKey()))))
	}
	return keys
}

// UsesSSHKey reports whether this run needs a key to reach the nodes. The team may be nil.
func (t *Layer) UsesSSHKey(key string) bool { return t != nil && slices.Contains(t.userKeys(), key) }

// suspectKeys names the keys that may belong to an admin who left. The user's own are not among them.
func suspectKeys(unknown []scaleway.ProjectKey, own []string) (lines []string) {
	for _, k := range unknown {
		if !slices.Contains(own, k.PublicKey) {
			lines = append(lines,
				"the project's SSH key "+k.Name+" is not in the file, and opens the bastion; if it is that admin's: "+k.Removal)
		}
	}
	return lines
}

// unknownKeys open the bastion, although the file does not have them and bastide did not register them for this estate.
func (t *Layer) unknownKeys() []scaleway.ProjectKey {
	if t.Estate.Public() {
		return nil
	}
	return slices.DeleteFunc(t.Inventory.ProjectKeys(), func(k scaleway.ProjectKey) bool {
		return slices.Contains(t.Estate.ProjectKeys(), k.PublicKey) ||
			slices.ContainsFunc(t.Inventory.Items, func(it scaleway.Item) bool { return it.CloudID == k.ID })
	})
}

// foreignKey warns if the SSH key of a person who left stays in the project, because bastide did not register it.
func (t *Layer) foreignKey(name string, have vault.Issued) (lines []string) {
	for _, k := range t.unknownKeys() {
		if vault.ShortDigest(k.PublicKey) == have.SSHKey {
			lines = append(lines, "the SSH key of "+name+" still opens the bastion: the project has it as "+k.Name+
				", which bastide did not register for this estate; if no other estate needs it: "+k.Removal)
		}
	}
	return lines
}

// unseenKey says that the SSH key of a person who left stays, if this run cannot read the project's keys.
func (t *Layer) unseenKey(name string) []string {
	if !t.Inventory.KeysUnreadable || t.Estate.Public() {
		return nil
	}
	return []string{fmt.Sprintf("an SSH key of %s still opens the bastion, because your API key may not read the "+
		"project's keys; run `%s` with one that has SSHKeysFullAccess, and check `%s`",
		name, advice.Up(), advice.Command{"scw", "iam", "ssh-key", "list"})}
}

// otherEstatesWarning says what the deletion of a key means for other estates, because all keys of a project open all
// its bastions.
func (t *Layer) otherEstatesWarning(key string) []string {
	others := slices.Compact(slices.Sorted(slices.Values(t.Inventory.Others)))
	if len(others) == 0 {
		return nil
	}
	return []string{"the project also has " + strings.Join(others, ", ") + ", whose bastion accepts " + key +
		" until it reads the keys again " +
		"(scw vpc-gw gateway refresh-ssh-keys); if that file has the key, its next up registers it again, " +
		"for all bastions of the project"}
}

// isMembersKey reports whether credentials in the folder were issued to a person with an SSH key.
func (t *Layer) isMembersKey(key blueprint.SSHKey) bool {
	for _, have := range t.issued {
		if have.SSHKey == vault.ShortDigest(key.PublicKey) {
			return true
		}
	}
	return false
}

// homeEntryWarning says that a deleted key may be a colleague's, if admin.sshKeys has a path in the home directory.
func (t *Layer) homeEntryWarning() []string {
	if homeEntry(t.Estate) == "" {
		return nil
	}
	return []string{"if it is a colleague's " + homeEntry(t.Estate) + ", write the key itself into the file to keep it"}
}

// fingerprint lets the user recognise a key, as ssh-keygen -l prints it.
func fingerprint(key string) []string {
	public, _, _, _, err := ssh.ParseAuthorizedKey([]byte(key))
	if err != nil {
		return nil
	}
	return []string{ssh.FingerprintSHA256(public)}
}

// mayBeNamesakes says that a key may be in the file of an estate with this name in another region. A leaver's key goes
// all the same, because it opens every bastion of the project.
func (t *Layer) mayBeNamesakes(s plan.Stray) bool {
	key, _ := s.Spec.(blueprint.SSHKey)
	return len(t.Inventory.Namesakes.Homes) > 0 && !key.Disabled && !t.adminLeft && !t.isMembersKey(key)
}

func (t *Layer) namesakesKeyWarning(s plan.Stray) string {
	text := fmt.Sprintf("the SSH key %s is not in the file, and still opens the bastion, because the estate %s in %s "+
		"may need it", s.Name, t.Estate.Name, strings.Join(t.Inventory.Namesakes.Homes, ", "))
	for _, k := range t.Inventory.ProjectKeys() {
		if k.ID == s.CloudID {
			text += "; if its file lacks the key too: " + k.Removal
		}
	}
	return text
}
