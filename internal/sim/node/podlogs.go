package node

import (
	"bufio"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"path"
	"slices"
	"strconv"

	"github.com/siderolabs/crypto/x509"
	"github.com/siderolabs/talos/pkg/machinery/constants"
)

// playKubelet answers the API server's call if it goes to a kubelet with claims, or with a pod that runs as a process.
func (n *node) playKubelet(c net.Conn, address string) bool {
	at, err := netip.ParseAddrPort(address)
	if err != nil || at.Port() != constants.KubeletPort {
		return false
	}
	var k *kubelet
	for _, other := range n.farm.configured() {
		if slices.Contains(other.addresses(), at.Addr()) &&
			other.config().Cluster().Token().ID() == n.config().Cluster().Token().ID() {
			k = other.kubelet
		}
	}
	if k == nil || (len(k.workers.all()) == 0 && !k.hadClaims.Load()) {
		return false
	}
	_, _ = io.WriteString(c, "HTTP/1.1 200 OK\r\n\r\n")
	secure := tls.Server(c, &tls.Config{GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
		pair, err := sign(n.config().K8sAPIServerCAConfig().IssuingCA(),
			x509.IPAddresses([]net.IP{at.Addr().AsSlice()}), validFor(day), signing, serverUse)
		if err != nil {
			return nil, err
		}
		cert, err := tls.X509KeyPair(pair.Crt, pair.Key)
		return &cert, err
	}})
	defer func() { _ = secure.Close() }()
	r, err := http.ReadRequest(bufio.NewReader(secure))
	if err != nil {
		return true
	}
	if r.URL.Path == "/stats/summary" {
		k.sendSummary(secure)
		return true
	}
	for _, w := range k.workers.all() {
		if r.URL.Path == path.Join("/containerLogs", w.pod.Namespace, w.pod.Name, w.container.Name) {
			w.sendLog(secure, r)
			return true
		}
	}
	_, _ = io.WriteString(secure, "HTTP/1.1 400 Bad Request\r\nConnection: close\r\n\r\n"+noContainers)
	return true
}

// sendLog answers kubectl logs. It knows --tail and --follow.
func (w *podWorker) sendLog(c net.Conn, r *http.Request) {
	count, err := strconv.Atoi(r.URL.Query().Get("tailLines"))
	if err != nil {
		count = -1
	}
	lines, next := w.log.tail(count)
	ctx, cancel := context.WithCancel(w.node.ctx)
	defer cancel()
	if r.URL.Query().Get("follow") != "true" {
		cancel() // follow still sends the lines that are there
	}
	go func() {
		_, _ = io.Copy(io.Discard, c)
		cancel()
	}()
	_, _ = io.WriteString(c, "HTTP/1.1 200 OK\r\nContent-Type: text/plain\r\nConnection: close\r\n\r\n")
	_ = w.log.follow(ctx, next-len(lines), func(line string) error { // fails when the client leaves
		_, err := fmt.Fprintln(c, line)
		return err
	})
}
