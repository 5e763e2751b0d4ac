package rehearsal

import (
	"bufio"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"strings"

	"go.yaml.in/yaml/v4"
)

// To see whether a disaster loses data, a rehearsal creates one namespace, and looks for it afterwards.
const (
	namespaces = "/api/v1/namespaces"
	newestData = "newest-data"
)

// writeData writes something to the cluster that no earlier snapshot has.
func (p *Play) writeData(ctx context.Context) error {
	if err := p.callKubernetes(ctx, http.MethodPost, namespaces, `{"metadata": {"name": "`+newestData+`"}}`); err != nil {
		return fmt.Errorf("could not write to the cluster: %w", err)
	}
	return nil
}

// findData fails unless the cluster still has what writeData wrote.
func (p *Play) findData(ctx context.Context) error {
	if err := p.callKubernetes(ctx, http.MethodGet, namespaces+"/"+newestData, ""); err != nil {
		return fmt.Errorf("could not find the newest data: %w", err)
	}
	return nil
}

// callKubernetes opens the door for one call of the Kubernetes API, and discards the answer.
func (p *Play) callKubernetes(ctx context.Context, method, path, body string) error {
	return p.throughDoor(ctx, func(kubeconfig, proxy string) error {
		return callAs(ctx, kubeconfig, proxy, method, path, body, io.Discard)
	})
}

// throughDoor runs calls while a shell under bastide door keeps the door open. The shell prints the path of the
// kubeconfig and the address of the proxy, so a rehearsal needs no kubectl.
func (p *Play) throughDoor(ctx context.Context, calls func(kubeconfig, proxy string) error) error {
	door := p.Command(ctx, "door", p.Stage.Env, "--", "sh", "-c",
		`echo "$KUBECONFIG"; echo "$HTTPS_PROXY"; read -r end; true`)
	var stderr strings.Builder
	door.Stderr = &stderr
	in, err := door.StdinPipe()
	if err != nil {
		return err
	}
	out, err := door.StdoutPipe()
	if err == nil {
		err = door.Start()
	}
	if err != nil {
		return err
	}
	var variables []string // KUBECONFIG and HTTPS_PROXY
	for lines := bufio.NewScanner(out); len(variables) < 2 && lines.Scan(); {
		variables = append(variables, lines.Text())
	}
	err = errors.New("the door did not open")
	if len(variables) == 2 {
		err = calls(variables[0], variables[1])
	}
	_ = in.Close()
	if failed := door.Wait(); failed != nil {
		return fmt.Errorf("%w: %s", failed, strings.TrimSpace(stderr.String()))
	}
	return err
}

// callAs calls Kubernetes with a kubeconfig of bastide. The nodes of a public estate are on this machine, and need no
// proxy.
func callAs(ctx context.Context, kubeconfig, proxy, method, path, body string, answer io.Writer) error {
	text, err := os.ReadFile(kubeconfig)
	if err != nil {
		return err
	}
	var config struct {
		Clusters [1]struct{ Cluster map[string]string }
		Users    [1]struct{ User map[string]string }
	}
	if err := yaml.Unmarshal(text, &config); err != nil {
		return err
	}
	cluster := config.Clusters[0].Cluster
	user := config.Users[0].User
	pem := func(encoded string) []byte {
		decoded, wrong := base64.StdEncoding.DecodeString(encoded)
		err = cmp.Or(err, wrong)
		return decoded
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(pem(cluster["certificate-authority-data"]))
	admin, wrong := tls.X509KeyPair(pem(user["client-certificate-data"]), pem(user["client-key-data"]))
	if err = cmp.Or(err, wrong); err != nil {
		return err
	}
	req, err := http.NewRequestWithContext(ctx, method, cluster["server"]+path, strings.NewReader(body))
	if err != nil {
		return err
	}
	req.Header.Set("Content-Type", "application/json")
	if method == http.MethodPatch {
		req.Header.Set("Content-Type", "application/merge-patch+json")
	}
	transport := &http.Transport{
		DisableKeepAlives: true, TLSClientConfig: &tls.Config{RootCAs: roots, Certificates: []tls.Certificate{admin}},
	}
	if !strings.HasPrefix(req.URL.Host, "127.") {
		transport.Proxy = func(*http.Request) (*url.URL, error) { return url.Parse(proxy) }
	}
	resp, err := transport.RoundTrip(req)
	if err != nil {
		return err
	}
	_, err = io.Copy(answer, resp.Body)
	if err := errors.Join(err, resp.Body.Close()); err != nil || resp.StatusCode < http.StatusBadRequest {
		return err
	}
	return errors.New("the API server answers " + resp.Status)
}
