package rotate

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"bastide/internal/addons"
	"bastide/internal/backup"
	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/activity"
	"bastide/internal/session"
	"bastide/internal/talos/snapshot"
	"bastide/internal/team"
	"bastide/internal/vault"
)

// Whole replaces everything in the secrets bundle. It first finishes a replacement of the authorities that is under
// way. byHand is what the user still has to replace; it is nil until the last stage is over. brief is as for Run.
func Whole(ctx context.Context, e operation.Env, brief func()) (_ operation.Result, byHand []string, err error) {
	c, err := operation.NewConverger(e, "rotate")
	err = cmp.Or(e.Vault().MayChange(vault.FileName), e.Estate.RefuseUnmentioned(), err)
	c.Records = team.AppliedFile
	r := &rotate{Converger: c, env: e, brief: brief}
	if err == nil {
		err = operation.Run(ctx, e, e.User, r.lookForWhole, c.RepairAccess, c.StartMachines, r.converge, r.nextOfWhole)
	}
	result, err := c.Finish(ctx, err)
	if r.done {
		byHand = leftToReplace(e.Estate, addons.WithRandom(e.Estate), r.tokens)
	}
	return result, byHand, err
}

// lookForWhole reads the estate. If a person leaves in this run, the result need not advise a rotation.
func (r *rotate) lookForWhole(ctx context.Context) (*operation.Survey, error) {
	v, err := r.look(ctx)
	if err == nil {
		v.Team.ForgetRotationAdvice()
	}
	return v, err
}

// wholeOrder lists the stages of a whole rotation that is at the given stage. A single control plane node has one less,
// because following skips it.
func wholeOrder(e *estate.Estate, stage vault.Stage) []vault.Stage {
	if e.ControlPlane.Count == 1 && stage != vault.AcceptData {
		return append(slices.Clip(order), vault.IssueData, vault.FinishData)
	}
	return append(slices.Clip(order), vault.AcceptData, vault.IssueData, vault.FinishData)
}

// wholeWords say what each stage does, by the stage that it follows.
var wholeWords = map[vault.Stage]string{
	vault.Settled:    "the nodes also accept new authorities and a key for tokens",
	vault.Accept:     "the new authorities and the new key sign",
	vault.Issue:      "add-ons restart, and workers forget the old authorities",
	vault.Renew:      "the control plane forgets the old authorities and key",
	vault.Finish:     "nodes get new join tokens, and keys for etcd and Secrets",
	vault.AcceptData: "the new authority of etcd signs, and the new key encrypts",
	vault.IssueData:  "all data is encrypted again, and the old keys are dropped",
	vault.FinishData: "bastide takes a snapshot, and finishes the rotation",
}

func (r *rotate) nextOfWhole(ctx context.Context, v *operation.Survey) (*operation.Proposal, error) {
	have, err := r.env.Bundle()
	if err != nil {
		return nil, err
	}
	if have.Stage() == vault.Settled && !r.done { // later, each plan of the rotation checks its own drains
		if err := v.Cluster.Drainer.Drainable(ctx, rebooting(v.Estate), "the secrets are not replaced"); err != nil {
			return nil, err
		}
	}
	p := &operation.Proposal{Title: "replace all secrets of " + v.Estate.Name, OtherWork: !r.done, More: true,
		Covers:   true,
		Question: "Replace all secrets of " + v.Estate.Name + "? Every kubeconfig, talosconfig and token stops working."}
	if !r.begun {
		p.Preface = forecast(v.Estate, have)
	}
	p.Apply = func(ctx context.Context, _ operation.Report) (err error) {
		r.begun = true
		r.brief()
		if have.Stage() != vault.Settled && !have.Whole() {
			r.User.Notice("finishing rotate-ca first: " + words[v.Stage])
			_, err = advance(ctx, r.env, v.Survey, authorities(r.env, v.Survey))
			return err
		}
		step := position(wholeOrder(v.Estate, v.Stage), v.Stage)
		r.User.Notice(step + ": " + wholeWords[v.Stage])
		defer activity.Begin(ctx, "working on "+step)()
		stage, err := advance(ctx, r.env, v.Survey, func(ctx context.Context, have *vault.Bundle) (*vault.Bundle, error) {
			if err := r.complete(ctx, v.Survey, have); err != nil {
				return nil, err
			}
			return following(v.Estate, have)
		})
		r.done = err == nil && stage == vault.Settled
		if r.done { // to resume with secrets rotate would begin another rotation
			r.Resume = func() string { return "bastide up " + r.env.Path() }
			r.User.Resume(r.Resume())
		}
		return err
	}
	return p, nil
}

// following is the bundle of the next stage. A single control plane node has no other to agree with, and saves a
// reboot.
func following(e *estate.Estate, have *vault.Bundle) (*vault.Bundle, error) {
	if have.Stage() == vault.Settled {
		return have.Begin(e.Talos.Version, time.Now())
	}
	next, err := have.Advance(e.Talos.Version, time.Now())
	if err == nil && next.Stage() == vault.AcceptData && e.ControlPlane.Count == 1 {
		return next.Advance(e.Talos.Version, time.Now())
	}
	return next, err
}

// complete does in the cluster what is left of a stage when all nodes have it. Each part can be repeated.
func (r *rotate) complete(ctx context.Context, v *session.Survey, have *vault.Bundle) error {
	c, s := v.Cluster, r.env
	if err := s.BeforeChange(ctx); err != nil {
		return err
	}
	var parts []func(context.Context) error
	argoCD := func(ctx context.Context) error { // it reads the password of Redis when it starts
		if s.Estate.GitOps == nil {
			return nil
		}
		return c.Rekey().RestartAddOns(ctx, func(o *kube.Object) bool { return o.GetNamespace() == estate.ArgoCDName },
			[]byte(s.Derived("restarts").Reveal()), s.Detail)
	}
	switch have.Stage() {
	case vault.Settled:
		parts = append(parts, c.Rekey().Rotatable, c.Rekey().Restartable, r.snapshot)
	case vault.Accept:
		parts = append(parts, c.Rekey().RetireTokens)
	case vault.Issue:
		parts = append(parts, func(ctx context.Context) error { return c.Rekey().TrustNext(ctx, s.Detail) },
			c.Rekey().RenewTokenSecrets,
			func(ctx context.Context) error { return restartAddOns(ctx, s, c, have) })
	case vault.Renew:
	case vault.Finish:
		parts = append(parts, c.Rekey().RetireAuthorities)
	case vault.AcceptData:
		parts = append(parts, c.Rekey().RetireTokens)
	case vault.IssueData: // after these reboots, no API server can have published an old authority again
		parts = append(parts, c.Rekey().RetireTokens, argoCD, c.Rekey().RetireAuthorities, func(ctx context.Context) error {
			return r.rewrite(ctx, v)
		})
	case vault.FinishData:
		parts = append(parts, c.Rekey().RetireTokens, r.snapshot, func(ctx context.Context) (err error) {
			r.tokens, err = c.Rekey().TokenSecrets(ctx)
			return err
		})
	}
	for _, part := range parts {
		if err := part(ctx); err != nil {
			return err
		}
	}
	return nil
}

// rebooting are the nodes that a whole rotation drains and reboots. Talos before 1.14 takes a new join token only then.
func rebooting(e *estate.Estate) []estate.Node {
	return slices.DeleteFunc(e.Nodes(), func(n estate.Node) bool {
		return n.Role != estate.RoleControlPlane && e.Talos.Documents()
	})
}

func (r *rotate) snapshot(ctx context.Context) error {
	snap, err := backup.Take(ctx, r.env.Session)
	if err == nil {
		r.User.Notice("took the snapshot " + snap.ID)
	}
	return err
}

// rewrites is how often objects are written before the run gives up.
const rewrites = 3

// rewrite returns when etcd has nothing that needs an old key. It asks etcd and not the file: objects stay encrypted
// when their resource leaves kubernetes.encryption.
func (r *rotate) rewrite(ctx context.Context, v *session.Survey) error {
	for round := 0; ; round++ {
		stale, err := r.stale(ctx, v)
		switch {
		case err != nil || len(stale) == 0:
			return err
		case round == rewrites:
			return outcome.Fail(fmt.Sprintf("%d objects are still encrypted with the old key", len(stale)),
				"Kubernetes did not write them again: "+strings.Join(stale[:min(5, len(stale))], ", "),
				"the API servers still have both keys; repair the webhooks of these objects or delete them, "+
					"then run the command again")
		}
		r.env.Detail(fmt.Sprintf("objects to write again with the new key: %d", len(stale)))
		if err := v.Cluster.Rekey().Rewrite(ctx, stale); err != nil {
			return err
		}
	}
}

func (r *rotate) stale(ctx context.Context, v *session.Survey) ([]string, error) {
	keys, err := backup.KeysOf(r.env.Session)
	if err != nil {
		return nil, err
	}
	f, err := snapshot.Scratch()
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }()
	if _, err := v.Cluster.Etcd().Snapshot(ctx, f); err != nil {
		return nil, err
	}
	if _, err := snapshot.Inspect(f); err != nil {
		return nil, fmt.Errorf("reading the data of etcd: %w", err)
	}
	return snapshot.Stale(f, keys)
}
