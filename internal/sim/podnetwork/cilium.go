package podnetwork

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"sync/atomic"
	"time"

	"k8s.io/client-go/rest"

	"bastide/internal/sim/container"
	"bastide/internal/sim/pod"
)

// CiliumPrograms are the programs that Cilium's chart starts. The region plays them on real
// nodes, because it has none of Cilium's images, and hosts may lack what eBPF needs. Only the
// agent and the operator do something.
var CiliumPrograms = []string{
	"cilium-agent", "cilium-operator-generic", "cilium-dbg", "bash", "init-container.sh", "install-plugin.sh", "cni-uninstall.sh",
}

const (
	operatorHealth = "127.0.0.1:9234"
	agentHealth    = "127.0.0.1:9879"
	cniConfig      = "/host/etc/cni/net.d/05-cilium.conflist"
)

// Cilium plays one of Cilium's programs.
func Cilium(ctx context.Context, program string, log io.Writer) error {
	switch program {
	case "cilium-operator-generic":
		go operate(ctx, log)
		return health(ctx, operatorHealth, func() bool { return true })
	case "cilium-agent":
		return agent(ctx, log)
	}
	return nil // it prepares a node for eBPF, or cleans up
}

// operate creates the kind of Cilium's policies. It tries until the API server answers.
func operate(ctx context.Context, log io.Writer) {
	for {
		config, err := rest.InClusterConfig()
		if err == nil {
			err = pod.OperateCilium(ctx, container.Process{Kubernetes: config})
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(2 * time.Second):
			_, _ = fmt.Fprintln(log, err)
		}
	}
}

// agent connects pods by routes, and Services by kube-proxy.
func agent(ctx context.Context, log io.Writer) error {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	var ready atomic.Bool
	ended := make(chan error, 3)
	go func() { ended <- health(ctx, agentHealth, ready.Load) }()
	go func() {
		proxy := exec.CommandContext(ctx, "/usr/local/bin/kube-proxy", "--proxy-mode=nftables", "--hostname-override="+os.Getenv("K8S_NODE_NAME"),
			"--conntrack-max-per-core=0", "--conntrack-tcp-timeout-established=0", "--conntrack-tcp-timeout-close-wait=0")
		proxy.Stdout, proxy.Stderr = log, log
		ended <- fmt.Errorf("kube-proxy ended: %w", proxy.Run())
	}()
	go func() {
		ended <- follow(ctx, log, ciliumPort, func(pods string) error {
			err := writeCNI(pods)
			ready.Store(err == nil)
			return err
		})
	}()
	return <-ended
}

func writeCNI(pods string) error {
	text, err := json.Marshal(map[string]any{"cniVersion": "1.0.0", "name": "cilium", "plugins": []any{map[string]any{
		"type": "bridge", "bridge": "cni0", "isGateway": true, "isDefaultGateway": true, "hairpinMode": true,
		"ipam": map[string]any{"type": "host-local", "ranges": [][]map[string]string{{{"subnet": pods}}}},
	}}})
	if err != nil {
		return err
	}
	if have, err := os.ReadFile(cniConfig); err == nil && string(have) == string(text) {
		return nil
	}
	next := filepath.Join(filepath.Dir(cniConfig), ".cilium")
	if err := os.WriteFile(next, text, 0o600); err != nil {
		return err
	}
	return os.Rename(next, cniConfig)
}

// health answers the kubelet's probes until the context ends.
func health(ctx context.Context, address string, ready func() bool) error {
	s := &http.Server{Addr: address, Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if !ready() {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	})}
	context.AfterFunc(ctx, func() { _ = s.Close() })
	err := s.ListenAndServe()
	if ctx.Err() != nil {
		return nil
	}
	return err
}
