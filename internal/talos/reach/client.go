// Package reach connects to the nodes' Talos API and to Kubernetes. It owns the addresses, the credentials and the
// time limits, and removes secrets from the nodes' errors.
//
// It reads a node's version, services, files and configurations, and Kubernetes's Nodes and version. It changes no
// configured node: callers do that through the sessions and clients that it opens.
package reach

import (
	"crypto/tls"
	"crypto/x509"
	"slices"
	"sync"
	"sync/atomic"

	"bastide/internal/estate"
	"bastide/internal/plan"
	"bastide/internal/talos/config"
	"bastide/internal/vault"
)

// Client is the way to the nodes of one estate. It must not be copied.
type Client struct {
	Estate   *estate.Estate          // the file
	Nodes    []estate.Node           // of the file
	Bundle   *vault.Bundle           // with Reader, a stand-in
	Reader   *Reader                 // nil for an admin
	Renderer *config.Renderer        // knows the hidden values of the patches
	Dial     Dialer                  // the way in
	Limits   Limits                  // of everything that waits
	Note     func(node, text string) // receives what was last seen during a wait
	Command  string                  // what the user ran

	upgradeSteps atomic.Int32 // how many steps of an upgrade are being applied; see UpOrUpgrade
	detours      sync.Map     // nodes that other nodes reach, and this machine does not
	rejections   sync.Map     // see HasRejectedOurAuthority

	listSecrets sync.Once
	secrets     []vault.Secret // see bundleSecrets

	mu        sync.Mutex
	Addresses config.Addresses // set before the first use; after that, use At and Place
	cloud     plan.Live        // as it was last read; see Place
	admin     tls.Certificate  // made at first use
	pool      *x509.CertPool
}

// ControlPlaneNodes are the control plane nodes of the file.
func (c *Client) ControlPlaneNodes() []estate.Node {
	return slices.DeleteFunc(slices.Clone(c.Nodes), func(n estate.Node) bool { return n.Role != estate.RoleControlPlane })
}

// Voters are the control plane nodes, also those that left the file and still run.
func (c *Client) Voters() []estate.Node {
	return append(c.ControlPlaneNodes(), c.Estate.LeavingVoters()...)
}

// Node finds a node of the file by its name.
func (c *Client) Node(name string) (estate.Node, bool) {
	i := slices.IndexFunc(c.Nodes, func(n estate.Node) bool { return n.Name == name })
	if i < 0 {
		return estate.Node{}, false
	}
	return c.Nodes[i], true
}

// At returns the addresses that are known now.
func (c *Client) At() config.Addresses {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.Addresses
}

// Place updates the addresses and provider IDs that Scaleway assigns, and returns all.
func (c *Client) Place(known plan.Known) config.Addresses {
	c.mu.Lock()
	defer c.mu.Unlock()
	if live, whole := known.(plan.Live); whole {
		c.cloud = live
	}
	c.Addresses = c.Addresses.Now(c.Estate, known)
	return c.Addresses
}

// LastCloud is the cloud as it was last read.
func (c *Client) LastCloud() plan.Live {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.cloud
}

// SetCloud remembers the cloud as it was read, and leaves the addresses as they are.
func (c *Client) SetCloud(cloud plan.Live) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.cloud = cloud
}
