package access

import (
	"context"
	"crypto/tls"
	"net/http"
	"time"

	"bastide/internal/kube"
	"bastide/internal/session"
)

// kubernetesCall is how long one call of a client from Kubernetes may take.
const kubernetesCall = 30 * time.Second

// Kubernetes opens the door, and returns a client with the user's own rights. A person who is no admin needs no key of
// Scaleway for it.
func Kubernetes(ctx context.Context, s *session.Session) (*kube.Client, error) {
	t, err := locate(ctx, s)
	if err != nil {
		return nil, err
	}
	if err := t.open(ctx); err != nil {
		return nil, err
	}
	certificate, authorities, err := t.client.KubernetesClient(time.Now(), CredentialLife)
	if err != nil {
		return nil, err
	}
	transport := &http.Transport{
		TLSClientConfig: &tls.Config{RootCAs: authorities, Certificates: []tls.Certificate{certificate},
			MinVersion: tls.VersionTLS12},
	}
	if t.door == nil {
		return kube.New(t.anyServer(ctx), transport, kubernetesCall)
	}
	transport.DialContext = t.door.DialContext
	return kube.New(t.endpoint, transport, kubernetesCall)
}
