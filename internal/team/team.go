// Package team keeps the access of people in step with the file. It is the layer that issues their credentials,
// encrypts the secrets bundle to the admins, and deletes the SSH keys that have left the file. It reads the folder
// of estate.yaml, what the cloud layer has read, and the estate's Memory of keys that have left. People's rights in
// Kubernetes are the add-on people.
package team

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"golang.org/x/crypto/ssh"

	"bastide/internal/estate"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/vault"
)

// User is the person who runs the command, with their keys and their copy of the environment's folder.
type User interface {
	Vault() vault.File
	Bundle() (*vault.Bundle, error)
	Signers() (usable []ssh.Signer, skipped []string, err error)
	KnownHosts() string // the file with the bastions' host keys
	Path() string       // of the environment, quoted for a shell
	MarkChanged()       // notes that the command has changed something
	CheckLock(context.Context) error
}

// Layer compares the people of the file with the files in the environment's folder, and writes those files.
type Layer struct {
	Estate    *estate.Estate
	Inventory *scaleway.Inventory
	Cloud     *scaleway.Cloud
	User      User
	Memory    *Memory
	Renew     bool // credentials that expire soon are issued again
	Rotating  bool // a rotation of the secrets has begun
	Restoring bool // etcd is being restored, which the memory must not block
	// OwnsEstate is true if a node has accepted the bundle, or if the estate has no machine that could have another.
	OwnsEstate bool

	graph  *blueprint.Graph
	live   *plan.Live
	bundle *vault.Bundle // nil for a user who has credentials instead, and before there is one
	now    time.Time

	issued         map[string]vault.Issued // by name
	seen           map[string]plan.Observed
	afterwards     map[string][]string // what the user has to know after a step, by its ID
	withoutStep    []string            // what the user has to know after any plan
	rotationAdvice []string            // the lines of afterwards that advise a rotation
	knowToken      []string
	sharedKeys     []string // digests of the SSH keys that stay as colleagues'
	adminLeft      bool
	ledger         vault.Ledger // as it is after the plan

	// remembering lets one step at a time write the memory. A mutex would stop the fake clock of tests.
	remembering chan struct{}
}

// Observe adds the steps of people to the graph, and what exists of them to live. Unlike the other layers it changes
// both, because its steps depend on the folder, and it takes over the SSH keys that the cloud found as leftovers.
func (t *Layer) Observe(g *blueprint.Graph, live *plan.Live) error {
	t.graph = g
	t.live = live
	t.now = time.Now()
	t.remembering = make(chan struct{}, 1)
	t.seen = map[string]plan.Observed{}
	t.afterwards = map[string][]string{}
	there, err := t.User.Vault().Exists()
	if err != nil {
		return err
	}
	if there {
		t.bundle, _ = t.User.Bundle() // the survey has refused a user who has neither the bundle nor credentials
		err = t.recipients()
	}
	if err = errors.Join(err, t.credentials()); err != nil {
		return err
	}
	t.keys()
	t.grantSSH()
	t.grantBindings()
	t.observeLedger()
	if len(t.seen) > 0 {
		live.Steps = maps.Clone(live.Steps) // the cluster layer still reads the old map
		maps.Copy(live.Steps, t.seen)
	}
	return nil
}

// KnowToken names the people who could read the join token that is valid now, although the file does not allow it.
func (t *Layer) KnowToken() []string { return t.knowToken }

// Apply writes or deletes one file.
func (t *Layer) Apply(ctx context.Context, a plan.Action, known plan.Known) (plan.Observed, error) {
	done := plan.Observed{Step: a.Step.ID, Status: "written", Settled: true, Spec: a.Step.Spec}
	// Another estate of the project may have deleted the person's SSH key, and no other step tells this bastion.
	if a.Op == plan.Delete || (a.Step.Kind == blueprint.KindRecipients && t.adminLeft) {
		if err := t.Cloud.RefreshBastions(ctx); err != nil {
			return plan.Observed{}, err
		}
	}
	t.User.MarkChanged()
	switch {
	case a.Step.Kind == blueprint.KindRecipients:
		return done, t.rekey(ctx)
	case a.Op == plan.Delete:
		done.Status = "removed"
		return done, t.User.Vault().People().Remove(a.Step.Name)
	}
	return done, t.issue(ctx, a.Step.Name, known)
}

// Afterwards is what the user has to know and to do after a plan. The team may be nil.
func (t *Layer) Afterwards(p plan.Plan) (lines []string) {
	if t == nil {
		return nil
	}
	lines = slices.Clone(t.withoutStep)
	for _, a := range p.Actions {
		if a.Op != plan.Keep {
			lines = append(lines, t.afterwards[a.Step.ID]...)
		}
	}
	if ChangesFiles(p) {
		lines = append(lines, "commit the changed .age files of "+t.User.Path()+", so that the team gets them")
	}
	return lines
}

// adviseRotation remembers lines as advice to rotate the secrets, and returns them.
func (t *Layer) adviseRotation(lines []string) []string {
	t.rotationAdvice = append(t.rotationAdvice, lines...)
	return lines
}

// ForgetRotationAdvice keeps Afterwards from advising a rotation, because the command is one. The team may be nil.
func (t *Layer) ForgetRotationAdvice() {
	if t == nil {
		return
	}
	for id, lines := range t.afterwards {
		t.afterwards[id] = slices.DeleteFunc(slices.Clone(lines), func(line string) bool {
			return slices.Contains(t.rotationAdvice, line)
		})
	}
}

// ChangesFiles says whether a plan writes or deletes files in the environment's folder.
func ChangesFiles(p plan.Plan) bool {
	return slices.ContainsFunc(p.Actions, func(a plan.Action) bool {
		return a.Op != plan.Keep && a.Step.Kind.Facts().Layer == blueprint.LayerTeam
	})
}

// Rekeys says whether a plan changes the bundle's file, of which the next plan makes a copy.
func Rekeys(p plan.Plan) bool {
	return slices.ContainsFunc(p.Having(plan.Update), func(a plan.Action) bool {
		return a.Step.Kind == blueprint.KindRecipients
	})
}

func (t *Layer) pending(line string) { t.live.Pending = append(t.live.Pending, line) }
