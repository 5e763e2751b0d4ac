package up

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/session"
	"bastide/internal/talos/diagnosis"
)

// forgetDisks makes the plan write the disks of --reinstall again. The survey then does not contact these nodes, which
// might belong to a stranger.
func (u *up) forgetDisks(v *session.Survey) error {
	var metal []string
	for _, n := range v.Estate.Nodes() {
		if n.Metal != nil {
			metal = append(metal, n.Name)
		}
	}

	u.systemDisks = map[string]blueprint.DiskNote{}
	for _, node := range u.Reinstall {
		if !slices.Contains(metal, node) {
			do := "name one of " + strings.Join(metal, ", ")
			if len(metal) == 0 {
				do = "leave out --reinstall"
			}
			return outcome.Refuse("cannot write the disk of "+node+" again", "the file has no such node on Elastic Metal", do)
		}

		disk := blueprint.ID(blueprint.KindMetalDisk, node)
		have, _ := v.Live.Steps[disk].Spec.(blueprint.MetalDisk)
		u.systemDisks[node] = have.Note
		delete(v.Live.Steps, disk)
		v.Live.Renewed = append(v.Live.Renewed, disk)
	}

	return operation.RefuseFrozen(v.Estate, u.Reinstall...)
}

// describeReinstalls names the disk that each is written to, and the local volumes that survive. It refuses to write or
// erase another disk while that may have local volumes, because the rescue system shows them only after the reboot.
func (u *up) describeReinstalls(v *operation.Survey) error {
	for _, n := range v.Estate.Nodes() {
		i := slices.IndexFunc(v.Planned.Actions, func(a plan.Action) bool {
			return a.Step.ID == blueprint.ID(blueprint.KindMetalDisk, n.Name)
		})
		if i < 0 || !slices.Contains(u.Reinstall, n.Name) || v.Planned.Actions[i].Op == plan.Refuse {
			continue
		}

		a := &v.Planned.Actions[i]
		disk, isSystem := u.diskToWrite(n)
		a.Reason = disk + " is written, and all data on it is lost; drain the node first"
		for i, change := range a.Changes {
			if change.Attribute == "disk" {
				a.Changes[i].Want = strings.TrimPrefix(disk, "disk ")
			}
		}

		volumes := u.usedLocalVolumes(v, n)
		switch {
		case len(volumes) == 0:
		case isSystem && len(u.EraseDisks) == 0:
			a.KeepsOtherDisks = true
			a.Detail.Note("these local volumes survive: " + strings.Join(volumes, ", "))
		case !slices.Contains(u.DeleteData, blueprint.DataLocal):
			return outcome.Refuse("the disks of "+n.Name+" stay as they are",
				"every disk but the system disk may have its local volumes "+strings.Join(volumes, ", "),
				advice.Sayf("to write only the system disk, run `%s`; if that data may be lost, add --delete-data local",
					advice.Up("--reinstall", n.Name)))
		}
	}
	return nil
}

// diskToWrite names the disk that a reinstallation chooses, and reports whether that has Talos now.
func (u *up) diskToWrite(n estate.Node) (disk string, isSystem bool) {
	note := u.systemDisks[n.Name]
	ofFile := "disk " + blueprint.RuleText(n.Metal.Disk)
	switch {
	case u.DiskPosition > 0 && u.DiskPosition != note.Position:
		return fmt.Sprint("disk position ", u.DiskPosition), false
	case u.DiskPosition == 0 && !note.Serves(n.Metal.Disk):
		return ofFile, false
	}
	return cmp.Or(note.Disk(), ofFile), true
}

// usedLocalVolumes names those of a node, unless the node has never joined.
func (u *up) usedLocalVolumes(v *operation.Survey, n estate.Node) (names []string) {
	if v.Cluster != nil {
		joined, sure := v.Cluster.Joined(n.Name)
		neverWritten := u.systemDisks[n.Name].Path == ""
		if !joined && (sure || neverWritten || diagnosis.Of(v.Etcd).Cause == problem.NoClusterYet) {
			return nil
		}
	}
	for _, volume := range n.LocalVolumes() {
		names = append(names, volume.Name)
	}
	return names
}
