package scaleway

import (
	"context"
	"errors"
	"net/http"

	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"

	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/resources"
)

// allowMail lifts Scaleway's block of outgoing mail. It has a call of its own, so that a refusal can
// mean nothing else. It reads the result, because Scaleway may also ignore the request.
func (c *Cloud) allowMail(ctx context.Context, name, group string, fresh bool) error {
	blocked := outcome.Fail(name+" still blocks outgoing mail",
		"Scaleway allows mail only after it has verified the account's identity",
		advice.Sayf("verify it in the Scaleway console, or remove network.allowMail from the file; then run `%s` again",
			advice.Up()))
	err := c.Steady(ctx, resources.ForGroup, func(ctx context.Context) error {
		return errOf(
			c.instances.UpdateSecurityGroup(&instance.UpdateSecurityGroupRequest{Zone: c.Zone, SecurityGroupID: group,
				EnableDefaultSecurity: new(false)}, scw.WithContext(ctx)))
	})
	var invalid *scw.InvalidArgumentsError
	var unmet *scw.PreconditionFailedError
	if errors.As(err, &invalid) || errors.As(err, &unmet) || api.Forbidden(err) ||
		api.StatusOf(err) == http.StatusBadRequest {
		return blocked.Because(err)
	}
	if err != nil {
		return err
	}
	g, err := c.resources().WaitGroup(ctx, name, group, fresh)
	if err == nil && g.EnableDefaultSecurity {
		return blocked
	}
	return err
}
