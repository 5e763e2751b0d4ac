package kube

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"

	"github.com/gorilla/websocket"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Container names a container of a running pod.
type Container struct{ Namespace, Pod, Name string }

// The first byte of each message of exec is its stream.
const (
	streamIn byte = iota
	streamOut
	streamErr
	streamStatus
)

// maxOutput bounds what Output reads, and each message.
const maxOutput = 64 << 20

// Output runs a program in a container, as kubectl exec does, and returns what it printed.
func (c *Client) Output(ctx context.Context, in Container, argv ...string) ([]byte, error) {
	socket, err := c.exec(ctx, in, false, argv)
	if err != nil {
		return nil, err
	}
	defer func() { _ = socket.Close() }()
	defer context.AfterFunc(ctx, func() { _ = socket.Close() })()
	var out bytes.Buffer
	err = receive(socket, &out)
	return out.Bytes(), cmp.Or(ctx.Err(), err)
}

// Pipe runs a program in a container, and connects to its input and output. Close ends the connection. wait says
// why the program has ended.
func (c *Client) Pipe(ctx context.Context, in Container, argv ...string) (_ net.Conn, wait func() error, _ error) {
	socket, err := c.exec(ctx, in, true, argv)
	if err != nil {
		return nil, nil, err
	}
	caller, relay := net.Pipe()
	var ended error
	done := make(chan struct{})
	go func() {
		defer close(done)
		ended = receive(socket, relay)
		_ = relay.Close()
	}()
	go func() {
		defer func() { _ = socket.Close() }()
		message := make([]byte, 32<<10)
		message[0] = streamIn
		for {
			n, err := relay.Read(message[1:])
			if err != nil || socket.WriteMessage(websocket.BinaryMessage, message[:1+n]) != nil {
				return
			}
		}
	}()
	return caller, func() error {
		<-done
		return ended
	}, nil
}

// exec uses WebSockets itself, because client-go's package for that links most of Kubernetes's API.
func (c *Client) exec(ctx context.Context, in Container, input bool, argv []string) (*websocket.Conn, error) {
	plain, is := c.transport.(*http.Transport)
	if !is {
		return nil, errors.New("this connection to Kubernetes cannot run programs")
	}
	dialer := websocket.Dialer{NetDialContext: plain.DialContext, TLSClientConfig: plain.Clone().TLSClientConfig,
		HandshakeTimeout: c.limit,
		Subprotocols:     []string{"v5.channel.k8s.io", "v4.channel.k8s.io"}}
	if dialer.TLSClientConfig != nil {
		dialer.TLSClientConfig.NextProtos = nil // HTTP/2 has no upgrades
	}
	at := c.rest.Get().AbsPath(Namespaces.Path(), in.Namespace, "pods", in.Pod, "exec").URL()
	at.Scheme = strings.Replace(at.Scheme, "http", "ws", 1)
	at.RawQuery = url.Values{"container": {in.Name}, "command": argv, "stdin": {fmt.Sprint(input)}, "stdout": {"true"},
		"stderr": {"true"}}.Encode()
	socket, answer, err := dialer.DialContext(ctx, at.String(), nil)
	if answer != nil {
		defer func() { _ = answer.Body.Close() }()
	}
	if err == nil {
		socket.SetReadLimit(maxOutput)
		return socket, nil
	}
	if answer != nil {
		text, _ := io.ReadAll(answer.Body) // the dialer has kept its beginning
		var status metav1.Status
		_ = json.Unmarshal(text, &status) // a kubelet answers with plain text
		err = errors.New(cmp.Or(status.Message, strings.TrimSpace(string(text)), answer.Status))
	}
	return nil, fmt.Errorf("the Kubernetes API at %s: %w", at.Path, err)
}

// receive copies a program's output until Kubernetes says how the program has ended.
func receive(socket *websocket.Conn, out io.Writer) error {
	var stderr []byte
	for total := 0; total < maxOutput; {
		_, message, err := socket.ReadMessage()
		if err != nil {
			return fmt.Errorf("the connection ended before the program: %w", err)
		}
		total += len(message)
		if len(message) < 2 { // each stream begins with an empty message
			continue
		}
		text := message[1:]
		switch message[0] {
		case streamOut:
			if _, err := out.Write(text); err != nil {
				return err
			}
		case streamErr:
			stderr = append(stderr, text...)
		case streamStatus:
			var status metav1.Status
			if err := json.Unmarshal(text, &status); err != nil || status.Status == metav1.StatusSuccess {
				return err
			}
			return errors.New(cmp.Or(strings.TrimSpace(string(stderr[max(0, len(stderr)-300):])), status.Message))
		}
	}
	return errors.New("the program's output is too long")
}
