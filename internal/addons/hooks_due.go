package addons

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"slices"

	"bastide/internal/addons/chart"
	"bastide/internal/addons/hooks"
	"bastide/internal/addons/object"
	"bastide/internal/addons/profile"
	"bastide/internal/estate"
	"bastide/internal/kube"
)

// everything returns the add-on's objects together with the objects of the hooks that bastide runs.
func (a addOn) everything() []*kube.Object { return slices.Concat(a.objects, hooks.Used(a.hooks)) }

// digester computes the digest of an add-on on demand, because only the few add-ons with hooks need one.
type digester func() (string, error)

// digest returns an HMAC of what a chart has rendered. A hash without a key would let a reader confirm guessed
// passwords.
func (a addOn) digest(f profile.Facts) (string, error) {
	var key []byte
	if f.Derived != nil {
		key = []byte(f.Derived("releases of charts").Reveal())
	}
	digest := hmac.New(sha256.New, key)
	for _, o := range slices.Concat(a.objects, chart.ObjectsOf(a.hooks)) {
		if o.GetKind() == "Namespace" { // it goes to the first chart that names it
			continue
		}
		if object.RefOf(o).Custom() { // its scope may be unknown before the first run
			o = o.DeepCopy()
			o.SetNamespace("")
		}
		if err := json.NewEncoder(digest).Encode(o.Object); err != nil {
			return "", err
		}
	}
	return hex.EncodeToString(digest.Sum(nil)[:16]), nil
}

// namespaceOf is the UID of a chart's namespace; empty if it does not exist.
func (l *Layer) namespaceOf(ctx context.Context, api *kube.Client, a addOn) (string, error) {
	for _, c := range charts(l.Estate) {
		if c.Name != a.name {
			continue
		}
		have, err := api.Find(ctx, object.Namespace(c.Namespace).Object())
		if err != nil || have == nil {
			return "", err
		}
		return string(have.GetUID()), nil
	}
	return "", nil
}

func (a addOn) chart() hooks.Chart {
	return hooks.Chart{Name: a.name, Objects: a.objects, Hooks: a.hooks, IsApplication: a.application}
}

// due decides which hooks a rollout runs, and gives the progress with which it starts.
func (l *Layer) due(ctx context.Context, api *kube.Client, a addOn, has inventory) (hooks.Progress, error) {
	isChart := slices.ContainsFunc(l.Estate.Addons.Charts, func(c estate.Chart) bool { return c.Name == a.name })
	switch {
	case has.withArgoCD(): // Argo CD runs them
		return has.hooks, nil
	case len(a.hooks) == 0 && isChart:
		return hooks.Progress{Release: hooks.None}, nil
	case len(a.hooks) == 0:
		return hooks.Progress{}, nil
	}
	digest, err := a.release()
	if err != nil {
		return has.hooks, err
	}
	return a.chart().Due(ctx, digest, hooks.Installed{API: api, Progress: has.hooks, Objects: has.objects,
		Namespace: func(ctx context.Context) (string, error) { return l.namespaceOf(ctx, api, a) },
		Compare: func(ctx context.Context, o *kube.Object) (exists, differs bool, _ error) {
			s, err := look(ctx, api, o)
			return s.exists, s.refused != nil || len(s.changes) > 0, err
		}})
}

// forArgoCD returns the add-on as it may be written into git.
func (a addOn) forArgoCD() addOn {
	objects, leftOut := a.chart().ForArgoCD()
	a.objects = objects
	a.leftOut = slices.Concat(a.leftOut, leftOut)
	return a
}
