package fault

import (
	"fmt"

	"github.com/google/uuid"
)

// ownUUID gives each Instance a UUID that never changes, and is not the server's ID.
const ownUUID = "own"

// Instance chooses how all Instances behave where the evidence is divided, and whether they are in stock.
type Instance struct {
	// UUID is "own", or the one UUID that all machines have. Empty gives each machine its server's ID.
	UUID string `yaml:"uuid" json:"uuid,omitempty"`

	Shortage Shortage `yaml:"shortage" json:"shortage,omitzero"`
}

// Check refuses a value that the region does not know.
func (i Instance) Check() error {
	if i.UUID == "" || i.UUID == ownUUID || uuid.Validate(i.UUID) == nil {
		return nil
	}
	return fmt.Errorf("uuid is %q, neither %s nor a UUID", i.UUID, ownUUID)
}

// MachineUUID returns the UUID in a server's firmware, or nothing if that is the server's ID.
func (i Instance) MachineUUID(server string) string {
	if i.UUID == ownUUID {
		return uuid.NewSHA1(uuid.Nil, []byte(server)).String()
	}
	return i.UUID
}

// Instance returns how Instances behave.
func (e *Engine) Instance() Instance {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.script.Instance
}
