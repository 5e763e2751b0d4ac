package scaleway

import (
	"context"

	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"

	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/resources"
)

// ServerTrial makes single calls about the probe's Instance, with the key of its Cloud.
type ServerTrial struct {
	Cloud  *Cloud
	Server Item
}

func (t ServerTrial) there() *Cloud { return t.Cloud.in(scw.Zone(t.Server.Zone)) }

// Change reads the Instance, and gives it the name that it has.
func (t ServerTrial) Change(ctx context.Context) error {
	c := t.there()
	s, err := c.resources().ReadServer(t.Server.CloudID)(ctx)
	if err != nil {
		return err
	}
	return errOf(c.instances.UpdateServer(&instance.UpdateServerRequest{Zone: c.Zone, ServerID: s.ID, Name: &s.Name},
		scw.WithContext(ctx)))
}

// Terminate deletes an Instance that has its hardware.
func (t ServerTrial) Terminate(ctx context.Context) error {
	c := t.there()
	return errOf(c.instances.ServerAction(&instance.ServerActionRequest{Zone: c.Zone, ServerID: t.Server.CloudID,
		Action: instance.ServerActionTerminate}, scw.WithContext(ctx)))
}

// Stop powers the Instance off.
func (t ServerTrial) Stop(ctx context.Context) error {
	return errOf(t.there().power(ctx, t.Server.Name, t.Server.CloudID, stopped))
}

// Delete deletes an Instance that is off.
func (t ServerTrial) Delete(ctx context.Context) error {
	c := t.there()
	return c.instances.DeleteServer(&instance.DeleteServerRequest{Zone: c.Zone, ServerID: t.Server.CloudID},
		scw.WithContext(ctx))
}

// AwaitGone waits for a deletion that Scaleway has accepted.
func (t ServerTrial) AwaitGone(ctx context.Context) error {
	c := t.there()
	wait := api.Wait{What: "the server " + t.Server.Name, To: "be deleted", Limit: resources.ForServer}
	_, err := api.Until(ctx, c.Caller, wait, func(ctx context.Context) (bool, error) {
		_, err := c.resources().ReadServer(t.Server.CloudID)(ctx)
		if api.NotFound(err) {
			return true, nil
		}
		return false, err
	}, func(gone bool) api.Verdict { return api.Verdict{Done: gone, Status: "present"} })
	return err
}
