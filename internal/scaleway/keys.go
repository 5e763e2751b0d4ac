package scaleway

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"regexp"

	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/resources"

	iam "github.com/scaleway/scaleway-sdk-go/api/iam/v1alpha1"
	"github.com/scaleway/scaleway-sdk-go/api/vpcgw/v2"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// applyKey registers a public key with the project, unless it is there already
// under whatever name: then bastide uses it and never deletes it. A key to
// Scaleway that may not touch SSH keys is no obstacle as long as a person has
// put them in place.
func (c *Cloud) applyKey(ctx context.Context, j job, want blueprint.SSHKey) (plan.Observed, error) {
	fresh := false
	k, err := api.Ensure(ctx, c.Caller, api.ForVisible,
		func(ctx context.Context) (*iam.SSHKey, bool, error) {
			keys, err := c.resources().ListKeys(ctx)
			if err != nil {
				return nil, false, err
			}
			for _, k := range keys {
				if resources.SameKey(k.PublicKey, want.PublicKey) && (!k.Disabled || c.ownKey(k)) {
					return k, true, nil
				}
			}
			return nil, false, nil
		},
		func(ctx context.Context) (*iam.SSHKey, error) {
			fresh = true
			return c.iam.CreateSSHKey(&iam.CreateSSHKeyRequest{ProjectID: c.Project, Name: j.step.Name, PublicKey: want.PublicKey},
				scw.WithContext(ctx))
		})
	if api.Forbidden(err) {
		return plan.Observed{}, outcome.Fail(fmt.Sprintf("could not register the SSH key %s", j.step.Name),
			"the API key has no permission for the project's SSH keys",
			fmt.Sprintf("add this key to the project by hand, then run the command again: %s", want.PublicKey)).Because(err)
	}
	if err != nil {
		return plan.Observed{}, err
	}
	if k.Disabled {
		if err := c.Steady(ctx, api.ForVisible, func(ctx context.Context) error {
			return errOf(c.iam.UpdateSSHKey(&iam.UpdateSSHKeyRequest{SSHKeyID: k.ID, Disabled: scw.BoolPtr(false)}, scw.WithContext(ctx)))
		}); err != nil {
			return plan.Observed{}, err
		}
	}
	if fresh || k.Disabled {
		if err := c.refreshBastions(ctx); err != nil {
			return plan.Observed{}, err
		}
	}
	return j.done(k.ID, "", present, want), nil
}

// refreshBastions makes live gateways read the project's keys again: they do so
// by themselves only when they are made.
func (c *Cloud) refreshBastions(ctx context.Context) error {
	all, err := c.resources().ListGateways(ctx, []string{blueprint.TagEstate + c.estate.Name})
	if err != nil {
		return err
	}
	for _, g := range all {
		if c.marked(g.Tags) {
			if err := c.RefreshKeys(ctx, string(g.Zone), g.ID); err != nil {
				return err
			}
			// It is busy for some seconds, and a run ends with all at rest.
			if _, err := c.resources().GatewayRunning(ctx, g.Zone, g.ID, false); err != nil {
				return err
			}
		}
	}
	return nil
}

// RefreshKeys makes a gateway's bastion read the project's SSH keys again. It is
// worth trying when the bastion refuses a key that the project has.
func (c *Cloud) RefreshKeys(ctx context.Context, zone, gatewayID string) error {
	return c.resources().OnGateway(ctx, scw.Zone(zone), gatewayID, func(ctx context.Context) error {
		return errOf(c.gateways.RefreshSSHKeys(&vpcgw.RefreshSSHKeysRequest{Zone: scw.Zone(zone), GatewayID: gatewayID}, scw.WithContext(ctx)))
	})
}

var keyNames = regexp.MustCompile(`^(.+)-bastide-([0-9a-f]{8})$`)

// ownKey says whether a key was registered by this estate. Keys carry no tags:
// the mark is a name that holds the estate's name and the key's own digest, so
// that neither a lookalike name nor another estate's key is taken for ours.
func (c *Cloud) ownKey(k *iam.SSHKey) bool {
	m := keyNames.FindStringSubmatch(k.Name)
	sum := sha256.Sum256([]byte(resources.BareKey(k.PublicKey)))
	return m != nil && m[1] == c.estate.Name && m[2] == hex.EncodeToString(sum[:4])
}

func (r *reader) keys() {
	for _, k := range r.f.keys {
		if r.ownKey(k) {
			r.add(Item{Step: blueprint.ID(blueprint.KindSSHKey, k.Name), Name: k.Name, CloudID: k.ID, Settled: true, Created: orZero(k.CreatedAt),
				Spec: blueprint.SSHKey{PublicKey: resources.BareKey(k.PublicKey), Disabled: k.Disabled}})
		}
	}
}

var keyHandler = handler{
	list: func(c *Cloud, ctx context.Context, f *found) (err error) {
		if f.keys, err = c.resources().ListKeys(ctx); api.Forbidden(err) {
			f.noKeys, err = true, nil
		}
		return err
	},
	claim: (*reader).keys,
	apply: applying((*Cloud).applyKey),
	remove: deleting(func(c *Cloud, _ scw.Zone, id string, with scw.RequestOption) error {
		return c.iam.DeleteSSHKey(&iam.DeleteSSHKeyRequest{SSHKeyID: id}, with)
	}),
	command: func(id, _ string) advice.Command { return deleteKeyCommand(id) },
}

// RegisteredKeys are the project's SSH keys that are enabled, without comments. The API key may not read them.
func (inv *Inventory) RegisteredKeys() (keys []string, known bool) {
	for _, k := range inv.keys {
		if !k.Disabled {
			keys = append(keys, resources.BareKey(k.PublicKey))
		}
	}
	return keys, !inv.KeysUnreadable
}
