package scaleway

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"
	"golang.org/x/crypto/ssh"

	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/resources"
)

// KeyWriter logs in as root to a rescue system that has the disks of one node. It writes the UUID of their old server
// to where Talos looks for its UUID. It writes nothing if no disk is encrypted, or if the ID does not open them
// (blueprint.ErrWrongKey).
type KeyWriter func(ctx context.Context, at netip.Addr, login ssh.Signer, id string) (encrypted bool, err error)

// rescueSuffix makes the name of a node's temporary Instance, and of its security group. No node has such a name.
const rescueSuffix = "_rescue"

// unlock lets a new server open the encrypted disks of a deleted one. Talos has no API while its disk is locked,
// and a node has no SSH port and may have no public address. So a temporary Instance does it, in Scaleway's rescue
// system. The tags change last, so that a run after a kill starts from the beginning.
func (c *Cloud) unlock(ctx context.Context, j job, want blueprint.Server) error {
	ids, err := j.ids(want.Volumes)
	if err != nil || !j.encrypted(want.Volumes) {
		return err
	}
	node := j.step.Node
	disks, err := c.readDisks(ctx, node, ids)
	if err != nil || !disks.locked() {
		return err
	}
	if err := c.removeRescue(ctx, node); err != nil {
		return err
	}
	encrypted, err := c.writeKey(ctx, node, want.Type, disks)
	unremoved := c.removeRescue(ctx, node)
	if err := cmp.Or(err, unremoved); err != nil {
		return err
	}
	key := disks.key()
	machine := disks.keyUUID()
	if !encrypted { // the old server never got a configuration, so the next one makes the key
		key = blueprint.NoKeyYet
		machine = ""
	}
	for _, v := range slices.Backward(disks) { // the system volume last
		tags := withKeyUUID(withKey(v.Tags, key), machine)
		if encrypted && isSystem(v) {
			tags = withTags(tags, blueprint.TagKeyOnDisk)
		}
		if err := c.retagVolume(ctx, v, nil, tags); err != nil {
			return err
		}
	}
	return nil
}

// writeKey boots the temporary Instance, and lets WriteKey work on the disks there.
func (c *Cloud) writeKey(ctx context.Context, node, serverType string, disks nodeDisks) (encrypted bool, err error) {
	_, private, err := ed25519.GenerateKey(nil)
	if err != nil {
		return false, err
	}
	login, err := ssh.NewSignerFromKey(private)
	if err != nil {
		return false, err
	}
	at, err := c.bootRescue(ctx, node, serverType, disks, login.PublicKey())
	if err != nil {
		return false, err
	}
	what := "could not open the encrypted disks of " + node
	for _, id := range disks.possibleKeys() {
		encrypted, err = c.WriteKey(ctx, at, login, id)
		if !errors.Is(err, blueprint.ErrWrongKey) {
			break
		}
	}
	switch {
	case err == nil || ctx.Err() != nil:
		return encrypted, err
	case errors.Is(err, blueprint.ErrWrongKey):
		return false, outcome.Fail(what,
			fmt.Sprintf("their key is not %s, which their tags name; nothing was written",
				strings.Join(disks.possibleKeys(), " or ")),
			advice.Sayf(
				"find the ID of their first server (%s), put it for OLD_ID in `%s`, then run the command again; "+
					"if you do not need the node's data: %s; "+
					"if etcd has no quorum: `%s`", whereOldID, retagger{c}.tagCommand(disks[0]), replaceCommand(node),
				advice.Bastide("restore", advice.Env, "--lost", node))).Because(err)
	}
	return false, outcome.Fail(what, err.Error(),
		"the disks keep their data; make sure that admin.cidrs has your public address and that you may connect to port "+
			"22, then run the command again").Because(err)
}

func rescueStep(kind blueprint.Kind, node string) blueprint.Step {
	return blueprint.Step{ID: blueprint.ID(kind, node+rescueSuffix), Kind: kind, Name: node + rescueSuffix}
}

// bootRescue starts the temporary Instance with a node's disks, and returns its address. The node's type fits the
// disks, and is within the quota that the lost server left.
func (c *Cloud) bootRescue(
	ctx context.Context, node, serverType string, disks nodeDisks, login ssh.PublicKey,
) (netip.Addr, error) {
	group, err := c.rescueGroup(ctx, node)
	if err != nil {
		return netip.Addr{}, err
	}
	step := rescueStep(blueprint.KindServer, node)
	key := "AUTHORIZED_KEY=" + strings.ReplaceAll(strings.TrimSpace(string(ssh.MarshalAuthorizedKey(login))), " ", "_")
	req := &instance.CreateServerRequest{Zone: c.Zone, Project: &c.Project, Name: step.Name,
		Tags: append(c.tags(step), key), CommercialType: serverType,
		BootType: new(instance.BootTypeRescue), DynamicIPRequired: new(true), SecurityGroup: &group,
		Volumes: map[string]*instance.VolumeServerTemplate{}}
	for i, v := range disks {
		if err := c.resources().VolumeFree(ctx, "the volume "+v.Name, v.ID); err != nil {
			return netip.Addr{}, err
		}
		req.Volumes[strconv.Itoa(i)] = &instance.VolumeServerTemplate{
			ID: &v.ID, VolumeType: instance.VolumeVolumeTypeSbsVolume, Boot: new(i == 0),
		}
	}
	s, err := api.Ensure(ctx, c.Caller, resources.ForServer,
		func(ctx context.Context) (*instance.Server, bool, error) {
			// by its key: a listing may still have the one of a killed run
			all, err := c.resources().ListServers(ctx, c.tags(step))
			if i := slices.IndexFunc(all, func(s *instance.Server) bool {
				return slices.Contains(s.Tags, key)
			}); err == nil && i >= 0 {
				return all[i], true, nil
			}
			return nil, false, err
		},
		func(ctx context.Context) (*instance.Server, error) {
			r, err := c.instances.CreateServer(req, scw.WithContext(ctx))
			if err != nil {
				return nil, err
			}
			return resources.Given(resources.Prune(r.Server))
		})
	if err != nil {
		return netip.Addr{}, err
	}
	wait := api.Wait{What: "the server " + step.Name, To: "appear", Limit: api.ForVisible, Fresh: true}
	if _, err := api.Until(ctx, c.Caller, wait, c.resources().ReadServer(s.ID), func(*instance.Server) api.Verdict {
		return api.Verdict{Done: true}
	}); err != nil {
		return netip.Addr{}, err
	}
	if _, err := c.power(ctx, step.Name, s.ID, running); err != nil {
		return netip.Addr{}, err
	}
	wait.To, wait.Fresh = "get a public address", false
	s, err = api.Until(ctx, c.Caller, wait, c.resources().ReadServer(s.ID), func(s *instance.Server) api.Verdict {
		return api.Verdict{Done: publicIPv4(s).IsValid(), Status: "without one"}
	})
	if err != nil {
		return netip.Addr{}, err
	}
	return publicIPv4(s), nil
}

func publicIPv4(s *instance.Server) netip.Addr {
	for _, ip := range append([]*instance.ServerIP{s.PublicIP}, s.PublicIPs...) {
		if at, _ := netip.AddrFromSlice(orZero(ip).Address); at.Unmap().Is4() {
			return at.Unmap()
		}
	}
	return netip.Addr{}
}

// rescueGroup creates a security group that admits only SSH from admin.cidrs and the caller, and returns its ID.
func (c *Cloud) rescueGroup(ctx context.Context, node string) (string, error) {
	step := rescueStep(blueprint.KindSecurityGroup, node)
	want := blueprint.SecurityGroup{Name: step.Name, Description: "temporary", Zone: string(c.Zone), Stateful: true,
		InboundDefault:  "drop",
		OutboundDefault: "accept", BlocksMail: true}
	for _, from := range c.estate.Admin.CIDRs {
		want.Rules = append(want.Rules, blueprint.Rule{Action: "accept", Protocol: "TCP", Direction: "inbound",
			Range: from.Prefix, PortFrom: 22, PortTo: 22})
	}
	for _, from := range callerRanges(c) {
		want.Rules = append(want.Rules, acceptTCP(from, 22))
	}
	group, err := c.applySecurityGroup(ctx, job{step: step}, want)
	if err == nil {
		err = c.applyRules(ctx, group.CloudID, want.Rules) // a public estate gets none with the group
	}
	if err == nil {
		_, err = c.resources().WaitGroup(ctx, "the security group "+step.Name, group.CloudID, false)
	}
	return group.CloudID, err
}

// removeRescue deletes a node's temporary Instance and its group, if they exist. The volumes stay.
func (c *Cloud) removeRescue(ctx context.Context, node string) error {
	server := rescueStep(blueprint.KindServer, node)
	group := rescueStep(blueprint.KindSecurityGroup, node)
	servers, err := c.resources().ListServers(ctx, c.tags(server))
	if err != nil {
		return err
	}
	groups, err := c.resources().ListSecurityGroups(ctx, c.tags(group))
	if err != nil {
		return err
	}
	for _, s := range servers {
		if !c.ours(s.Tags, server) {
			continue
		}
		if err := c.removeServer(ctx,
			Item{Kind: server.Kind, Name: s.Name, CloudID: s.ID, Zone: string(s.Zone)}); err != nil && !api.NotFound(err) {
			return err
		}
	}
	for _, g := range groups {
		if !c.ours(g.Tags, group) {
			continue
		}
		if err := securityGroupHandler.remove(c, ctx, Item{CloudID: g.ID, Zone: string(g.Zone)}); err != nil &&
			!api.NotFound(err) {
			return err
		}
	}
	return nil
}
