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
	"os/exec"
	"strings"
	"time"

	"go.yaml.in/yaml/v4"
)

// doorProcess is a shell under bastide door, which keeps the door open. It prints the path of the kubeconfig and the
// address of the proxy, so a rehearsal needs no kubectl.
type doorProcess struct {
	kubeconfig, proxy string

	cmd    *exec.Cmd
	stdin  io.Closer
	stderr strings.Builder
}

func (p *Play) startDoor(ctx context.Context) (_ *doorProcess, err error) {
	d := &doorProcess{cmd: p.Command(ctx, "door", p.Stage.Env, "--", "sh", "-c",
		`echo "$KUBECONFIG"; echo "$HTTPS_PROXY"; read -r end; true`)}
	d.cmd.Stderr = &d.stderr
	if d.stdin, err = d.cmd.StdinPipe(); err != nil {
		return nil, err
	}
	out, err := d.cmd.StdoutPipe()
	if err == nil {
		err = d.cmd.Start()
	}
	if err != nil {
		return nil, err
	}
	lines := bufio.NewScanner(out)
	for _, variable := range []*string{&d.kubeconfig, &d.proxy} {
		if !lines.Scan() {
			return nil, cmp.Or(d.stop(), errors.New("the door did not open"))
		}
		*variable = lines.Text()
	}
	return d, nil
}

func (d *doorProcess) stop() error {
	_ = d.stdin.Close()
	if err := d.cmd.Wait(); err != nil {
		return fmt.Errorf("%w: %s", err, strings.TrimSpace(d.stderr.String()))
	}
	return nil
}

// transportFor reads a kubeconfig of bastide. The nodes of a public estate are on this machine, and need no proxy.
func transportFor(kubeconfig, proxy string) (*url.URL, *http.Transport, error) {
	text, err := os.ReadFile(kubeconfig)
	if err != nil {
		return nil, nil, err
	}
	var config struct {
		Clusters [1]struct{ Cluster map[string]string }
		Users    [1]struct{ User map[string]string }
	}
	if err := yaml.Unmarshal(text, &config); err != nil {
		return nil, nil, err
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
		return nil, nil, err
	}
	server, err := url.Parse(cluster["server"])
	if err != nil {
		return nil, nil, err
	}
	transport := &http.Transport{IdleConnTimeout: time.Second, // a node may be gone by the next call
		TLSClientConfig: &tls.Config{RootCAs: roots, Certificates: []tls.Certificate{admin}}}
	if !strings.HasPrefix(server.Host, "127.") {
		transport.Proxy = func(*http.Request) (*url.URL, error) { return url.Parse(proxy) }
	}
	return server, transport, nil
}
