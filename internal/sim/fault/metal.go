package fault

import "fmt"

// Metal chooses how all servers of Elastic Metal behave where the evidence is divided.
type Metal struct {
	// FreeSudo lets sudo in the rescue system ask for no password.
	FreeSudo bool `yaml:"freeSudo" json:"freeSudo,omitempty"`
	// Uninstalled is what happens to a rescue boot before any installation: it is refused, or its system is shut
	// to everybody. Empty lets it work.
	Uninstalled string `yaml:"uninstalled" json:"uninstalled,omitempty"`
	// KeysIgnored lets only the password log in to the rescue system.
	KeysIgnored bool `yaml:"keysIgnored" json:"keysIgnored,omitempty"`
	// StableNames keeps equal disks from swapping their names at each boot.
	StableNames bool `yaml:"stableNames" json:"stableNames,omitempty"`
	// BootDisk is the port of the only disk that the firmware boots, from 1. Zero is the first.
	BootDisk int `yaml:"bootDisk" json:"bootDisk,omitempty"`
	// UUID is that of all mainboards. Empty gives each its own.
	UUID string `yaml:"uuid" json:"uuid,omitempty"`
	// UsedDisks delivers disks with a file system.
	UsedDisks bool `yaml:"usedDisks" json:"usedDisks,omitempty"`
	// Cancelled keeps a cancelled server with monthly billing until its month ends: unchanged, or deleting.
	// Empty deletes it at once.
	Cancelled string `yaml:"cancelled" json:"cancelled,omitempty"`
}

func (m Metal) check() error {
	if m.Uninstalled != "" && m.Uninstalled != "refused" && m.Uninstalled != "shut" {
		return fmt.Errorf("uninstalled is %q, neither refused nor shut", m.Uninstalled)
	}
	if m.Cancelled != "" && m.Cancelled != "unchanged" && m.Cancelled != "deleting" {
		return fmt.Errorf("cancelled is %q, neither unchanged nor deleting", m.Cancelled)
	}
	if m.BootDisk < 0 {
		return fmt.Errorf("bootDisk is %d, and ports are counted from 1", m.BootDisk)
	}
	return nil
}

// Metal is how servers of Elastic Metal behave.
func (e *Engine) Metal() Metal {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.script.Metal
}
