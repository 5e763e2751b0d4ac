// Package backends says which servers get connections from an estate's load balancers, and takes servers out or
// puts them back.
//
// It reads load balancers, their backends and their health checks. It changes only the servers of a backend, and
// only on load balancers that have the estate's mark.
package backends

import (
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/resources"

	"github.com/scaleway/scaleway-sdk-go/api/lb/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// Client works on one estate's load balancers. It is safe for concurrent use.
type Client struct {
	*api.Caller
	mark      Mark
	resources *resources.Client
	balancers *lb.ZonedAPI
}

// New returns a Client for the project and the zone of a caller. It makes no call.
func New(caller *api.Caller, client *scw.Client, mark Mark) *Client {
	return &Client{
		Caller:    caller,
		mark:      mark,
		resources: resources.New(caller, client),
		balancers: lb.NewZonedAPI(client),
	}
}

// Mark tells the estate's load balancers from others.
type Mark struct {
	Tags   []string          // filter a listing at Scaleway
	Ours   func(*lb.LB) bool // it is a step of the estate
	Public func(*lb.LB) bool // it is the public endpoint
}

// errOf is the error of a call whose answer nothing needs.
func errOf[T any](_ T, err error) error { return err }
