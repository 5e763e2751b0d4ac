// Package talos brings the estate's nodes to the state that the file describes, through the API of Talos. It
// configures them, runs etcd, and upgrades Talos and Kubernetes. It reaches the nodes only through the dialer that it
// gets.
//
// Cluster.Observe reads the nodes for a plan, Cluster.Apply performs one step of that plan, and Cluster.Verify compares
// the result with the file. The package config renders the configurations, workload drains nodes, and edge moves
// visitors away from them.
//
// The packages below this one have jobs of their own. The package quorum counts etcd's votes, reach connects to
// nodes and to Kubernetes, etcd reads and maintains etcd, health says whether a node works, rekey performs the steps of
// a rotation, and logs collects evidence.
//
// # The main files
//
//	cluster.go, parts.go           the type Cluster, and what it gives to the packages below
//	look.go, observe*.go           reading nodes, etcd and Kubernetes for a plan
//	without_*.go                   the same for a user without the secrets bundle, or without access to Talos
//	apply.go, bootstrap.go         the first configuration of a node, and the first start of etcd
//	update.go, turn.go             changing a running node, in an order that keeps etcd's quorum
//	outage.go, back.go             taking a node out of service for a change, and waiting until it works again
//	trial*.go, tryout.go           changes that a node undoes by itself unless bastide confirms them
//	etcd_full.go, diagnose.go      ending an alarm of etcd, and why the control plane is down
//	leave.go, renew.go, reboot.go  whether a node can go, and resetting or rebooting one
//	restore*.go                    restoring a snapshot of etcd
//	upgrade*.go, install*.go       upgrading Talos; rollback*.go goes back to the older system
//	release*.go, manifests*.go     upgrading Kubernetes, and the objects that Talos creates in it
//	verify*.go, status.go          the checks after a run, and the state of each node
//	drainer.go, router.go          what the packages workload and edge need to know of the cluster
package talos
