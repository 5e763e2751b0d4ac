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
	"net/netip"
	"os"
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

// refuseContainers answers the API server's calls to kubelets and pods. Without it, the
// API server would connect to their addresses on this machine's own network. The returned
// flag configures it.
func (n *node) refuseContainers() (flag string, end func(), err error) {
	conf, err := json.Marshal(map[string]any{
		"apiVersion": "apiserver.k8s.io/v1beta1", "kind": "EgressSelectorConfiguration",
		"egressSelections": []any{map[string]any{"name": "cluster", "connection": map[string]any{
			"proxyProtocol": "HTTPConnect", "transport": map[string]any{"uds": map[string]any{"udsName": egressSocket}},
		}}},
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
	// the whole path can be too long
	l, err := net.Listen("unix", fmt.Sprintf("/proc/self/fd/%d/%s", dir.Fd(), egressSocket))
	if err != nil {
		_ = dir.Close()
		return "", nil, fmt.Errorf("the API server's way to kubelets: %w", err)
	}
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			go n.refuseContainer(c)
		}
	}()
	return "--egress-selector-config-file=" + n.runFile("egress.json"), func() {
		_ = l.Close()
		_ = dir.Close()
	}, nil
}

// refuseContainer answers one call. A firewall on the way, or a node that is down, comes first.
func (n *node) refuseContainer(c net.Conn) {
	defer c.Close()
	answer := "501 " + noContainers
	if r, err := http.ReadRequest(bufio.NewReader(c)); err == nil {
		if n.playWebhook(c, r.Host) {
			return
		}
		up, err := n.dial(n.ctx, "tcp", r.Host)
		if err == nil {
			_ = up.Close()
		}
		if errors.Is(err, syscall.ETIMEDOUT) || errors.Is(err, syscall.EHOSTUNREACH) {
			answer = "502 " + err.Error()
		} else if n.playKubelet(c, r.Host) {
			return
		}
	}
	_, _ = io.WriteString(c, "HTTP/1.1 "+answer+"\r\nContent-Length: 0\r\n\r\n")
}

// playWebhook answers a call if it goes to a webhook.
func (n *node) playWebhook(c net.Conn, address string) bool {
	at, err := netip.ParseAddrPort(address)
	if err != nil || at.Port() == constants.KubeletPort {
		return false
	}
	ctx, cancel := context.WithTimeout(n.ctx, time.Minute)
	defer cancel()
	defer context.AfterFunc(ctx, func() { _ = c.Close() })()
	var hook *assume.Webhook
	admin, err := n.apiserver.admin()
	if err == nil {
		hook, err = n.farm.Assumed.Webhook(ctx, admin, at)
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
