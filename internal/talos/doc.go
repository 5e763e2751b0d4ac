// Package talos brings the estate's nodes to the state that the file describes, through the API of Talos. It
// configures them, runs etcd, and upgrades Talos and Kubernetes. It reaches the nodes only through the dialer that it
// gets.
//
// Cluster.Observe reads the nodes for a plan, Cluster.Apply performs one step of that plan, and Cluster.Verify compares
// the result with the file. The package config renders the configurations, workload drains nodes, and edge moves
// visitors away from them.
//
// # The main files
//
//	cluster.go, commands.go        the type Cluster, its time limits, and the commands that its advice names
//	contact.go, session.go         the connection to one node
//	look.go, observe*.go           reading nodes, etcd and Kubernetes for a plan
//	without_*.go                   the same for a user without the secrets bundle, or without access to Talos
//	apply.go, bootstrap.go         the first configuration of a node, and the first start of etcd
//	update.go, turn.go, gate.go    changing a running node, in an order that keeps etcd's quorum
//	outage.go, back.go, whole.go   taking a node out of service for a change, and waiting until it works again
//	trial*.go, tryout.go           changes that a node undoes by itself unless bastide confirms them
//	etcd*.go, membership.go        etcd's health, members, space and alarms
//	leave.go, renew.go, reboot.go  removing a member, and resetting or rebooting one node
//	snapshot.go, restore*.go       snapshots of etcd, and restoring one
//	upgrade*.go, install*.go       upgrading Talos; rollback*.go goes back to the older system
//	release*.go, manifests*.go     upgrading Kubernetes, and the objects that Talos creates in it
//	authorities.go, secrets_*.go   what a rotation of secrets does in the cluster
//	verify*.go, status.go          the checks after a run, and the state of each node
//	drainer.go, router.go          what the packages workload and edge need to know of the cluster
package talos
