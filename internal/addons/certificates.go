package addons

import (
	"encoding/base64"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/addons/object"
	"bastide/internal/addons/profile"
	"bastide/internal/estate"
	"bastide/internal/estate/cilium"
	"bastide/internal/kube"
	"bastide/internal/vault"
)

// certificates are the Secrets with the certificates of Cilium: its chart would create new ones
// in each rendering. Without the secrets bundle, their values are empty.
func certificates(e *estate.Estate, f profile.Facts) ([]*kube.Object, error) {
	var out []*kube.Object
	for _, c := range cilium.Certificates(e) {
		var signed vault.Certificate
		if f.Certificate != nil {
			var err error
			if signed, err = f.Certificate("hubble", c.Names...); err != nil {
				return nil, err
			}
		}
		o := object.NewRef("v1", "Secret", metav1.NamespaceSystem, c.Secret).Object()
		o.Object["type"] = "kubernetes.io/tls"
		o.Object["data"] = map[string]any{
			"ca.crt":  base64.StdEncoding.EncodeToString(signed.Authority),
			"tls.crt": base64.StdEncoding.EncodeToString(signed.Text),
			"tls.key": base64.StdEncoding.EncodeToString([]byte(signed.Key.Reveal())),
		}
		out = append(out, o)
	}
	return out, nil
}

// NeedSecrets says whether add-ons have passwords or certificates from the secrets bundle.
func NeedSecrets(e *estate.Estate) bool {
	return e.GitOps != nil || len(cilium.Certificates(e)) > 0 || hasRandom(e)
}
