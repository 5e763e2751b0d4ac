package rehearsal

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"bastide/internal/estate"
	"bastide/internal/outcome"
)

// Disaster is trouble that a rehearsal can play, and what bastide has to do about it.
type Disaster struct {
	Name  string
	Story string // what happens, as a sentence
	Nodes int    // control plane nodes that it needs
	Acts  []Act
	Down  bool // the estate does not work after the last act, so verify does not follow

	Refuse func(*estate.Estate) error // optional: says why an estate cannot play it
	// Guarded are the acts of an estate whose images have the firewall for the first boot, if they differ.
	Guarded []Act
	// ActsFor is in place of Acts, if they depend on what the file allows.
	ActsFor func(*estate.Estate) []Act
}

// Act is one command, and what happens before it.
type Act struct {
	Title  string   // what the command has to show
	Faults string   // a fault script, which replaces the last one; $1, $2 and $3 are the control plane nodes
	Lose   []int    // control plane nodes whose servers and disks are deleted
	Delete []int    // control plane nodes whose servers are deleted, and whose disks stay
	Write  bool     // first of all, the cluster gets data that no snapshot has
	Find   bool     // the cluster must still have the data of an earlier Write
	Edit   bool     // the file asks for one more extension of Talos
	Quota  string   // the file gets this kubernetes.etcd.quota
	Kill   int      // the command is killed each time it has finished so many steps, until it succeeds
	Env    []string // variables of the command; $DIR is the folder of the rehearsal
	Args   []string // of bastide; $ENV is the environment
	Want   outcome.Code
	Says   string // optional: a phrase of package outcome, a command or a setting that its messages must have

	Pause    time.Duration // how long the rehearsal waits before this act
	LoseEdge bool          // first, a node of the edge loses power under load; later acts know it as $EDGE

	Before  func(context.Context, *Play) error                  // optional; comes before the faults
	Harm    string                                              // for the report: what Before destroys
	MayFail bool                                                // the command may also end with exit code 1
	Shows   string                                              // the name of the check that Then makes
	Then    func(context.Context, *Play) (seen string, _ error) // optional; comes after the command
}

var (
	up     = []string{"up", "$ENV", "--yes"}
	status = []string{"status", "$ENV"}
	create = Act{Title: "up creates the estate", Args: up}
	well   = Act{Title: "status finds nothing wrong", Args: status}
)

// Disasters are those that a user can choose.
var Disasters = []Disaster{
	{Name: "api-storm", Story: "Scaleway's API fails, slows down, and loses answers to changes that it made", Acts: []Act{
		{Title: "up repeats its calls until they work", Args: up, Faults: `
http:
  - {path: "/vpc/**", from: 2, count: 3, status: 503}
  - {path: "/instance/**", from: 4, count: 6, status: 500}
  - {path: "/lb/**", from: 3, count: 5, status: 429}
  - {path: "/block/**", from: 3, count: 2, delay: 30s}
  - {method: POST, path: "/instance/v1/zones/*/servers", nth: 1, applyThenDrop: true}
  - {method: POST, path: "/block/**/volumes", nth: 2, applyThenDrop: true}`},
		{Title: "the next up finds nothing to do", Args: []string{"plan", "$ENV", "--exit-code"}}, well}},
	{Name: "crash-everywhere", Story: "a kill ends bastide, again and again", Acts: []Act{
		{Title: "up continues after each kill", Args: up, Kill: 6},
		{Title: "nothing is missing or there twice", Args: []string{"plan", "$ENV", "--exit-code"}}, well}},
	{Name: "lose-control-plane", Story: "a control plane node is gone, with its disk", Nodes: 3, Acts: []Act{create,
		{Title: "status names the lost node", Lose: []int{2}, Args: status, Want: outcome.Failed},
		{Title: "up creates it again, and etcd takes it back", Args: up}, well}},
	{Name: "lose-quorum", Story: "two of three control plane nodes are gone, with their disks, and etcd has lost its quorum", Nodes: 3, Acts: []Act{create,
		{Title: "there is a snapshot of etcd", Args: []string{"etcd", "snapshot", "$ENV"}},
		{Title: "status says that the quorum is lost", Lose: []int{2, 3}, Args: status, Want: outcome.Failed},
		{Title: "restore brings the cluster back", Args: []string{"restore", "$ENV", "--yes", "--confirm", "$NAME"}}, well}},
	{Name: "old-disks", Story: "the servers of two of three control plane nodes are deleted, and their disks stay",
		Nodes: 3, Acts: []Act{create,
			{Title: "there is a snapshot of etcd", Args: []string{"etcd", "snapshot", "$ENV"}},
			{Title: "status says that the quorum is lost", Write: true, Delete: []int{2, 3}, Args: status, Want: outcome.Failed},
			{Title: "up starts new servers from the disks", Args: up},
			{Title: "what was written after the snapshot is still there", Find: true, Args: status}}},
	restartedSurvivor, bucketDownInRestore, loseData, loseZone, loseRegion, loseEdge, loseWorker,
	{Name: "volume-swap", Story: "a node restarts, and its disks have other names", Acts: []Act{create,
		{Title: "up finds the node as it was", Args: up, Faults: `
events: [{node: $1, event: disk-order}, {node: $1, event: reboot}]`}, well}},
	{Name: "maintenance-hijack", Story: "a stranger configures a new node before bastide does", Acts: []Act{
		{Title: "up gives it no secrets", Args: up, Want: outcome.Failed, Says: outcome.OfAnotherCluster, Faults: `
events: [{node: $1, event: foreign-certificate}, {node: $1, event: reboot, on: {rpc: Version, node: $1}}]`},
		{Title: "up continues once the right node is back", Args: up, Faults: `
events: [{node: $1, event: foreign-certificate, params: {off: true}}, {node: $1, event: reboot}]`}, well},
		Guarded: []Act{
			{Title: "the node's firewall turns a pod of the private network away, and admits the bastion", Args: up, Faults: `
events: [{node: $1, event: pod-hijack}]`}, well}},
	{Name: "upgrade-rollback", Story: "a node cannot boot the system to which it was upgraded", Acts: []Act{create,
		{Title: "upgrade stops after one node", Edit: true, Args: []string{"upgrade", "$ENV", "--yes"}, Want: outcome.Failed,
			Says: outcome.WentBack, Faults: `
events: [{node: $1, event: boot-old-version, on: {rpc: Reboot, node: $1}}]`},
		{Title: "upgrade does not try the same image again", Args: []string{"upgrade", "$ENV", "--yes"}, Want: outcome.Refused}}},
	{Name: "slow-learner", Story: "etcd takes minutes to accept new members", Nodes: 3, Acts: []Act{
		{Title: "up waits, and removes no member", Args: up, Faults: `
events: [{node: $2, event: etcd-stuck-learner, params: {for: 150s}}, {node: $3, event: etcd-stuck-learner, params: {for: 150s}}]`}, well}},
	etcdFull, badNight,
	{Name: "partition", Story: "no packet reaches a control plane node", Nodes: 3, Acts: []Act{create,
		{Title: "status names the node", Args: status, Want: outcome.Failed, Faults: `
events: [{node: $2, event: partition}]`},
		{Title: "the node is back without any change", Args: up, Faults: `
events: [{node: $2, event: heal}]`}, well}},
	{Name: "disk-full", Story: "a node has hardly any room for data", Down: true, Acts: []Act{
		{Title: "up says so before applications run there", Args: up, Want: outcome.Failed, Faults: `
events: [{node: $1, event: small-ephemeral, params: {bytes: 1258291200}}]`}}},
	{Name: "expired-admin", Story: "the admin's talosconfig has expired", Acts: []Act{create,
		{Title: "an admin writes a talosconfig for one second", Args: []string{"talosconfig", "$ENV", "--valid", "1s", "--out", "$DIR/admin"}},
		{Title: "status says that it expired, and still reaches the nodes", Pause: time.Second,
			Env: []string{"TALOSCONFIG=$DIR/admin"}, Args: status, Want: outcome.Failed},
		{Title: "the secrets bundle makes another one", Args: []string{"talosconfig", "$ENV", "--out", "$DIR/admin"}},
		{Title: "status finds nothing wrong", Env: []string{"TALOSCONFIG=$DIR/admin"}, Args: status}}},
	{Name: "leaked-admin", Story: "a stranger has a copy of the admin's talosconfig and kubeconfig", Acts: []Act{create,
		{Title: "the certificate authorities are replaced, although bastide is killed again and again", Kill: 2, Args: []string{"secrets", "rotate-ca", "$ENV", "--yes"}},
		{Title: "the next up finds nothing to do", Args: []string{"plan", "$ENV", "--exit-code"}}, well}},
	{Name: "store-without-locks", Story: "the object storage ignores the conditions that keep two runs apart", Acts: []Act{
		{Title: "up creates nothing", Args: up, Want: outcome.Refused, Faults: "store: {conditionsIgnored: true}"},
		{Title: "up works with a store that keeps them", Args: up, Faults: "{}"}, well}},
}

// DisasterNamed finds a disaster, and refuses one that the estate cannot play.
func DisasterNamed(name string, e *estate.Estate) (Disaster, error) {
	i := slices.IndexFunc(Disasters, func(d Disaster) bool { return d.Name == name })
	if i < 0 {
		return Disaster{}, outcome.Refuse("there is no fault "+name, "these can be rehearsed: "+strings.Join(DisasterNames(), ", "),
			"choose one, or write your own script and pass it with --faults")
	}
	d := Disasters[i]
	if d.Guarded != nil && e.GuardsFirstBoot() {
		d.Acts = d.Guarded
	}
	if n := e.ControlPlane.Count; n < d.Nodes {
		return d, outcome.Refuse(fmt.Sprintf("%s cannot rehearse %s", e.Name, name), fmt.Sprintf("it has %d control plane node, and this takes %d", n, d.Nodes),
			fmt.Sprintf("write controlPlane.count: %d, or choose another fault", d.Nodes))
	}
	if d.Refuse != nil {
		if err := d.Refuse(e); err != nil {
			return d, err
		}
	}
	if d.ActsFor != nil {
		d.Acts = d.ActsFor(InRegion(e))
	}
	return d, nil
}

// DisasterNames are the names of all disasters.
func DisasterNames() (out []string) {
	for _, d := range Disasters {
		out = append(out, d.Name)
	}
	return out
}
