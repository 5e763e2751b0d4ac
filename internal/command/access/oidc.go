package access

import (
	"context"
	"time"

	"k8s.io/client-go/tools/clientcmd"
	clientapi "k8s.io/client-go/tools/clientcmd/api"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/session"
)

// OIDCKubeconfig returns a kubeconfig for all users of the file's identity provider. It has no secret.
func OIDCKubeconfig(ctx context.Context, s *session.Session) ([]byte, error) {
	provider := s.Estate.Kubernetes.OIDC
	leftOut := provider != nil && estate.Without(s.Estate, session.Unmentioned(s)).Kubernetes.OIDC == nil
	if leftOut && !s.Memory.MayHaveInherited() {
		return nil, s.Estate.RefuseUnmentioned()
	}
	if provider == nil {
		return nil, outcome.Refuse("no kubeconfig was written", "the file names no OpenID Connect provider",
			advice.Sayf("write kubernetes.oidc, and run `%s`", advice.Up()))
	}
	t, err := locateWithEndpoint(ctx, s)
	if err != nil {
		return nil, err
	}
	t.tellShutAPI()
	name := s.Estate.Name
	text, err := t.client.Kubeconfig(name, t.apiServer(ctx), time.Now(), time.Minute)
	if err != nil {
		return nil, err
	}
	own, err := clientcmd.Load(text)
	if err != nil {
		return nil, err
	}
	user := "oidc@" + name
	return clientcmd.Write(clientapi.Config{Clusters: own.Clusters, CurrentContext: user,
		Contexts:  map[string]*clientapi.Context{user: {Cluster: name, AuthInfo: user, Namespace: "default"}},
		AuthInfos: map[string]*clientapi.AuthInfo{user: {Exec: kubelogin(provider)}}})
}

// scopeOfClaim has the standard scopes. Groups have none, and some providers refuse a scope that they do not know.
var scopeOfClaim = map[string]string{"email": "email", "name": "profile", "nickname": "profile",
	"preferred_username": "profile"}

func kubelogin(provider *estate.OIDC) *clientapi.ExecConfig {
	args := []string{"oidc-login", "get-token", "--oidc-issuer-url=" + provider.Issuer,
		"--oidc-client-id=" + provider.ClientID}
	if scope := scopeOfClaim[provider.Username]; scope != "" {
		args = append(args, "--oidc-extra-scope="+scope)
	}
	// Older releases of kubelogin answer only in this version.
	return &clientapi.ExecConfig{APIVersion: "client.authentication.k8s.io/v1beta1", Command: "kubectl", Args: args,
		InteractiveMode: clientapi.IfAvailableExecInteractiveMode}
}
