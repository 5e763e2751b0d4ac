package rekey

import (
	"context"
	"fmt"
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
)

// retryKubernetes repeats something with the Kubernetes API until it succeeds: an API server may have just restarted.
func (c *Client) retryKubernetes(
	ctx context.Context, what string, do func(context.Context, *kube.Client) error,
) error {
	api, err := c.Reach.Kubernetes()
	if err != nil {
		return err
	}
	defer api.Close()
	var last error
	return c.Reach.Until(ctx, c.Reach.Limits.Ready, func(ctx context.Context) (bool, error) {
		err := do(ctx, api)
		if err == nil {
			return true, nil
		}
		if last == nil || ctx.Err() == nil {
			last = err
		}
		return false, nil
	}, func(after time.Duration) error {
		return outcome.Fail(fmt.Sprintf("could not %s within %s", what, after), "",
			advice.Sayf("look at the cluster with `%s`, then run the command again",
				advice.Bastide("status", advice.Env))).Because(last)
	})
}

// Rotatable refuses a whole rotation that would stop halfway: it renders every stage, with keys that it throws away.
func (c *Client) Rotatable(context.Context) error {
	const what = "the secrets are not replaced"
	for node, talos := range c.Versions {
		if m, known := estate.MinorOf(talos); known && m.Documents != c.Reach.Estate.Talos.Documents() {
			return outcome.Refuse(what+" during an upgrade",
				fmt.Sprintf("%s runs Talos %s, and the file says %s", node, talos, c.Reach.Estate.Talos.Version),
				advice.Sayf("run `%s` first", advice.Bastide("upgrade", advice.Env)))
		}
	}
	b, err := c.Reach.Bundle.Begin(c.Reach.Estate.Talos.Version, time.Now())
	for ; err == nil && b.Stage() != vault.Settled; b, err = b.Advance(c.Reach.Estate.Talos.Version, time.Now()) {
		r, err := config.NewRenderer(c.Reach.Estate, b)
		if err == nil {
			_, err = r.Assumed(c.Reach.At())
		}
		if err != nil {
			return outcome.Refuse(what+": a patch does not fit new secrets", "",
				"remove the cluster's secrets from the patches; nothing was changed").Because(err)
		}
	}
	return err
}

// RetireTokens deletes the Secrets of earlier bootstrap tokens, once Talos has created that of the present one. Talos
// deletes none.
func (c *Client) RetireTokens(ctx context.Context) error {
	secret := kube.Secrets.In("kube-system").Named("bootstrap-token-")
	return c.retryKubernetes(ctx, "replace the bootstrap token", func(ctx context.Context, api *kube.Client) error {
		if err := api.Get(ctx, secret+c.Reach.Bundle.TokenID(), &named{}); err != nil {
			return err
		}
		for _, id := range c.Reach.Bundle.RetiredTokens() {
			if err := api.Delete(ctx, secret+id); err != nil {
				return err
			}
		}
		return nil
	})
}

// RetireAuthorities makes the API servers publish again which authorities metrics-server and others accept. By
// themselves they only add to that list, until a certificate expires.
func (c *Client) RetireAuthorities(ctx context.Context) error {
	list := kube.ConfigMaps.In("kube-system").Named("extension-apiserver-authentication")
	const what = "renew the ConfigMap extension-apiserver-authentication"
	err := c.retryKubernetes(ctx, what, func(ctx context.Context, api *kube.Client) error { return api.Delete(ctx, list) })
	if err != nil {
		return err
	}
	return c.retryKubernetes(ctx, what, func(ctx context.Context, api *kube.Client) error {
		return api.Get(ctx, list, &named{})
	})
}

// TokenSecrets names the Secrets that hold a token of a service account, as NAMESPACE/NAME.
func (c *Client) TokenSecrets(ctx context.Context) (names []string, err error) {
	err = c.retryKubernetes(ctx, "list the Secrets with tokens of service accounts",
		func(ctx context.Context, api *kube.Client) error {
			all, err := api.ListAs[named](ctx, kube.Secrets, kube.WithFields("type="+string(core.SecretTypeServiceAccountToken)))
			names = nil
			for _, s := range all {
				names = append(names, s.Metadata.Namespace+"/"+s.Metadata.Name)
			}
			return err
		})
	return names, err
}

// RenewTokenSecrets empties these Secrets. The controller manager then signs new tokens for them.
func (c *Client) RenewTokenSecrets(ctx context.Context) error {
	names, err := c.TokenSecrets(ctx)
	for _, both := range names {
		namespace, name, _ := strings.Cut(both, "/")
		if err := c.retryKubernetes(ctx, "renew the token in the Secret "+both,
			func(ctx context.Context, api *kube.Client) error {
				err := api.Patch(ctx, kube.Secrets.In(namespace).Named(name),
					map[string]any{"data": map[string]any{core.ServiceAccountTokenKey: nil}})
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
