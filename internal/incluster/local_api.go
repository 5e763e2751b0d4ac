package incluster

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"net/http"
	"time"

	"bastide/internal/kube"
)

// kubePrism is where Talos offers the Kubernetes API on each node.
const kubePrism = "https://localhost:7445"

// LocalAPI connects the pod to Kubernetes with nothing but its volume, for a round that could not ask Scaleway for the
// cluster's address.
func LocalAPI(dir string, dial func(context.Context, string, string) (net.Conn, error)) (*kube.Client, error) {
	m := Mount{dir: dir}
	authorities := x509.NewCertPool()
	if !authorities.AppendCertsFromPEM([]byte(m.Text("ca.crt"))) {
		return nil, errors.New(dir + " has no certificate authority of Kubernetes")
	}

	transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: authorities, MinVersion: tls.VersionTLS12},
		DialContext: dial}
	return kube.New(kubePrism, kube.WithToken(transport, m.Text("token")), 30*time.Second)
}
