// Package identity reads who may do what at Scaleway: projects, API keys and their rights, and the credentials that
// Secret Manager keeps for an estate.
//
// It reads Account, IAM and Secret Manager, also the data of secrets. It changes nothing.
package identity

import (
	"bastide/internal/estate"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/resources"

	"github.com/scaleway/scaleway-sdk-go/api/account/v3"
	iam "github.com/scaleway/scaleway-sdk-go/api/iam/v1alpha1"
	secret "github.com/scaleway/scaleway-sdk-go/api/secret/v1beta1"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// Client reads rights and credentials with the user's API key. It is safe for concurrent use.
type Client struct {
	*api.Caller
	estate    *estate.Estate
	access    string // the access key of the user
	resources *resources.Client
	iam       *iam.API
	accounts  *account.ProjectAPI
	secrets   *secret.API
}

// New returns a Client for the project and the zone of a caller. It makes no call.
func New(caller *api.Caller, client *scw.Client, e *estate.Estate) *Client {
	access, _ := client.GetAccessKey()
	return &Client{
		Caller:    caller,
		estate:    e,
		access:    access,
		resources: resources.New(caller, client),
		iam:       iam.NewAPI(client),
		accounts:  account.NewProjectAPI(client),
		secrets:   secret.NewAPI(client),
	}
}

// orZero is what a field holds that may be missing.
func orZero[T any](p *T) (v T) {
	if p != nil {
		v = *p
	}
	return v
}
