package kube

import (
	"errors"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

// AsReader says that the client's user may change nothing, not even in a dry run, and may read no Secret.
func (c *Client) AsReader() { c.reader = true }

// Reader says whether AsReader was called.
func (c *Client) Reader() bool { return c.reader }

// Hidden says that a reader was refused an object, which says nothing of that object.
func (c *Client) Hidden(err error) bool { return c.reader && apierrors.IsForbidden(err) }

// refuseSecret refuses a reader's request for a Secret before it is sent, because the audit log would show it as an
// attempt to read one.
func (c *Client) refuseSecret(o *Object) error {
	if !c.reader || o.GetKind() != "Secret" || o.GetAPIVersion() != "v1" {
		return nil
	}
	return apierrors.NewForbidden(schema.GroupResource{Resource: "secrets"}, o.GetName(),
		errors.New("only an admin reads them"))
}
