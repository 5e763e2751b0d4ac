package talos

import (
	"context"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/cosi-project/runtime/pkg/state"
	"github.com/siderolabs/talos/pkg/machinery/meta"
	"github.com/siderolabs/talos/pkg/machinery/resources/hardware"
	"github.com/siderolabs/talos/pkg/machinery/resources/runtime"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/talos/config"
	"bastide/internal/talos/reach"
)

// plainDisks names the nodes that were created without diskEncryption: it is for new disks only.
func (c *Cluster) plainDisks(seen Seen) []string {
	var out []string
	for _, kind := range []struct {
		metal bool
		again advice.Command
	}{{false, advice.Bastide("node", "replace", advice.Env, "NODE")}, {true, advice.Up("--reinstall", "NODE")}} {
		var names []string
		for _, s := range seen.sights {
			if s.runs.plain && c.estate.Encrypts(s.node) &&
				(s.node.Metal != nil && len(s.node.LocalVolumes()) == 0) == kind.metal {
				// --reinstall keeps local volumes
				names = append(names, s.node.Name)
			}
		}
		if len(names) > 0 {
			out = append(out, fmt.Sprintf("the disks of %s are not encrypted, because only new nodes get talos.diskEncryption; "+
				"%s do this for one node after the other, which deletes its local data: %s",
				strings.Join(names, ", "), toEncrypt(c.estate, names), kind.again))
		}
	}
	return out
}

// toEncrypt begins that advice. The only control plane node cannot be replaced.
func toEncrypt(e *estate.Estate, nodes []string) string {
	if e.ControlPlane.Count == 1 && slices.Contains(nodes, e.Nodes()[0].Name) {
		return "to encrypt them, first grow the control plane to three nodes, and then"
	}
	return "to encrypt them,"
}

// EncryptedByUUID names the nodes whose configuration made the key of their disks from the machine's UUID.
func (c *Cluster) EncryptedByUUID() (names []string) {
	for _, s := range c.observed.sights {
		if config.EncryptsByUUID(s.holding.Active) {
			names = append(names, s.node.Name)
		}
	}
	return names
}

// keyStays refuses to encrypt disks with a key that may change. Talos makes it from the machine's UUID.
// Scaleway promises nothing about that, but a server keeps its ID: so any other UUID is tested and recorded first.
// Elastic Metal has the UUID of its mainboard, which Talos has to accept.
func (m *machineStep) keyStays(ctx context.Context, s *reach.Session) (wait string, err error) {
	if !m.c.estate.Encrypts(m.node) {
		return "", nil
	}
	info, err := reach.ResourceOf[*hardware.SystemInformation](ctx, s, hardware.SystemInformationID)
	if err != nil {
		v, asked := reach.Ask(ctx, s, s.Machine.Version)
		if asked == nil && len(v.GetMessages()) > 0 && v.GetMessages()[0].GetPlatform().GetMode() == "container" {
			return "", nil // it has neither a UUID nor disks of its own
		}
		return "its UUID is not readable yet: " + err.Error(), nil
	}
	if m.node.Metal != nil {
		return "", m.boardKey(info.TypedSpec().UUID)
	}
	if m.firstUUID != "" && m.firstUUID != info.TypedSpec().UUID {
		return "", m.changedKey(m.firstUUID, info.TypedSpec().UUID)
	}
	if reach.SameUUID(info.TypedSpec().UUID, path.Base(m.c.Reach.At().Instances[m.node.Name])) {
		return "", nil
	}
	override, err := reach.ResourceOf[*runtime.MetaKey](ctx, s, runtime.MetaKeyTagToID(meta.UUIDOverride))
	if err == nil && override.TypedSpec().Value == info.TypedSpec().UUID {
		return "", nil // the UUID of the disks' first server, which stays with them
	}
	if err != nil && !state.IsNotFoundError(err) {
		return "its META is not readable yet: " + err.Error(), nil
	}
	return "", m.recordKey(ctx, info.TypedSpec().UUID)
}

// boardKey refuses a mainboard's UUID that Talos would refuse after it has taken its configuration.
func (m *machineStep) boardKey(id string) error {
	if !WeakUUID(id) {
		return nil
	}
	return outcome.Fail("the disks of "+m.node.Name+" cannot be encrypted",
		fmt.Sprintf("Talos makes the key from the mainboard's UUID, and refuses %q as too easy to guess", id),
		advice.Sayf("write `unencrypted: true` under metal: of the pool %s, then run `%s` again; nodes that are "+
			"encrypted stay so", m.node.Pool, advice.Up()))
}

// WeakUUID reports whether Talos makes no key from a UUID: it is empty, or one character fills more than half.
func WeakUUID(id string) bool {
	return id == "" || strings.ContainsFunc(id, func(r rune) bool { return strings.Count(id, string(r)) > len(id)/2 })
}
