package api

import (
	"strings"

	"bastide/internal/sim/hardware"
)

// rescueKeys are the SSH keys that the rescue system of an Instance lets in: the project's, and those in the
// server's tags.
func (w *world) rescueKeys(s *server) []string {
	keys := w.authorizedKeys(s.Project)
	for _, tag := range s.Tags {
		if key, ok := strings.CutPrefix(tag, "AUTHORIZED_KEY="); ok {
			keys = append(keys, strings.ReplaceAll(key, "_", " "))
		}
	}
	return keys
}

// boot starts the rescue system of a machine that asks for it, and otherwise its disk. The rescue system has no
// cryptsetup: nothing says that the real one does.
func (e *effects) boot(m hardware.Machine, disk func(hardware.Machine)) {
	if !m.BootsRescue {
		e.endRescue(m.ServerID)
		disk(m)
		return
	}
	e.machines.PowerOff(m.ServerID)
	e.rescued.Store(m.ServerID, true)
	e.metals.PowerOn(hardware.Metal{
		Machine: m, Rescue: &hardware.Rescue{User: "root", AuthorizedKeys: m.RescueKeys, Lacks: []string{"cryptsetup"}},
	})
}

func (e *effects) endRescue(id string) {
	if _, runs := e.rescued.LoadAndDelete(id); runs {
		e.metals.Remove(id)
	}
}
