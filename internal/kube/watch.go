package kube

import (
	"context"
	"encoding/json"
	"fmt"

	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/watch"
)

// WatchUntil calls done with an object's current state and with each change, until that returns true. It fails if the
// watch ends first, which a server may decide at any time, so the caller has to poll as well.
func (c *Client) WatchUntil(ctx context.Context, o *Object, done func(*Object) bool) error {
	resource, err := c.Resource(ctx, o)
	if err != nil {
		return err
	}
	stream, err := c.rest.Get().RequestURI(resource.Path()).Param("watch", "true").
		Param("fieldSelector", fields.OneTermEqualSelector("metadata.name", o.GetName()).String()).
		MaxRetries(0).Stream(ctx)
	if err != nil {
		return err
	}
	defer func() { _ = stream.Close() }()

	for events := json.NewDecoder(stream); ; {
		var event struct {
			Type   watch.EventType
			Object content
		}
		if err := events.Decode(&event); err != nil {
			return err
		}
		if event.Type != watch.Added && event.Type != watch.Modified {
			return fmt.Errorf("the watch of %s ended with the event %q", o.GetName(), event.Type)
		}
		if done(&Object{Object: event.Object}) {
			return nil
		}
	}
}
