package preflight

import (
	"context"
	"slices"
	"strings"

	"github.com/scaleway/scaleway-sdk-go/scw"

	"bastide/internal/estate"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
)

// LostEstate is what a backup says about the estate that a rebuild replaces.
type LostEstate struct {
	Project, Home string            // empty if the backup is only a snapshot of etcd
	Types         map[string]string // by node; empty if the nodes had no such label
	Claims        []Storage         // one for each volume, in its old zone
}

// Usage is what counts for quotas outside the zones of a rebuild's file.
type Usage struct {
	// Doubt says why a part is only estimated; empty if none is.
	Doubt string

	others    []scaleway.Counted // of the file's project
	lost      []scaleway.Counted // in the lost estate's project and region
	estimated []scaleway.Counted
}

// Usage counts what answers within a few seconds, and estimates the rest of the lost estate.
func (l LostEstate) Usage(ctx context.Context, in Input) (u Usage) {
	sites := l.sites(ctx, in)
	in.readSites(ctx, sites)
	if l.Home == "" {
		l = l.foundIn(sites, in.Estate)
	}
	var unread []string
	for _, s := range sites {
		there := l.has(s)
		if there {
			u.lost = append(u.lost, s.existing...)
		} else {
			u.others = append(u.others, s.existing...)
		}
		if s.unread && (there || l.Home == "") {
			unread = append(unread, s.zone)
		}
	}
	zone := "" // counts only for the quotas of the whole organization
	doubt := strings.Join(unread, ", ") + " could not be read"
	switch {
	case l.Home == "" && len(unread) == 0:
		doubt = "it may be in another project"
	case l.Home == "":
	case slices.Contains(unread, l.Home):
		zone = l.Home
	case len(unread) > 0 && slices.ContainsFunc(u.lost, isOfEstate):
		zone = unread[0]
	default: // all of it is counted, or it was deleted
		return u
	}
	u.estimated = append(l.unseenNodes(in.Plan, u.lost, zone), l.claimsIn(unread)...)
	if len(u.estimated) > 0 {
		u.Doubt = "what the lost estate uses is an estimate from the file and the backup, because " + doubt
	}
	return u
}

func isOfEstate(h scaleway.Counted) bool { return h.Step != "" }

func (l LostEstate) has(s site) bool {
	return strings.EqualFold(s.project, l.Project) && estate.RegionOf(s.zone) == estate.RegionOf(l.Home)
}

// sites leave out those of the file, so a rebuild that continues does not count its purchases twice.
func (l LostEstate) sites(ctx context.Context, in Input) []site {
	all := otherSites(in.Estate)
	sameProject := strings.EqualFold(l.Project, in.Cloud.Project)
	ctx, cancel := context.WithTimeout(ctx, elsewherePatience)
	defer cancel()
	if l.Home == "" || (!sameProject && in.Cloud.Offers().OutsideOrganization(ctx, l.Project)) {
		return all
	}
	all = slices.DeleteFunc(all, l.has)
	for _, zone := range scw.AllZones {
		s := site{project: l.Project, zone: string(zone), used: string(zone) == l.Home}
		if l.has(s) && (!sameProject || !slices.Contains(in.Estate.NodeZones(), s.zone)) {
			all = append(all, s)
		}
	}
	return all
}

// foundIn takes the place of an estate that has the file's name in another region.
func (l LostEstate) foundIn(sites []site, e *estate.Estate) LostEstate {
	for _, s := range sites {
		if estate.RegionOf(s.zone) != e.Scaleway.Region && slices.ContainsFunc(s.existing, isOfEstate) {
			l.Project = s.project
			l.Home = s.zone
			break
		}
	}
	return l
}

// unseenNodes are the servers, disks and addresses that no zone has listed. The backup knows the servers better than
// the file, which may have got other types for the rebuild.
func (l LostEstate) unseenNodes(p plan.Plan, seen []scaleway.Counted, zone string) (all []scaleway.Counted) {
	add := func(h scaleway.Counted, steps ...string) {
		if !slices.ContainsFunc(seen, func(other scaleway.Counted) bool { return slices.Contains(steps, other.Step) }) {
			h.Zone = zone
			all = append(all, h)
		}
	}
	for node, kind := range l.Types {
		add(scaleway.Counted{Type: kind},
			blueprint.ID(blueprint.KindServer, node), blueprint.ID(blueprint.KindMetalServer, node))
	}
	for _, a := range p.Actions {
		kind := ""
		switch spec := a.Step.Spec.(type) {
		case blueprint.Server:
			kind = spec.Type
		case blueprint.MetalServer:
			kind = spec.Type
		case blueprint.Volume:
			add(scaleway.Counted{Type: volumes, Size: spec.Size}, a.Step.ID)
		case blueprint.PublicIP:
			add(scaleway.Counted{}, a.Step.ID)
		}
		if kind != "" && len(l.Types) == 0 {
			add(scaleway.Counted{Type: kind}, a.Step.ID)
		}
	}
	return all
}

// claimsIn are the volumes of claims in some zones, each with the snapshot of the point.
func (l LostEstate) claimsIn(zones []string) (all []scaleway.Counted) {
	for _, c := range l.Claims {
		if slices.Contains(zones, c.Zone) {
			all = append(all, scaleway.Counted{Zone: c.Zone, Type: volumes, Size: c.Size},
				scaleway.Counted{Zone: c.Zone, Type: snapshots})
		}
	}
	return all
}
