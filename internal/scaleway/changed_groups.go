package scaleway

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"

	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/resources"
)

// forShutGroups limits the wait for deleted rules, so that a slow group leaves time for the rest of the cleanup.
const forShutGroups = 20 * time.Second

// ErrUnsynced says that Scaleway has accepted the deletion of rules, but has not applied it.
var ErrUnsynced = errors.New("the deleted rules might still apply")

// changedGroups are security groups that have lost rules. They are awaited only after the deletions in all zones, so
// that a group that does not sync keeps no other one open.
type changedGroups struct {
	mu    sync.Mutex
	waits []func(context.Context) error
}

func (c *changedGroups) add(zone *Cloud, g *instance.SecurityGroup) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.waits = append(c.waits, func(ctx context.Context) error { return awaitRules(ctx, zone, g) })
}

// addUnsynced adds a group whose rules do not apply yet, because an earlier command may have deleted some.
func (c *changedGroups) addUnsynced(zone *Cloud, g *instance.SecurityGroup) {
	if !resources.GroupVerdict(g).Done {
		c.add(zone, g)
	}
}

// await waits until the rules of each group apply, or the group is gone.
func (c *changedGroups) await(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, forShutGroups)
	defer cancel()

	return api.Together(ctx, len(c.waits), func(ctx context.Context, i int) error {
		if err := c.waits[i](ctx); err != nil && !api.NotFound(err) {
			return fmt.Errorf("%w: %w", ErrUnsynced, err)
		}
		return nil
	})
}
