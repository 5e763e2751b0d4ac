package scaleway

import (
	"context"
	"fmt"
	"slices"
	"sort"
	"strconv"
	"strings"

	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/resources"

	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// applyServer makes the Instance, stopped and without an image: it boots from the
// volume that was made before.
func (c *Cloud) applyServer(ctx context.Context, j job, want blueprint.Server) (plan.Observed, error) {
	group, err := j.id(want.SecurityGroup)
	if err != nil {
		return plan.Observed{}, err
	}
	s, fresh, err := ensureServer(ctx, c, j, want, group)
	if err != nil {
		return plan.Observed{}, err
	}
	if s.SecurityGroup == nil || s.SecurityGroup.ID != group {
		if err := c.Steady(ctx, resources.ForGroup, func(ctx context.Context) error {
			return errOf(c.instances.UpdateServer(&instance.UpdateServerRequest{Zone: c.Zone, ServerID: s.ID,
				SecurityGroup: &instance.SecurityGroupTemplate{ID: group, Name: j.step.Name}}, scw.WithContext(ctx)))
		}); err != nil {
			return plan.Observed{}, err
		}
	}
	ips, err := j.ids(want.PublicIPs)
	if err != nil {
		return plan.Observed{}, err
	}
	if len(ips) > 0 && !slices.Equal(publicIPs(s), ips) {
		if err := c.Steady(ctx, resources.ForGroup, func(ctx context.Context) error {
			return errOf(c.instances.UpdateServer(&instance.UpdateServerRequest{Zone: c.Zone, ServerID: s.ID, PublicIPs: &ips}, scw.WithContext(ctx)))
		}); err != nil {
			return plan.Observed{}, err
		}
	}
	if s.Name != want.Name || s.DynamicIPRequired != want.DynamicIP || slices.Contains(s.Tags, blueprint.TagAutoscaled) != want.Autoscaled {
		if err := c.Steady(ctx, resources.ForGroup, func(ctx context.Context) error {
			return errOf(c.instances.UpdateServer(&instance.UpdateServerRequest{Zone: c.Zone, ServerID: s.ID, Name: &want.Name,
				DynamicIPRequired: &want.DynamicIP, Tags: new(serverTags(s.Tags, want))}, scw.WithContext(ctx)))
		}); err != nil {
			return plan.Observed{}, err
		}
	}
	if err := c.reshape(ctx, j, s, want); err != nil {
		return plan.Observed{}, err
	}
	visible := func(s *instance.Server) api.Verdict { return api.Verdict{Done: true, Status: string(s.State)} }
	appear := api.Wait{What: j.name(), To: "appear", Limit: api.ForVisible, Fresh: fresh}
	if s, err = api.Until(ctx, c.Caller, appear, c.resources().ReadServer(s.ID), visible); err != nil {
		return plan.Observed{}, err
	}
	if n := len(publicIPs(s)); n > 0 && len(want.PublicIPs) == 0 {
		return plan.Observed{}, outcome.Fail(fmt.Sprintf("%s has a public address", j.name()), fmt.Sprintf("it has %d and should have none", n),
			"detach it in the Scaleway console; then run the command again")
	}
	return j.done(s.ID, want.Zone, string(s.State), want), nil
}

// ensureServer finds a step's server or buys it, and says whether it is new.
func ensureServer(
	ctx context.Context, c *Cloud, j job, want blueprint.Server, group string,
) (s *instance.Server, fresh bool, err error) {
	find := claimed(c, j.step, c.tags(j.step),
		planned(j, c.resources().ListServers, func(v *instance.Server) string { return v.ID }),
		func(v *instance.Server) []string { return v.Tags })
	create := func(ctx context.Context) (*instance.Server, error) { return c.createServer(ctx, j, want, group) }
	err = api.AwaitStock(ctx, c.Caller, j.step.Name, func(ctx context.Context) (_ string, err error) {
		s, fresh, err = api.EnsureNew(ctx, c.Caller, resources.ForServer, find, create)
		return want.Type, err
	})
	return s, fresh, err
}

// serverTags adds or removes the tag of the autoscaler, and keeps all others.
func serverTags(have []string, want blueprint.Server) []string {
	tags := slices.DeleteFunc(slices.Clone(have), func(tag string) bool { return tag == blueprint.TagAutoscaled })
	if want.Autoscaled {
		tags = append(tags, blueprint.TagAutoscaled)
	}
	return tags
}

func (c *Cloud) createServer(ctx context.Context, j job, want blueprint.Server, group string) (*instance.Server, error) {
	if err := c.unlock(ctx, j, want); err != nil {
		return nil, err
	}
	req := &instance.CreateServerRequest{Zone: c.Zone, Project: &c.Project, Name: j.step.Name, Tags: serverTags(c.tags(j.step), want), CommercialType: want.Type,
		DynamicIPRequired: &want.DynamicIP, SecurityGroup: &group, Volumes: map[string]*instance.VolumeServerTemplate{}}
	for i, step := range want.Volumes {
		volume, err := j.id(step)
		if err != nil {
			return nil, err
		}
		if err := c.resources().VolumeFree(ctx, "the "+step, volume); err != nil {
			return nil, err
		}
		req.Volumes[strconv.Itoa(i)] = &instance.VolumeServerTemplate{ID: &volume, VolumeType: instance.VolumeVolumeTypeSbsVolume,
			Boot: scw.BoolPtr(i == 0)}
	}
	ips, err := j.ids(want.PublicIPs)
	if err != nil {
		return nil, err
	}
	if len(ips) > 0 {
		req.PublicIPs = &ips
	}
	if want.PlacementGroup != "" {
		placement, err := j.id(want.PlacementGroup)
		if err != nil {
			return nil, err
		}
		req.PlacementGroup = &placement
	}
	r, err := c.instances.CreateServer(req, scw.WithContext(ctx))
	if err != nil {
		return nil, err
	}
	return resources.Given(resources.Prune(r.Server))
}

// publicIPs are the IDs of a server's public addresses. An older field repeats one.
func publicIPs(s *instance.Server) []string {
	var out []string
	for _, ip := range append([]*instance.ServerIP{s.PublicIP}, s.PublicIPs...) {
		if ip != nil && ip.ID != "" && !slices.Contains(out, ip.ID) {
			out = append(out, ip.ID)
		}
	}
	slices.Sort(out)
	return out
}

// serverSpec lists volumes in the order in which the server has them, the
// booting one first.
func (r refs) serverSpec(s *instance.Server) blueprint.Server {
	spec := blueprint.Server{Name: s.Name, Zone: string(s.Zone), Type: s.CommercialType, DynamicIP: s.DynamicIPRequired,
		Autoscaled: slices.Contains(s.Tags, blueprint.TagAutoscaled), Protected: s.Protected}
	for _, id := range publicIPs(s) {
		spec.PublicIPs = append(spec.PublicIPs, r.step(id))
	}
	keys := make([]string, 0, len(s.Volumes))
	for k, v := range s.Volumes {
		if v != nil {
			keys = append(keys, k)
		}
	}
	sort.Slice(keys, func(i, j int) bool {
		a, _ := strconv.Atoi(keys[i])
		b, _ := strconv.Atoi(keys[j])
		return a < b
	})
	for _, k := range keys {
		// Volumes that the cluster's storage driver attaches come and go; only
		// what the server boots from must be ours.
		if step := r.step(s.Volumes[k].ID); k == "0" || !strings.HasPrefix(step, foreign) {
			spec.Volumes = append(spec.Volumes, step)
		}
	}
	if s.SecurityGroup != nil {
		spec.SecurityGroup = r.step(s.SecurityGroup.ID)
	}
	if s.PlacementGroup != nil {
		spec.PlacementGroup = r.step(s.PlacementGroup.ID)
	}
	return spec
}

var serverHandler = handler{
	list: func(c *Cloud, ctx context.Context, f *found) (err error) {
		if f.servers, err = listOurs(ctx, c, f, c.resources().ListServers); err != nil {
			return err
		}
		f.nicGroups, err = findNICGroups(ctx, c, f.servers)
		return err
	},
	claim:   (*reader).servers,
	apply:   applying((*Cloud).applyServer),
	remove:  (*Cloud).removeServer,
	command: deleteInZone("instance", "server", "force-shutdown=true", "with-volumes=none"),
}
