package node

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strconv"
	"syscall"
	"time"

	"github.com/siderolabs/talos/pkg/machinery/constants"

	"bastide/internal/sim/assume"
)

// noContainers is the error of kubectl logs, exec and port-forward.
const noContainers = "the simulated region runs no containers, so there are no logs and nothing to exec, attach or forward to"

// egressSocket is in the API server's working folder. All nodes use one name: API servers write it into the status of
// an aggregated API, and would overwrite each other's text without end.
const egressSocket = "egress.sock"

// urlSocket is beside it in a sealed region, for the calls to URLs.
const urlSocket = "urls.sock"

// serveEgress answers the API server's calls to kubelets and pods. Without it, the API server would connect to their
// addresses on this machine's own network. A sealed region also answers its calls to URLs. The returned flag
// configures it.
func (n *node) serveEgress() (flag string, end func(), err error) {
	type way struct {
		selection, socket string
		serve             func(net.Conn)
	}
	ways := []way{{"cluster", egressSocket, n.refuseContainer}}
	if n.farm.opt.Sealed {
		ways = append(ways, way{"controlplane", urlSocket, n.playURL})
	}
	var selections []object
	for _, w := range ways {
		selections = append(selections, object{"name": w.selection, "connection": object{
			"proxyProtocol": "HTTPConnect", "transport": object{"uds": object{"udsName": w.socket}},
		}})
	}
	conf, err := json.Marshal(object{
		"apiVersion": "apiserver.k8s.io/v1beta1", "kind": "EgressSelectorConfiguration", "egressSelections": selections,
	})
	if err != nil {
		return "", nil, err
	}
	if err := os.WriteFile(n.runFile("egress.json"), conf, 0o600); err != nil {
		return "", nil, err
	}
	dir, err := os.Open(n.runDir)
	if err != nil {
		return "", nil, err
	}
	var listeners []net.Listener
	end = func() {
		for _, l := range listeners {
			_ = l.Close()
		}
		_ = dir.Close()
	}
	for _, w := range ways {
		// the whole path can be too long
		l, err := net.Listen("unix", fmt.Sprintf("/proc/self/fd/%d/%s", dir.Fd(), w.socket))
		if err != nil {
			end()
			return "", nil, fmt.Errorf("the API server's way to kubelets and webhooks: %w", err)
		}
		listeners = append(listeners, l)
		go func() {
			for c, err := l.Accept(); err == nil; c, err = l.Accept() {
				go w.serve(c)
			}
		}()
	}
	return "--egress-selector-config-file=" + n.runFile("egress.json"), end, nil
}

// playURL answers one call to a URL. It connects to nothing.
func (n *node) playURL(c net.Conn) {
	defer func() { _ = c.Close() }()
	r, err := http.ReadRequest(bufio.NewReader(c))
	if err != nil {
		return
	}
	_, _ = io.WriteString(c, "HTTP/1.1 200 OK\r\n\r\n")
	if err := assume.AnswerURL(c, r.URL.Hostname()); err != nil {
		n.logOf("webhooks").add("a call to a URL: " + err.Error())
	}
}

// refuseContainer answers one call. A firewall on the way, or a node that is down, comes first.
func (n *node) refuseContainer(c net.Conn) {
	defer c.Close()
	answer := "501 " + noContainers
	if r, err := http.ReadRequest(bufio.NewReader(c)); err == nil {
		if n.playWebhook(c, r.Host) {
			return
		}
		err := n.tryRoute(r.Host)
		if errors.Is(err, syscall.ETIMEDOUT) || errors.Is(err, syscall.EHOSTUNREACH) {
			answer = "502 " + err.Error()
		} else if n.playKubelet(c, r.Host) {
			return
		}
	}
	_, _ = io.WriteString(c, "HTTP/1.1 "+answer+"\r\nContent-Length: 0\r\n\r\n")
}

// tryRoute connects to an address and hangs up. A sealed region tries only kubelets, because an aggregated API can name
// a port of this machine.
func (n *node) tryRoute(address string) error {
	if _, port := splitAddress(address); n.farm.opt.Sealed && port != constants.KubeletPort {
		return nil
	}
	up, err := n.dial(n.ctx, "tcp", address)
	if err == nil {
		_ = up.Close()
	}
	return err
}

// splitAddress returns an empty host for an address that is not valid.
func splitAddress(address string) (host string, port int32) {
	host, text, _ := net.SplitHostPort(address)
	number, _ := strconv.ParseUint(text, 10, 16)
	return host, int32(number)
}

// playWebhook answers a call if it goes to a webhook.
func (n *node) playWebhook(c net.Conn, address string) bool {
	host, port := splitAddress(address)
	if host == "" || port == constants.KubeletPort {
		return false
	}
	ctx, cancel := context.WithTimeout(n.ctx, time.Minute)
	defer cancel()
	defer context.AfterFunc(ctx, func() { _ = c.Close() })()
	var hook *assume.Webhook
	admin, err := n.apiserver.admin()
	if err == nil {
		hook, err = n.farm.Assumed.Webhook(ctx, admin, host, port)
	}
	switch {
	case err != nil:
		_, _ = fmt.Fprintf(c, "HTTP/1.1 502 dial tcp %s: %v\r\nContent-Length: 0\r\n\r\n", address, err)
	case hook == nil:
		return false
	default:
		_, _ = io.WriteString(c, "HTTP/1.1 200 OK\r\n\r\n")
		if err := hook.Answer(ctx, admin, c); err != nil {
			n.logOf("webhooks").add(address + ": " + err.Error())
		}
	}
	return true
}
