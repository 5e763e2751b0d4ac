package tofu

import (
	"maps"
	"slices"

	"bastide/internal/estate"
	"bastide/internal/plan/blueprint"
)

func (x *exporter) placementGroup(r Resource, s blueprint.PlacementGroup) {
	x.resource(r).set("name", s.Name).set("policy_type", s.Policy).some("tags", r.Tags)
}

func (x *exporter) snapshot(r Resource, s blueprint.Snapshot) {
	x.fileOf(r).say("A disk with Talos " + s.Talos + ". OpenTofu can create volumes from it, but cannot build it again.")
	x.resource(r).set("name", s.Name).some("tags", r.Tags).keep()
}

func (x *exporter) volume(r Resource, s blueprint.Volume) {
	b := x.resource(r).set("name", s.Name).set("size_in_gb", int(s.Size/estate.GB)).set("iops", s.IOPS).some("tags", r.Tags)
	for step := range x.labels {
		if x.steps[step].ID == r.Snapshot {
			b.set("snapshot_id", x.id(step)).keep()
			return
		}
	}
	if r.Snapshot != "" {
		b.set("snapshot_id", r.Zone+"/"+r.Snapshot).
			ignore("The provider cannot read this back once the snapshot is deleted, and would replace the volume.", "snapshot_id")
	}
	b.keep()
}

// server keeps the Instance: the provider deletes the first volume with it, whatever that one's
// lifecycle says, and no other Instance can read an encrypted volume.
func (x *exporter) server(r Resource, s blueprint.Server) {
	b := x.resource(r).set("name", s.Name).set("type", s.Type).
		set("security_group_id", x.id(s.SecurityGroup)).some("placement_group_id", x.id(s.PlacementGroup)).
		some("enable_dynamic_ip", s.DynamicIP).some("protected", r.Protected)
	if len(s.PublicIPs) > 0 {
		b.set("ip_id", x.id(s.PublicIPs[len(s.PublicIPs)-1])) // the provider imports the last one
	}
	b.some("tags", r.Tags)
	if len(s.Volumes) > 0 {
		b.some("additional_volume_ids", x.ids(s.Volumes[1:]...)).open("root_volume").set("volume_id", x.id(s.Volumes[0])).some("boot", r.Boots)
	}
	b.keep()
	ignored := []expr{"additional_volume_ids"}
	if len(s.PublicIPs) > 0 {
		b.lifecycle().say("The provider imports the address a second time, as ip_ids, and would detach it.")
		ignored = append(ignored, "ip_ids")
	}
	b.ignore("The cluster attaches the volumes of pods, and the provider would detach them.", ignored...)
}

func (x *exporter) nic(r Resource, s blueprint.PrivateNIC) {
	server := x.steps[s.Server]
	if server.Kind == blueprint.KindMetalServer {
		return // it is a block of the server
	}
	x.resourceAt(r, r.Zone+"/"+server.ID+"/"+r.ID).set("server_id", x.id(s.Server)).set("private_network_id", x.id(s.Network)).
		some("ipam_ip_ids", x.ids(s.Address)).some("tags", r.Tags).
		ignore("The provider cannot read this back, and would replace the interface.", "ipam_ip_ids")
}

// metalServer names the offer by its ID: a name means two offers, hourly and monthly, and cannot be
// looked up once Scaleway stops selling it.
func (x *exporter) metalServer(r Resource, s blueprint.MetalServer) {
	b := x.resource(r).set("name", s.Name).some("description", r.Description).some("protected", s.Protected).some("tags", r.Tags).
		say(s.Type+" "+s.Billing).set("offer", r.Zone+"/"+r.Offer).
		say("Scaleway installs nothing: Talos is written to the disk in the rescue system.").set("install_config_afterward", true)
	for _, id := range slices.Sorted(maps.Keys(r.Options)) {
		b.say(r.Options[id]).open("options").set("id", r.Zone+"/"+id)
	}
	if nic, joined := part[blueprint.PrivateNIC](x, r); joined {
		b.open("private_network").set("id", x.id(nic.Network)).some("ipam_ip_ids", x.ids(nic.Address))
	}
	b.keep().ignore("The provider cannot read this back.", "install_config_afterward")
}
