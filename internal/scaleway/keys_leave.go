package scaleway

import (
	"context"
	"fmt"

	"bastide/internal/outcome"
	"bastide/internal/outcome/shell"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"

	iam "github.com/scaleway/scaleway-sdk-go/api/iam/v1alpha1"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// withdrawKey deletes an SSH key that left the file, and makes the bastion forget it. The key is only disabled until
// the bastion has read the others, so that the run after a kill still finds it. The second reading is for a bastion
// that keeps disabled keys.
func (c *Cloud) withdrawKey(ctx context.Context, s blueprint.Step, known plan.Known) (plan.Observed, error) {
	key, _ := known.Get(s.ID)
	for _, change := range []func(context.Context) error{
		func(ctx context.Context) error {
			return errOf(c.iam.UpdateSSHKey(&iam.UpdateSSHKeyRequest{SSHKeyID: key.CloudID, Disabled: new(true)}, scw.WithContext(ctx)))
		},
		func(ctx context.Context) error {
			return c.iam.DeleteSSHKey(&iam.DeleteSSHKeyRequest{SSHKeyID: key.CloudID}, scw.WithContext(ctx))
		},
	} {
		err := c.Steady(ctx, api.ForVisible, change)
		if api.Forbidden(err) {
			return plan.Observed{}, outcome.Fail("could not delete the SSH key "+s.Name, "the API key has no permission for the project's SSH keys",
				"give it SSHKeysFullAccess; or delete the key with another one: "+c.removal(s.Kind, key.CloudID, "")+c.thenRefresh(ctx)).Because(err)
		}
		if err == nil || api.NotFound(err) {
			err = c.refreshBastions(ctx)
		}
		if err != nil {
			return plan.Observed{}, c.Failed("could not delete the SSH key "+s.Name, err)
		}
	}
	return plan.Observed{Step: s.ID, Status: "removed", Settled: true}, nil
}

func (c *Cloud) thenRefresh(ctx context.Context) string {
	all, _ := c.listGateways(ctx, []string{blueprint.TagEstate + c.estate.Name}) // only for advice
	if len(all) == 0 {
		return ""
	}
	return refreshCommand(all[0].ID, string(all[0].Zone))
}

func refreshCommand(gateway, zone string) string {
	return fmt.Sprintf(" && scw vpc-gw gateway refresh-ssh-keys %s zone=%s", shell.Word(gateway), shell.Word(zone))
}

// RefreshBastions makes the estate's bastion read the project's SSH keys again.
func (c *Cloud) RefreshBastions(ctx context.Context) error {
	if err := c.refreshBastions(ctx); err != nil {
		return c.Failed("could not make the bastion read the SSH keys again", err)
	}
	return nil
}

// ProjectKey is an SSH key that opens all bastions of the project.
type ProjectKey struct {
	Name, ID  string
	PublicKey string // without its comment
	Removal   string // the commands that delete it, and make the estate's bastion forget it
}

// ProjectKeys are the enabled SSH keys of the project, also those that bastide did not register.
func (inv *Inventory) ProjectKeys() (out []ProjectKey) {
	quotedRefresh := inv.thenRefresh()
	for _, k := range inv.keys {
		if !k.Disabled {
			out = append(out, ProjectKey{k.Name, k.ID, bareKey(k.PublicKey), "scw iam ssh-key delete " + shell.Word(k.ID) + quotedRefresh})
		}
	}
	return out
}

func (inv *Inventory) thenRefresh() string {
	for _, it := range inv.Items {
		if it.Kind == blueprint.KindGateway {
			return refreshCommand(it.CloudID, it.Zone)
		}
	}
	return ""
}
