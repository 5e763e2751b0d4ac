// Package repair reboots a dead worker. If that does not help, it frees the worker's volumes, and replaces it.
//
// A worker is dead if three witnesses agree: Kubernetes hears nothing of its kubelet, its Talos API does not answer,
// and Scaleway says that its server runs. All other nodes have to work, one of them in its zone. That shows that the
// way to the node is not what failed.
//
// Kubernetes knows since when: the controller manager sets the condition Ready to Unknown once in an outage, by its own
// clock. So the present time is that of the control plane too, from its nodes' Leases. This machine's clock does not
// count. If the Node was deleted, the outage counts from the round that found that.
//
// What was tried is in a ConfigMap, because a replacement deletes the server and the Node. A reboot counts only when it
// has ended, and a replacement as soon as it begins. So a kill costs at most another reboot.
package repair

import (
	"slices"
	"time"

	"bastide/internal/estate"
	"bastide/internal/outcome/advice"
	"bastide/internal/scaleway"
	"bastide/internal/workload"
)

// World is all that a decision depends on.
type World struct {
	Now        time.Time // by the clock of the control plane
	May        estate.Repair
	OtherFault string // what else could explain a silent node; empty if nothing does
	Nodes      []Node
}

// Node is what the witnesses say of one node.
type Node struct {
	Name, Zone                  string
	ControlPlane, Metal, Frozen bool

	Power     Power
	Server    string            // its ID
	Parts     []string          // the IDs of the server, its disks and its interface
	Changed   time.Time         // when the server last did
	Restart   advice.Command    // the command that reboots the server
	Unplugged string            // what is wrong with its place in the network
	Group     scaleway.NICGroup // of its private interface

	Answers bool // its Talos API does

	Kubelet Kubelet
	UID     string    // of the Kubernetes node
	Since   time.Time // when Kubelet became what it is
	Heard   time.Time // when its Lease was renewed, by the node's own clock
	Emptied bool      // a run of bastide cordoned it

	OutOfService bool              // it has that taint
	Released     bool              // maintain has set that taint
	Scratch      bool              // its server has a disk that a power-off erases
	Stranded     workload.Stranded // read only if the file has releaseAfter

	Handled string   // the sign that a person or another program works on it
	Data    []string // that only its disks have
	Differs string   // what a new node would get of the file that is not applied yet

	Record Record
}

// Power is what Scaleway says of a server.
type Power int

// The states of a server.
const (
	Gone Power = iota
	Off
	Changing
	Running
)

// Kubelet is what Kubernetes says of a node.
type Kubelet int

// The states of a kubelet.
const (
	Absent   Kubelet = iota // it has never reported
	Silent                  // the condition Ready is Unknown
	NotReady                // it says so itself
	Ready
)

// Record is what was last tried for a node.
type Record struct {
	Reboot      Attempt `json:"reboot,omitzero"`
	Release     Attempt `json:"release,omitzero"`
	Replacement Attempt `json:"replacement,omitzero"`
	Reboots     Reboots `json:"reboots,omitzero"`
	Missing     Missing `json:"missing,omitzero"`

	workload.FolderNote
}

// Attempt is a reboot, a release or a replacement in one outage of one server.
type Attempt struct {
	Server string    `json:"server"`
	Outage time.Time `json:"outage"`
	At     time.Time `json:"at"`
	Done   bool      `json:"done"`
	Failed bool      `json:"failed,omitempty"` // Scaleway has refused a reboot, or has not finished it

	// What a replacement deletes. It never deletes anything newer.
	UID   string   `json:"uid,omitempty"`
	Parts []string `json:"parts,omitempty"`
}

func (n Node) works() bool { return n.Power == Running && n.Answers && n.Kubelet == Ready }

// givenUp says that a person or maintain has switched the node off to free its volumes, so its silence is explained.
func (n Node) givenUp() bool { return n.OutOfService && n.Power == Off && !n.ControlPlane }

// in says whether an attempt was made in the node's present outage.
func (a Attempt) in(n Node) bool { return a.Server == n.Server && a.Outage.Equal(n.Since) }

// old says that Kubernetes still has the node that the last replacement set out to delete.
func (n Node) old() bool { return n.UID != "" && n.UID == n.Record.Replacement.UID }

// remains says that Scaleway still has some of that node, and nothing else in its place.
func (n Node) remains() bool {
	return len(n.Parts) > 0 && !slices.ContainsFunc(n.Parts, func(id string) bool {
		return !slices.Contains(n.Record.Replacement.Parts, id)
	})
}
