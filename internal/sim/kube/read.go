package kube

import (
	"context"
	"encoding/json"
)

// Read decodes what the API server has at a path. T needs only the fields that the caller uses.
func Read[T any](ctx context.Context, c *Client, path string) (T, error) {
	var out T
	raw, err := c.core.Get().AbsPath(path).Do(ctx).Raw()
	if err == nil {
		err = json.Unmarshal(raw, &out)
	}
	return out, err
}

// Items decodes the objects of a list.
func Items[T any](ctx context.Context, c *Client, path string) ([]T, error) {
	list, err := Read[struct{ Items []T }](ctx, c, path)
	return list.Items, err
}
