package kube

import (
	"context"
	"encoding/json"
	"fmt"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/watch"
)

// WatchItems passes on each object of a list, and then each new or changed one. It returns why the watch has ended.
func WatchItems[T any](ctx context.Context, c *Client, path string, seen func(T)) error {
	stream, err := c.core.Get().AbsPath(path).Param("watch", "true").Stream(ctx)
	if err != nil {
		return err
	}
	defer func() { _ = stream.Close() }()
	for events := json.NewDecoder(stream); ; {
		var event struct {
			Type   watch.EventType
			Object T
		}
		if err := events.Decode(&event); err != nil {
			return fmt.Errorf("watching %s: %w", path, err)
		}
		if event.Type == watch.Added || event.Type == watch.Modified {
			seen(event.Object)
		}
	}
}

// ReplaceFields sets fields of the object at a path, in the name of a manager. The keys are JSON pointers.
func (c *Client) ReplaceFields(ctx context.Context, path, manager string, fields map[string]string) error {
	var patch []map[string]string
	for pointer, value := range fields {
		patch = append(patch, map[string]string{"op": "replace", "path": pointer, "value": value})
	}
	body, err := json.Marshal(patch)
	if err != nil {
		return err
	}
	return c.core.Patch(types.JSONPatchType).AbsPath(path).Param("fieldManager", manager).Body(body).Do(ctx).Error()
}
