package scaleway

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"time"

	"bastide/internal/estate"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/metalboot"
	"bastide/internal/scaleway/resources"

	"github.com/scaleway/scaleway-sdk-go/api/baremetal/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// metalFound is a server of Elastic Metal, and how it is billed: by the hour or by the month, or
// empty if Scaleway does not say.
type metalFound struct {
	*baremetal.Server
	billing string
	offers  metalOffers
}

// findMetal reads the project's servers, and the offers of the estate's, which say how they are billed.
func (c *Cloud) findMetal(ctx context.Context, f *found) error {
	all, err := c.resources().ListMetal(ctx, nil)
	if err != nil {
		return err
	}
	known := map[string]metalOffers{}
	for _, s := range all {
		if _, read := known[s.OfferID]; !read && c.marked(s.Tags) {
			if known[s.OfferID], err = c.offersOf(ctx, s); err != nil {
				return c.CannotTell("the offer of "+s.Name+" could not be read", err)
			}
		}
		f.metal = append(f.metal, &metalFound{s, known[s.OfferID].billing(), known[s.OfferID]})
	}
	mayHave := len(known) > 0 || (len(all) > 0 && slices.ContainsFunc(c.estate.Nodes(), isMetal))
	if mayHave && !c.estate.Public() {
		f.metalNetworks, err = c.resources().ListMetalNetworks(ctx, nil)
	}
	return err
}

// applyMetalServer orders the server without an operating system, and waits until Scaleway has
// delivered it and it has an address. Monthly billing is a later step.
func (c *Cloud) applyMetalServer(ctx context.Context, j job, want blueprint.MetalServer) (plan.Observed, error) {
	list := planned(j, c.resources().ListMetal, func(s *baremetal.Server) string { return s.ID })
	claim := claimed(c, j.step, stepTag(j.step), list, func(s *baremetal.Server) []string {
		if s.Status == baremetal.ServerStatusDeleting { // it was replaced
			return nil
		}
		return s.Tags
	})
	if s, found, err := claim(ctx); err != nil {
		return plan.Observed{}, err
	} else if found && s.Status == baremetal.ServerStatusOutOfStock { // an earlier order that failed
		if err := c.removeMetal(ctx, Item{Kind: j.step.Kind, Name: s.Name, CloudID: s.ID, Zone: string(s.Zone)}); err != nil && !api.NotFound(err) {
			return plan.Observed{}, err
		}
	}
	s, fresh, err := api.EnsureNew(ctx, c.Caller, resources.ForServer, claim,
		func(ctx context.Context) (*baremetal.Server, error) {
			o, _, err := c.Offers().OrderOffers(ctx, want)
			if err != nil {
				return nil, err
			}
			return c.metal.CreateServer(&baremetal.CreateServerRequest{Zone: c.Zone, ProjectID: &c.Project, OfferID: o.ID,
				Name:        want.Name,
				Description: c.madeBy(), Tags: append(c.tags(j.step), blueprint.TagBlank)},
				scw.WithContext(ctx))
		})
	if err != nil {
		return plan.Observed{}, err
	}
	if s.Name != want.Name {
		if err := c.Steady(ctx, resources.ForServer, func(ctx context.Context) error {
			return errOf(c.metal.UpdateServer(&baremetal.UpdateServerRequest{Zone: c.Zone, ServerID: s.ID, Name: &want.Name}, scw.WithContext(ctx)))
		}); err != nil {
			return plan.Observed{}, err
		}
	}
	delivered := api.Wait{What: j.name(), To: "become ready", Limit: resources.ForMetal, Fresh: fresh}
	if s, err = api.Until(ctx, c.Caller, delivered, c.MetalBoot().ReadMetalOn(s.ID), metalVerdict); err != nil {
		return plan.Observed{}, err
	}
	if want.Private {
		if s, err = c.enableNetworks(ctx, s); err != nil {
			return plan.Observed{}, err
		}
	}
	if s, err = c.setBandwidth(ctx, s, want.Bandwidth); err != nil {
		return plan.Observed{}, err
	}
	want.Address = metalAddress(s)
	return j.done(s.ID, want.Zone, string(s.Status), want), nil
}

// metalVerdict waits for the address too: older types are ready before they have one.
func metalVerdict(s *baremetal.Server) api.Verdict {
	v := resources.Verdict(s.Status, baremetal.ServerStatusReady)
	if s.Status == baremetal.ServerStatusOutOfStock {
		v.Failed = fmt.Sprintf("%s is out of stock in %s, as Scaleway noticed after the order; try again later, or choose another type", s.OfferName, s.Zone)
	}
	if v.Done && !metalAddress(s).IsValid() {
		v.Done, v.Status = false, v.Status+" and has no address yet"
	}
	return v
}

func metalAddress(s *baremetal.Server) netip.Addr {
	for _, ip := range s.IPs {
		if ip == nil {
			continue
		}
		if a, ok := netip.AddrFromSlice(ip.Address); ok && a.Unmap().Is4() {
			return a.Unmap()
		}
	}
	return netip.Addr{}
}

func (r *reader) metalServers() {
	for _, s := range r.f.metal {
		if s.Status == baremetal.ServerStatusDeleting || !r.marked(s.Tags) {
			continue
		}
		v := metalVerdict(s.Server)
		replace := replaceCommand(nodeOf(stepOf(s.Tags)))
		if v.Failed != "" {
			v.Failed += fmt.Sprintf("; to get another server, run `%s`; to go on without it, lower the pool's count", replace)
		}
		if slices.Contains(s.Tags, tagCancelling) {
			v.Failed = fmt.Sprintf("a run may have cancelled it, and then Scaleway deletes it when its month ends; run `%s`",
				replace)
		}
		private, enabled := joins(s.Server)
		it := Item{Name: s.Name, CloudID: s.ID, Zone: string(s.Zone), Status: v.Status, Settled: v.Done && enabled,
			Broken: v.Failed, offers: s.offers,
			Spec: blueprint.MetalServer{Name: s.Name, Zone: string(s.Zone), Type: s.OfferName, Billing: s.billing, Address: metalAddress(s.Server),
				Protected: s.Protected, Private: private, Bandwidth: bandwidthOf(s.Server),
				OwnsBandwidth: slices.Contains(s.Tags, blueprint.TagBandwidth)}}
		tags := s.Tags
		if s.Status == baremetal.ServerStatusOutOfStock { // it stands for no step
			it.failed, tags = "Scaleway could not deliver it: up cancels it and orders again when it needs it", r.markTags()
		}
		r.claim(tags, s.CreatedAt, it)
		r.metalNetworks(s.Server)
		r.metalDisk(s.Server)
	}
}

// otherKind says that a node of this name has a server of the other kind. Nothing is ordered
// beside it.
func (inv *Inventory) otherKind(s blueprint.Step) string {
	for _, it := range inv.Items {
		if it.Kind != s.Kind && slices.Contains(blueprint.Servers, it.Kind) && it.Step == blueprint.ID(it.Kind, s.Name) {
			return fmt.Sprintf("the node has the %s %s (%s), and its type cannot change", it.Kind, it.Name, it.CloudID)
		}
	}
	return ""
}

// removeMetal cancels a server. Its disks are lost.
func (c *Cloud) removeMetal(ctx context.Context, it Item) error {
	if err := c.leaveNetworks(ctx, it); err != nil {
		return err
	}
	// Scaleway cancels no server before its delivery, which takes longer than anything else that is in the way.
	for begun := time.Now(); ; {
		err := c.cancelMetal(ctx, it)
		var busy *scw.TransientStateError
		if !errors.As(err, &busy) || busy.CurrentState != "delivering" || ctx.Err() != nil ||
			time.Since(begun) > resources.ForMetal {
			return err
		}
	}
}

func (c *Cloud) cancelMetal(ctx context.Context, it Item) error {
	cancel := func() error {
		_, err := c.metal.DeleteServer(&baremetal.DeleteServerRequest{Zone: cmp.Or(scw.Zone(it.Zone), c.Zone), ServerID: it.CloudID}, scw.WithContext(ctx))
		if api.StatusOf(err) == http.StatusBadRequest && strings.Contains(err.Error(), "not delivered") {
			return &scw.TransientStateError{Resource: "server", ResourceID: it.CloudID, CurrentState: "delivering"}
		}
		return err
	}
	if s, is := it.Spec.(blueprint.MetalServer); is && s.Billing != blueprint.Hourly {
		// the billing of a retired offer is unknown
		return c.cancelMonthly(ctx, it, cancel)
	}
	return gone(ctx, c, it, resources.ForServer, c.resources().ReadMetal(it.CloudID), cancel)
}

var metalHandler = handler{
	list: func(c *Cloud, ctx context.Context, f *found) error {
		err := c.findMetal(ctx, f)
		uses := slices.ContainsFunc(c.estate.Nodes(), isMetal)
		if c.estate.Network.Mode == estate.ModePrivate && !uses && api.Forbidden(err) {
			return nil // most such estates have none, and a key without the rights to it
		}
		return f.optional("the project's servers of Elastic Metal", uses, err)
	},
	claim:   (*reader).metalServers,
	apply:   applying((*Cloud).applyMetalServer),
	remove:  (*Cloud).removeMetal,
	command: deleteInZone("baremetal", "server"),
}

func isMetal(n estate.Node) bool { return n.Metal != nil }

// metalDisk is the disk that a server's tags name. There is none before it was written and compared.
func (r *reader) metalDisk(s *baremetal.Server) {
	_, node, ours := strings.Cut(stepOf(s.Tags), "/")
	note := metalboot.DiskNote(s)
	if !r.marked(s.Tags) || !ours || !note.Written() {
		return
	}
	it := Item{Kind: blueprint.KindMetalDisk, Step: blueprint.ID(blueprint.KindMetalDisk, node), Name: s.Name,
		CloudID: s.ID, Zone: string(s.Zone),
		Status: "Talos is on " + note.Disk(), Settled: s.BootType != baremetal.ServerBootTypeRescue,
		Created: orZero(s.CreatedAt), on: s.ID,
		Spec: blueprint.MetalDisk{Server: r.refs.step(s.ID), Rule: estate.MetalDisk{Path: note.Path}, Note: note}}
	if !it.Settled {
		it.Status = "not booted: the server is in its rescue system"
	}
	r.inv.Items = append(r.inv.Items, it) // not add: the ID is the server's
}
