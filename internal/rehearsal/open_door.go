package rehearsal

import (
	"bufio"
	"bytes"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"net/url"
)

// openDoor is what a program under bastide door gets.
type openDoor struct {
	play              *Play
	kubeconfig, proxy string
}

// send changes something in Kubernetes.
func (d openDoor) send(ctx context.Context, method, path, body string) error {
	return callAs(ctx, d.kubeconfig, d.proxy, method, path, body, io.Discard)
}

// get reads an object of Kubernetes.
func (d openDoor) get(ctx context.Context, path string, into any) error {
	var answer bytes.Buffer
	if err := callAs(ctx, d.kubeconfig, d.proxy, http.MethodGet, path, "", &answer); err != nil {
		return err
	}
	return json.Unmarshal(answer.Bytes(), into)
}

// DoorProxy is the URL of the proxy that bastide door gives to a program.
type DoorProxy string

// Dial connects to a server in the private network that waits for the client to speak first.
func (d DoorProxy) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	proxy, err := url.Parse(string(d))
	if err != nil {
		return nil, err
	}
	conn, err := new(net.Dialer).DialContext(ctx, network, proxy.Host)
	if err != nil {
		return nil, err
	}
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	if err := requestTunnel(conn, proxy.User, address); err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	return conn, nil
}

func requestTunnel(proxy net.Conn, user *url.Userinfo, address string) error {
	login := base64.StdEncoding.EncodeToString([]byte(user.String()))
	req := &http.Request{Method: http.MethodConnect, URL: &url.URL{Opaque: address}, Host: address,
		Header: http.Header{"Proxy-Authorization": {"Basic " + login}}}
	if err := req.Write(proxy); err != nil {
		return err
	}
	resp, err := http.ReadResponse(bufio.NewReader(proxy), req) //nolint:bodyclose // the body is the tunnel
	if err == nil && resp.StatusCode != http.StatusOK {
		return errors.New("the door answers " + resp.Status)
	}
	return err
}
