package talos

import (
	"cmp"
	"fmt"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/talos/config"
)

// Restorable refuses a snapshot of a newer etcd than a control plane node has, or will have: that would not
// start, and the nodes would have lost their data by then. It also refuses one that they could not decrypt, and nodes
// whose phase of etcd bastide does not understand.
func (c *Cluster) Restorable() error {
	if err := refuseUnknownPhases(c.unknownPhases); err != nil {
		return err
	}
	for _, s := range c.observed.sights {
		if s.node.Role != estate.RoleControlPlane {
			continue
		}
		wanted, _ := c.renderer.Last(s.node.Name)
		talos := cmp.Or(s.runs.talos, c.estate.Talos.Version)
		err := cmp.Or(c.refuseNewerSnapshot(s.node.Name, talos, config.EtcdImage(wanted.Bytes())), c.decrypts(wanted))
		if err != nil {
			return err
		}
	}
	return nil
}

// refuseNewerSnapshot refuses a snapshot that is newer than a node's etcd. That is the etcd of its version of
// Talos, unless a patch names an image.
func (c *Cluster) refuseNewerSnapshot(node, talos, image string) error {
	minor, _ := estate.MinorOf(talos)
	if minor.Assumed && image == "" { // a guess could refuse the cluster's own snapshot
		return nil
	}
	etcd := "v" + minor.Etcd + ".0"
	with := "Talos " + talos
	do := advice.Say("upgrade Talos first, or write the later version into the file if the nodes do not exist yet")
	if image != "" {
		name, _, _ := strings.Cut(image, "@")
		etcd = "v" + strings.TrimPrefix(name[strings.LastIndexByte(name, ':')+1:], "v")
		with = "the image of a patch"
		do = advice.Sayf("raise cluster.etcd.image in the patch and run `%s` first", advice.Up())
	}
	made := "v" + c.recovery.Etcd
	if !config.EarlierMinor(etcd, made) {
		return nil
	}
	return outcome.Refuse(fmt.Sprintf("the snapshot %s is of etcd %s", c.recovery.Snapshot, config.Minor(made)),
		fmt.Sprintf("%s has etcd %s with %s, which does not start with newer data", node, config.Minor(etcd), with),
		advice.Sayf("choose a snapshot from before the upgrade, or %s; nothing was changed", do))
}
