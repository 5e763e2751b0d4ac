package metalboot

import (
	"context"

	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/resources"

	"github.com/scaleway/scaleway-sdk-go/api/baremetal/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// Disk is what bastide knows of a server's disks without a look at them.
func (c *Client) Disk(ctx context.Context, id string) (blueprint.DiskNote, error) {
	s, err := c.resources.ReadMetal(id)(ctx)
	if err != nil {
		return blueprint.DiskNote{}, err
	}
	return DiskNote(s), nil
}

// DiskNote reads a server's tags. A server is not blank, whatever they say, if a person has installed a system.
func DiskNote(s *baremetal.Server) blueprint.DiskNote {
	note := blueprint.DiskNoteIn(s.Tags)
	note.Blank = note.Blank && !note.Written() && (s.Install == nil || s.Install.Hostname == temporaryHostname)
	note.Installed = note.Blank && s.Install != nil
	return note
}

// NoteDisk changes these tags. The server has others too.
func (c *Client) NoteDisk(ctx context.Context, id string, note blueprint.DiskNote) error {
	return c.RetagMetal(ctx, id, note.Into)
}

// RetagMetal changes the tags that a server has now.
func (c *Client) RetagMetal(ctx context.Context, id string, change func(tags []string) []string) error {
	return c.Steady(ctx, resources.ForServer, func(ctx context.Context) error {
		s, err := c.resources.ReadMetal(id)(ctx)
		if err != nil {
			return err
		}
		tags := change(s.Tags)
		return errOf(c.metal.UpdateServer(&baremetal.UpdateServerRequest{Zone: c.Zone, ServerID: id, Tags: &tags},
			scw.WithContext(ctx)))
	})
}
