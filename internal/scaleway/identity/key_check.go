package identity

import (
	"context"
	"errors"
	"net/http"
	"time"

	iam "github.com/scaleway/scaleway-sdk-go/api/iam/v1alpha1"
	"github.com/scaleway/scaleway-sdk-go/scw"

	"bastide/internal/scaleway/api"
)

// forNewKey is how long Scaleway may take to accept a new API key everywhere.
const forNewKey = 2 * time.Minute

// Rejected says whether Scaleway no longer accepts the key, for example because it was deleted. It asks with the key
// itself, so the user needs no rights to IAM. A missing right does not count, because a policy may admit only the
// cluster's addresses.
func (k Key) Rejected(ctx context.Context, c *Client) (bool, error) {
	request := &iam.GetAPIKeyRequest{AccessKey: k.Access.Reveal()}
	_, err := c.iam.GetAPIKey(request, scw.WithContext(ctx), scw.WithAuthRequest(k.Access.Reveal(), k.Secret.Reveal()))
	_, denied := errors.AsType[*scw.DeniedAuthenticationError](err)
	switch {
	case err == nil, api.Forbidden(err), api.NotFound(err):
		return false, nil
	case !denied && api.StatusOf(err) != http.StatusUnauthorized:
		return false, err
	case time.Since(k.Created) > forNewKey:
		return true, nil
	}
	if _, err = c.iam.GetAPIKey(request, scw.WithContext(ctx)); api.NotFound(err) {
		return true, nil
	}
	return false, errors.New("it is new, and Scaleway does not accept it yet")
}
