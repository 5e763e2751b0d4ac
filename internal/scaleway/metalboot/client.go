// Package metalboot boots a server of Elastic Metal from its disk or into its rescue system, and notes in its tags
// what is on the disk.
//
// It reads Elastic Metal and the SSH keys of IAM. It starts, stops, reboots and tags the server that it is given,
// and installs Ubuntu on a blank one. It orders and deletes none. The caller decides whether a server is the
// estate's.
package metalboot

import (
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/resources"

	"github.com/scaleway/scaleway-sdk-go/api/baremetal/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// Client boots the servers of one zone. It is safe for concurrent use.
type Client struct {
	*api.Caller
	resources *resources.Client
	metal     *baremetal.API
}

// New returns a Client for the project and the zone of a caller. It makes no call.
func New(caller *api.Caller, client *scw.Client) *Client {
	return &Client{
		Caller:    caller,
		resources: resources.New(caller, client),
		metal:     baremetal.NewAPI(client),
	}
}

// errOf is the error of a call whose answer nothing needs.
func errOf[T any](_ T, err error) error { return err }
