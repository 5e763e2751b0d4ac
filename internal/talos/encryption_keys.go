package talos

import (
	"context"
	"fmt"
	"slices"

	"github.com/cosi-project/runtime/pkg/state"
	"github.com/siderolabs/talos/pkg/machinery/meta"
	"github.com/siderolabs/talos/pkg/machinery/resources/hardware"
	"github.com/siderolabs/talos/pkg/machinery/resources/runtime"

	"bastide/internal/estate"
	"bastide/internal/plan/blueprint"
	"bastide/internal/talos/config"
	"bastide/internal/talos/reach"
)

// ReportedKeys reads from which UUID the running nodes derive the keys of their disks.
type ReportedKeys struct{ *Cluster }

// NodeKeys asks those of some nodes whose observed configuration encrypts their disks for the UUID of the key.
func (c ReportedKeys) NodeKeys(
	ctx context.Context, nodes []string,
) (keys map[string]blueprint.NodeKey, warnings []string) {
	keys = map[string]blueprint.NodeKey{}
	for _, s := range c.observed.sights {
		if !slices.Contains(nodes, s.node.Name) || s.runs.plain || !config.EncryptsByUUID(s.holding.Active) {
			continue
		}
		key, err := c.nodeKey(ctx, s.node)
		if err != nil {
			warnings = append(warnings, fmt.Sprintf("the encrypted disks of %s lack the tags with their key, and the node "+
				"did not tell it: %v; keep its server, and run the command again", s.node.Name, err))
			continue
		}
		keys[s.node.Name] = key
	}
	return keys, warnings
}

func (c ReportedKeys) nodeKey(ctx context.Context, n estate.Node) (blueprint.NodeKey, error) {
	s, err := c.Reach.Open(n)
	if err != nil {
		return blueprint.NodeKey{}, err
	}
	defer s.Close()

	info, err := reach.ResourceOf[*hardware.SystemInformation](ctx, s, hardware.SystemInformationID)
	if err != nil {
		return blueprint.NodeKey{}, err
	}
	key := blueprint.NodeKey{UUID: info.TypedSpec().UUID}

	override, err := reach.ResourceOf[*runtime.MetaKey](ctx, s, runtime.MetaKeyTagToID(meta.UUIDOverride))
	if state.IsNotFoundError(err) {
		return key, nil
	}
	if err != nil {
		return blueprint.NodeKey{}, err
	}
	key.OnDisk = override.TypedSpec().Value == key.UUID
	return key, nil
}
