package kube

import (
	"context"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Trial is a request that passes admission and changes nothing.
type Trial struct {
	URI    string
	Object any    // to create; without one, the trial deletes the object at URI
	User   string // who sends it, if not the client's own user
}

// Try sends a trial, and returns the warnings of admission. into gets the object as the server would store it, and may
// be nil.
func (c *Client) Try(ctx context.Context, t Trial, into any) ([]string, error) {
	request := c.rest.Post()
	if t.Object == nil {
		request = c.rest.Delete()
	}
	var received warnings
	request = request.RequestURI(t.URI).Param("dryRun", metav1.DryRunAll).SetHeader("Content-Type", "application/json")
	if t.User != "" {
		request = request.SetHeader("Impersonate-User", t.User)
	}
	err := c.send(ctx, request.WarningHandler(&received), t.Object, into)
	return received, err
}

type warnings []string

func (w *warnings) HandleWarningHeader(_ int, _, text string) { *w = append(*w, text) }
