package talos

import (
	"bytes"
	"context"
	"errors"

	"github.com/siderolabs/talos/pkg/machinery/api/machine"

	"bastide/internal/talos/config"
	"bastide/internal/talos/reach"
)

// settledConfiguration reads a node's configuration. Its text is empty for a reader, and while a change is staged or
// tried, because sending it back would end that change.
func settledConfiguration(ctx context.Context, s *reach.Session) (none reach.Texts, err error) {
	have, err := s.Configurations(ctx)
	if errors.Is(err, reach.ErrReader) || (err == nil && (have.Tried || !bytes.Equal(have.Active, have.Persisted))) {
		return none, nil
	}
	return have, err
}

func (c LocalVolumes) readSeal(ctx context.Context, v *localVolume) error {
	if n, _ := c.Reach.Node(v.node); n.Frozen {
		return nil
	}
	have, err := asked(ctx, c.Cluster, v.node, settledConfiguration)
	if err != nil || have.Active == nil {
		return err
	}
	seals, err := config.Seals(have.Active)
	if err != nil {
		return err
	}
	v.sealed, v.sealable = seals[v.Name]
	return nil
}

// sealChanges names the volumes of a node to seal, with true, and those to unseal. A volume is sealed as soon as it has
// a partition. It gets another one only if no claim has used the first, or the user has accepted the loss.
func sealChanges(node string, all []localVolume) map[string]bool {
	changes := map[string]bool{}
	for _, v := range all {
		switch {
		case v.node != node || !v.sealable:
		case v.ready && !v.sealed:
			changes[v.Name] = true
		case v.absent && v.sealed && !v.lost():
			changes[v.Name] = false
		}
	}
	return changes
}

// writeSeals restarts nothing.
func (c LocalVolumes) writeSeals(ctx context.Context, node string, changes map[string]bool) error {
	_, err := asked(ctx, c.Cluster, node, func(ctx context.Context, s *reach.Session) (none struct{}, err error) {
		have, err := settledConfiguration(ctx, s)
		if err != nil || have.Active == nil {
			return none, err
		}
		text, err := config.WithSeals(have.Active, changes)
		if err != nil {
			return none, err
		}
		return none, send(ctx, s, have.Unknown.After(text), machine.ApplyConfigurationRequest_NO_REBOOT)
	})
	return err
}
