// Package rotate replaces the certificate authorities of Talos and Kubernetes, or everything in the secrets bundle.
package rotate

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"bastide/internal/addons"
	"bastide/internal/kube"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/activity"
	"bastide/internal/outcome/advice"
	"bastide/internal/secrets/ownership"
	"bastide/internal/session"
	"bastide/internal/talos"
	"bastide/internal/team"
	"bastide/internal/vault"
)

type rotate struct {
	*operation.Converger
	env   operation.Env
	brief func() // makes the printer leave out the plans that follow
	done  bool

	begun  bool     // a whole rotation has shown its plan
	tokens []string // Secrets whose tokens it renewed
}

// Run does what up does. Whenever the nodes have one stage, it begins the next. done says that the last one is over.
// Run calls brief when the user has agreed, because from then on one line for each stage says enough.
func Run(ctx context.Context, e operation.Env, brief func()) (_ operation.Result, done bool, err error) {
	c, err := operation.NewConverger(e, "rotate-ca")
	err = cmp.Or(e.Vault().MayChange(vault.FileName), e.Estate.RefuseUnmentioned(), err)
	c.Records = team.AppliedFile
	r := &rotate{Converger: c, env: e, brief: brief}
	if have, _ := e.Bundle(); err == nil && have.Whole() { // the survey reports the error
		err = outcome.Refuse("all secrets of "+e.Estate.Name+" are being replaced",
			"that includes the certificate authorities",
			advice.Sayf("finish it with `%s`", advice.Bastide("secrets", "rotate", advice.Env)))
	}
	if err == nil {
		err = operation.Run(ctx, e, e.User, r.look, c.RepairAccess, c.StartMachines, r.converge, r.nextStage)
	}
	result, err := c.Finish(ctx, err)
	return result, r.done, err
}

func (r *rotate) look(ctx context.Context) (*operation.Survey, error) {
	if err := operation.RefuseFrozen(r.env.Estate, r.env.Estate.Frozen...); err != nil {
		// a frozen node would not get the new authorities
		return nil, err
	}
	v, err := r.Look(ctx, session.Request{PostponesSafeguards: true})
	if err != nil {
		return nil, err
	}
	if err := ownership.MayReplaceSecrets(r.env.Session); err != nil {
		return nil, err
	}

	if v.Stage == vault.Settled && !r.done && operation.CheckBuild(ctx, r.env.Session).Warn() {
		return nil, outcome.Refuse("nothing was replaced", "a rotation applies the whole file, and this bastide is too old",
			"update bastide")
	}
	v.Planned = operation.KeepingLocalData(v.Planned)
	return v, r.env.Reachable(v.Survey)
}

// converge proposes what up would do, so that all nodes have the bundle's present stage before the next one begins.
// It proposes nothing if they have it.
func (r *rotate) converge(_ context.Context, v *operation.Survey) (*operation.Proposal, error) {
	p := r.ConvergeTo(v, v.Planned)
	p.More = true
	if p.Plan.Empty() && !p.OtherWork {
		return nil, nil
	}
	return p, nil
}

var order = []vault.Stage{vault.Settled, vault.Accept, vault.Issue, vault.Renew, vault.Finish}

// words say what each stage does, by the stage that it follows.
var words = map[vault.Stage]string{
	vault.Settled: "all nodes also accept new certificate authorities",
	vault.Accept:  "the new certificate authorities sign all certificates",
	vault.Issue:   "add-ons restart, and workers forget the old authorities",
	vault.Renew:   "the control plane forgets the old certificate authorities",
	vault.Finish:  "bastide marks the rotation as finished",
}

func (r *rotate) nextStage(_ context.Context, v *operation.Survey) (*operation.Proposal, error) {
	return &operation.Proposal{Title: "replace the certificate authorities of " + v.Estate.Name, OtherWork: !r.done,
		More: true, Covers: true,
		Question: "Replace the certificate authorities of " + v.Estate.Name +
			"? Every kubeconfig and talosconfig stops working.",
		Apply: func(ctx context.Context, _ operation.Report) error {
			r.brief()
			r.User.Notice(position(order, v.Stage) + ": " + words[v.Stage])
			defer activity.Begin(ctx, "working on "+position(order, v.Stage))()
			stage, err := advance(ctx, r.env, v.Survey, authorities(r.env, v.Survey))
			r.done = err == nil && stage == vault.Settled
			return err
		}}, nil
}

// position names the step that follows a stage, such as "step 2 of 5".
func position(stages []vault.Stage, stage vault.Stage) string {
	return fmt.Sprintf("step %d of %d", slices.Index(stages, stage)+1, len(stages))
}

// stageStep completes a stage in the cluster, and returns the bundle of the next one.
type stageStep func(ctx context.Context, have *vault.Bundle) (*vault.Bundle, error)

// authorities is the step of rotate-ca.
func authorities(s operation.Env, v *session.Survey) stageStep {
	return func(ctx context.Context, have *vault.Bundle) (_ *vault.Bundle, err error) {
		if have.Stage() == vault.Settled {
			err = v.Cluster.Rekey().Restartable(ctx)
		} else if have.Stage() == vault.Issue {
			if err = v.Cluster.Rekey().TrustNext(ctx, s.Detail); err == nil {
				err = restartAddOns(ctx, s, v.Cluster, have)
			}
		}
		if err != nil {
			return nil, err
		}
		return have.Advance(s.Estate.Talos.Version, time.Now())
	}
}

// restartAddOns restarts the add-ons that TrustNext leaves out, so that they trust the new authority. Traefik, for one,
// reads the authority only when it starts.
func restartAddOns(ctx context.Context, s operation.Env, c *talos.Cluster, have *vault.Bundle) error {
	installed := addons.Installed(s.Estate)
	return c.Rekey().RestartAddOns(ctx, func(o *kube.Object) bool {
		return installed(o) && (o.GetNamespace() != "kube-system" || o.GetKind() == "StatefulSet")
	}, have.Machine().Certs.K8s.Crt, s.Detail)
}

// advance begins the next stage, once every node has the present one. It writes only the secrets bundle, and the next
// plan brings that to the nodes.
func advance(ctx context.Context, s operation.Env, v *session.Survey, following stageStep) (vault.Stage, error) {
	have, err := s.Bundle()
	if err != nil {
		return "", err
	}
	if failed := talos.Failed(s.Verify(ctx, v)); len(failed) > 0 {
		c := failed[0]
		return have.Stage(), outcome.Fail("the certificate authorities are not replaced while a node differs from the file",
			fmt.Sprintf("%s: %s: have %s, want %s", c.Node, c.Name, c.Have, c.Want),
			advice.Sayf("%s, then run the command again", c.Fix))
	}
	next, err := following(ctx, have)
	if err != nil {
		return have.Stage(), err
	}
	cluster, err := s.NewCluster(ctx, v, next)
	if err != nil {
		return have.Stage(), err
	}
	cluster.Reach.Place(v.Now())
	if err := cluster.Rekey().Opens(ctx); err != nil {
		return have.Stage(), err
	}
	if err := s.BeforeChange(ctx); err != nil { // another run may have taken the lock
		return have.Stage(), err
	}
	if have.Stage() == vault.Settled { // the bundle gets the recipients of today too
		if _, err := s.Vault().Values().Rekey(have); err != nil {
			return have.Stage(), err
		}
	}
	aside, err := s.Vault().Advance(have, next)
	if err != nil {
		return have.Stage(), err
	}
	switch {
	case aside != "" && s.SimulatesOwnFolder():
		s.Notice("the old secrets bundle is " + aside + "; this rotation is simulated, so if the environment also has " +
			"a real estate, move that file back to " + vault.FileName + " afterwards")
	case aside != "":
		s.Notice("the old secrets bundle is " + aside + "; delete it when all is done")
	}
	s.MarkChanged()
	s.Use(next)
	return next.Stage(), nil
}
