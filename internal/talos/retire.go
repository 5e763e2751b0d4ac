package talos

import (
	"context"
	"fmt"
	"net/url"
	"strings"
	"time"

	core "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/talos/config"
	"bastide/internal/vault"
	"bastide/internal/workload"
)

const systemURI = "/api/v1/namespaces/kube-system/"

// insist repeats something with the Kubernetes API until it succeeds: an API server may have just restarted.
func (c *Cluster) insist(ctx context.Context, what string, do func(context.Context, *kube.Client) error) error {
	api, err := c.Kubernetes()
	if err != nil {
		return err
	}
	defer api.Close()
	var last error
	return c.until(ctx, c.limits.Ready, func(ctx context.Context) error {
		err := do(ctx, api)
		if err == nil {
			return errStop
		}
		if last == nil || ctx.Err() == nil {
			last = err
		}
		return nil
	}, func(after time.Duration) error {
		return outcome.Fail(fmt.Sprintf("could not %s within %s", what, after), "",
			advice.Sayf("look at the cluster with `%s`, then run the command again",
				advice.Bastide("status", advice.Env))).Because(last)
	})
}

// Rotatable refuses a whole rotation that would stop halfway: it renders every stage, with keys that it throws away.
func (c *Cluster) Rotatable(context.Context) error {
	const what = "the secrets are not replaced"
	for _, s := range c.observed.sights {
		if m, known := estate.MinorOf(s.runs.talos); known && m.Documents != c.estate.Talos.Documents() {
			return outcome.Refuse(what+" during an upgrade", fmt.Sprintf("%s runs Talos %s, and the file says %s", s.node.Name, s.runs.talos, c.estate.Talos.Version),
				advice.Sayf("run `%s` first", advice.Bastide("upgrade", advice.Env)))
		}
	}
	b, err := c.bundle.Begin(c.estate.Talos.Version, time.Now())
	for ; err == nil && b.Stage() != vault.Settled; b, err = b.Advance(c.estate.Talos.Version, time.Now()) {
		r, err := config.NewRenderer(c.estate, b)
		if err == nil {
			_, err = r.Assumed(c.at())
		}
		if err != nil {
			return outcome.Refuse(what+": a patch does not fit new secrets", "", "remove the cluster's secrets from the patches; nothing was changed").Because(err)
		}
	}
	return err
}

// RetireTokens deletes the Secrets of earlier bootstrap tokens, once Talos has created that of the present one. Talos deletes none.
func (c *Cluster) RetireTokens(ctx context.Context) error {
	const secret = systemURI + "secrets/bootstrap-token-"
	return c.insist(ctx, "replace the bootstrap token", func(ctx context.Context, api *kube.Client) error {
		if err := api.Get(ctx, secret+c.bundle.TokenID(), &named{}); err != nil {
			return err
		}
		for _, id := range c.bundle.RetiredTokens() {
			if err := api.Delete(ctx, secret+id); err != nil {
				return err
			}
		}
		return nil
	})
}

// RetireAuthorities makes the API servers publish again which authorities metrics-server and others accept. By
// themselves they only add to that list, until a certificate expires.
func (c *Cluster) RetireAuthorities(ctx context.Context) error {
	const list, what = systemURI + "configmaps/extension-apiserver-authentication", "renew the ConfigMap extension-apiserver-authentication"
	if err := c.insist(ctx, what, func(ctx context.Context, api *kube.Client) error { return api.Delete(ctx, list) }); err != nil {
		return err
	}
	return c.insist(ctx, what, func(ctx context.Context, api *kube.Client) error { return api.Get(ctx, list, &named{}) })
}

// TokenSecrets names the Secrets that hold a token of a service account, as NAMESPACE/NAME.
func (c *Cluster) TokenSecrets(ctx context.Context) (names []string, err error) {
	err = c.insist(ctx, "list the Secrets with tokens of service accounts", func(ctx context.Context, api *kube.Client) error {
		all, err := kube.List[named](ctx, api, "/api/v1/secrets", url.Values{"fieldSelector": {"type=" + string(core.SecretTypeServiceAccountToken)}})
		names = nil
		for _, s := range all {
			names = append(names, s.Metadata.Namespace+"/"+s.Metadata.Name)
		}
		return err
	})
	return names, err
}

// RenewTokenSecrets empties these Secrets. The controller manager then signs new tokens for them.
func (c *Cluster) RenewTokenSecrets(ctx context.Context) error {
	names, err := c.TokenSecrets(ctx)
	for _, both := range names {
		namespace, name, _ := strings.Cut(both, "/")
		if err := c.insist(ctx, "renew the token in the Secret "+both, func(ctx context.Context, api *kube.Client) error {
			err := api.Patch(ctx, "/api/v1/namespaces/"+namespace+"/secrets/"+name, map[string]any{"data": map[string]any{core.ServiceAccountTokenKey: nil}})
			if apierrors.IsNotFound(err) || apierrors.IsInvalid(err) { // an immutable one is named at the end, as all are
				return nil
			}
			return err
		}); err != nil {
			return err
		}
	}
	return err
}

// RestartAddOns restarts the workloads that chosen accepts, once for each value of because. One that would not finish
// a restart is left to the user. The proxy of a public edge restarts while its node is out of DNS.
func (c *Cluster) RestartAddOns(ctx context.Context, chosen func(*kube.Object) bool, because []byte, say func(text string)) error {
	api, err := c.Kubernetes()
	if err != nil {
		return err
	}
	defer api.Close()
	var tenants workload.Tenants
	if err := c.insist(ctx, "list the namespaces of tenants", func(ctx context.Context, api *kube.Client) (err error) {
		tenants, err = c.Drainer.ReadTenants(ctx, api)
		return err
	}); err != nil {
		return err
	}
	for _, kind := range []string{"DaemonSet", "Deployment", "StatefulSet"} {
		var all []map[string]any
		if err := c.insist(ctx, "list the "+kind+"s", func(ctx context.Context, api *kube.Client) (err error) {
			all, err = kube.List[map[string]any](ctx, api, "/apis/apps/v1/"+strings.ToLower(kind)+"s", nil)
			return err
		}); err != nil {
			return err
		}
		for _, item := range all {
			o := &kube.Object{Object: item}
			o.SetAPIVersion("apps/v1") // a list leaves both out
			o.SetKind(kind)
			if !chosen(o) {
				continue
			}
			err := c.restartAddOn(ctx, api, o, tenants, vault.Digest(because)[:16], say)
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// restartAddOn restarts one workload, by writing a value into an annotation of its pods.
func (c *Cluster) restartAddOn(ctx context.Context, api *kube.Client, o *kube.Object, tenants workload.Tenants,
	value string, say func(text string)) error {
	const annotation = "bastide/secrets"
	leaveToUser := func(why string) {
		say("restart the pods of " + o.GetName() + " in " + o.GetNamespace() + " yourself: " + why)
	}
	isEdgeProxy := o.GetNamespace() == estate.EdgeNamespace && o.GetName() == estate.EdgeName
	switch mode := rolloutModeOf(o); {
	case mode == onDelete && isEdgeProxy:
		if err := annotatePods(ctx, api, o, annotation, value); err != nil {
			return err
		}
		return c.Edge.RollProxy(ctx, say)
	case mode != automatic:
		leaveToUser(unrestartable(o))
	case tenants.Limited(o.GetNamespace()): // a tenant can keep it from ever being ready, so nobody waits for it
		if err := annotatePods(ctx, api, o, annotation, value); err != nil {
			leaveToUser(causeOf(err))
		}
	default:
		return c.restart(ctx, api, o, annotation, value, say)
	}
	return nil
}
