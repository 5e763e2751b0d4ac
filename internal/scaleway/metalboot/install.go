package metalboot

import (
	"context"
	"slices"
	"strings"

	"bastide/internal/outcome"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/resources"

	"github.com/scaleway/scaleway-sdk-go/api/baremetal/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// temporaryHostname is the host name of the Ubuntu that bastide installs. Scaleway remembers it, so a later run can
// tell that installation from a person's.
const temporaryHostname = "bastide-will-erase-this"

func installing(s *baremetal.Server) bool {
	return s.Install != nil && (s.Install.Status == baremetal.ServerInstallStatusToInstall ||
		s.Install.Status == baremetal.ServerInstallStatusInstalling)
}

func installed(s *baremetal.Server) bool {
	return s.Install != nil && s.Install.Status == baremetal.ServerInstallStatusCompleted
}

// afterInstallation reads a server when Scaleway installs nothing on it.
func (c *Client) afterInstallation(ctx context.Context, id string) (*baremetal.Server, error) {
	return api.Until(ctx, c.Caller,
		api.Wait{What: "the installation on the server " + id, To: "end", Limit: resources.ForMetal},
		c.resources.ReadMetal(id),
		func(s *baremetal.Server) api.Verdict {
			v := resources.Verdict(s.Status)
			if v.Done = !installing(s); !v.Done {
				v.Status = string(s.Install.Status)
			}
			return v
		})
}

// InstallUbuntu lets Scaleway install Ubuntu with these public SSH keys, unless it has done so, and waits for
// the end. That erases the disks, so it refuses a server that is not blank.
func (c *Client) InstallUbuntu(ctx context.Context, id string, public []string) error {
	s, err := c.afterInstallation(ctx, id)
	if err != nil {
		return err
	}
	if !DiskNote(s).Blank {
		return outcome.Fail("Ubuntu was not installed on "+s.Name, "the server may hold data", "run the command again")
	}
	if installed(s) {
		return nil
	}
	keys, err := c.keyIDs(ctx, public)
	if err != nil {
		return err
	}
	system, err := c.ubuntu(ctx, s)
	if err != nil {
		return err
	}
	if _, err := c.BringMetal(ctx, s, "begin to install Ubuntu", func(s *baremetal.Server) bool {
		return installing(s) || installed(s)
	},
		func(ctx context.Context, _ *baremetal.Server) error {
			return errOf(c.metal.InstallServer(&baremetal.InstallServerRequest{Zone: c.Zone, ServerID: id, OsID: system,
				Hostname: temporaryHostname, SSHKeyIDs: keys},
				scw.WithContext(ctx)))
		}); err != nil {
		return err
	}
	if s, err = c.afterInstallation(ctx, id); err == nil && !installed(s) {
		return outcome.Fail("Ubuntu was not installed on "+s.Name, "Scaleway's installation failed",
			"run the command again: it installs once more")
	}
	return err
}

// ubuntu is the ID of the oldest Ubuntu since 22.04 that Scaleway installs on a server, or else of its newest.
// Recent kernels cannot write to the disks of some older types.
func (c *Client) ubuntu(ctx context.Context, s *baremetal.Server) (string, error) {
	all, err := api.List(ctx, c.Caller, "operating systems of Elastic Metal",
		func(p api.Page) (*baremetal.ListOSResponse, error) {
			return c.metal.ListOS(&baremetal.ListOSRequest{Zone: c.Zone, OfferID: &s.OfferID, Page: p.Number, PageSize: p.Size},
				p.With)
		}, func(r *baremetal.ListOSResponse) ([]*baremetal.OS, uint64) { return r.Os, uint64(r.TotalCount) })
	if err != nil {
		return "", err
	}
	all = slices.DeleteFunc(all, func(o *baremetal.OS) bool {
		return o.Name != "Ubuntu" || !o.Enabled || !o.Allowed || o.LicenseRequired
	})
	if len(all) == 0 {
		return "", outcome.Fail("Ubuntu was not installed on "+s.Name, "Scaleway offers none for "+s.OfferName,
			"install any system in the Scaleway console, then run the command again")
	}
	slices.SortFunc(all, func(a, b *baremetal.OS) int { return strings.Compare(a.Version, b.Version) })
	if i := slices.IndexFunc(all, func(o *baremetal.OS) bool { return o.Version >= "22.04" }); i >= 0 {
		return all[i].ID, nil
	}
	return all[len(all)-1].ID, nil
}
