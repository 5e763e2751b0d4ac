package talos

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/google/uuid"

	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
)

// DiskKeys is what the cloud does for an Instance whose machine UUID is not its server's ID.
type DiskKeys interface {
	// RecordedUUIDs returns what RecordUUID has stored, by node.
	RecordedUUIDs(ctx context.Context) (map[string]string, error)
	// RecordUUID stores a UUID with the node's volumes, and reads it back.
	RecordUUID(ctx context.Context, node string, server plan.Observed, id string) error
	// PowerCycle powers the server fully off and on.
	PowerCycle(ctx context.Context, node string, server plan.Observed) error
}

// errUntestedUUID ends the wait for a node that needs a power cycle before it gets its configuration.
var errUntestedUUID = errors.New("the machine's UUID has not been tested by a power cycle")

// awaitWithStableKey is await, with a power cycle if the node's UUID needs that test. Each boot gets the whole limit.
func (m *machineStep) awaitWithStableKey(ctx context.Context, limit time.Duration) error {
	err := m.await(ctx, limit)
	if !errors.Is(err, errUntestedUUID) {
		return err
	}

	m.saw("powering off and on, to test that its disk encryption key does not change")
	if err := m.c.diskKeys.PowerCycle(ctx, m.node.Name, m.server); err != nil {
		return err
	}
	return m.await(ctx, limit)
}

// recordKey records a machine UUID that is not the server's ID, or refuses it as a key. A UUID is recorded only after
// it has outlasted a power cycle, so a later run that finds the record needs no other one.
func (m *machineStep) recordKey(ctx context.Context, id string) error {
	if WeakUUID(id) || uuid.Validate(id) != nil {
		return m.unfitKey(fmt.Sprintf("%q is too easy to guess", id))
	}
	if m.c.diskKeys == nil {
		return m.unfitKey("this command cannot test or record " + id)
	}

	recorded, err := m.c.diskKeys.RecordedUUIDs(ctx)
	if err != nil {
		return err
	}
	if other := m.claimUUID(id, recorded); other != "" {
		return m.unfitKey(fmt.Sprintf("%s has the same one, %s, and could decrypt these disks", other, id))
	}

	switch earlier := recorded[m.node.Name]; {
	case earlier != "" && earlier != id:
		return m.changedKey(earlier, id)
	case earlier == "" && m.firstUUID == "":
		m.firstUUID = id
		return errUntestedUUID
	}
	return m.c.diskKeys.RecordUUID(ctx, m.node.Name, m.server, id)
}

// claimUUID notes that the node has a UUID, and returns another node that has it too, or nothing. The last claim
// wins, so the node that came first learns of the conflict after its power cycle.
func (m *machineStep) claimUUID(id string, recorded map[string]string) string {
	earlier, claimed := m.c.uuids.Swap(id, m.node.Name)
	if claimed && earlier != m.node.Name {
		return earlier.(string)
	}

	for node, theirs := range recorded {
		if theirs == id && node != m.node.Name {
			return node
		}
	}
	return ""
}

func (m *machineStep) changedKey(from, to string) error {
	return m.unfitKey(fmt.Sprintf("it changed from %s to %s, so encrypted disks would not open again", from, to))
}

// unfitKey returns the error for a machine UUID from which no safe key can be derived.
func (m *machineStep) unfitKey(why string) error {
	return outcome.Fail("the disks of "+m.node.Name+" were not encrypted",
		"Talos derives their key from the machine's UUID, which bastide assumes to be random, unique and stable "+
			"(instance-uuid), but "+why,
		advice.Sayf("write `diskEncryption: false` under talos: in the file, then run `%s` again", advice.Up()).
			And(m.billedMeanwhile()))
}
