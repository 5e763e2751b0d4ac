package quorum

import (
	"fmt"
	"time"
)

// State is what the answers of the nodes prove.
type State string

const (
	Held    State = "held"    // a majority of the voters answered, and they see a leader
	Lost    State = "lost"    // the members that answered see no leader
	Unknown State = "unknown" // the answers prove neither
	Unborn  State = "unborn"  // etcd has never run
)

// Reading is what the control plane nodes said of etcd at one time.
type Reading struct {
	At    time.Time `json:"at"`
	State State     `json:"state"`
	Text  string    `json:"text"`
	// Nodes says what each node is: leader, voter, learner, unhealthy, or silent if its etcd did not answer.
	Nodes map[string]string `json:"nodes"`
}

// Sentence has the numbers of the quorum.
func (ms Members) Sentence() string {
	return fmt.Sprintf("%d of %d voters healthy, %d needed", ms.healthy(), ms.voters(), ms.Quorum())
}
