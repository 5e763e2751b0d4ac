package node

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/netip"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/siderolabs/crypto/x509"
	k8sres "github.com/siderolabs/talos/pkg/machinery/resources/k8s"
)

// managerFlags renders the controller manager's flags as Talos does.
func (n *node) managerFlags() ([]string, error) {
	conf := n.runFile(k8sres.ControllerManagerID + ".conf")
	set := newArgs(map[string]string{
		"use-service-account-credentials": "true", "allocate-node-cidrs": "true", "bind-address": "127.0.0.1",
		"cluster-cidr": strings.Join(texts(n.ranges().PodCIDRs()), ","), "service-cluster-ip-range": strings.Join(texts(n.ranges().ServiceCIDRs()), ","),
		"cluster-signing-cert-file": n.runFile("signing-ca.crt"), "cluster-signing-key-file": n.runFile("signing-ca.key"),
		"controllers": "*,tokencleaner", "configure-cloud-routes": "false",
		"kubeconfig": conf, "authentication-kubeconfig": conf, "authorization-kubeconfig": conf,
		"leader-elect": "true", "root-ca-file": n.runFile("signing-ca.crt"),
		"service-account-private-key-file": n.runFile("service-account.key"),
		"profiling":                        "false", "tls-min-version": "VersionTLS13",
	}).join("service-cluster-ip-range", "controllers").deny("cluster-signing-cert-file", "cluster-signing-key-file",
		"authentication-kubeconfig", "authorization-kubeconfig", "root-ca-file", "service-account-private-key-file")
	err := set.merge(n.config().K8sControllerManagerConfig().ExtraArgs())
	return set.flags(), err
}

// schedulerFlags renders the scheduler's flags as Talos does.
func (n *node) schedulerFlags() ([]string, error) {
	conf := n.runFile(k8sres.SchedulerID + ".conf")
	set := newArgs(map[string]string{
		"config": n.runFile("scheduler-config.yaml"), "authentication-tolerate-lookup-failure": "false",
		"authentication-kubeconfig": conf, "authorization-kubeconfig": conf, "bind-address": "127.0.0.1",
		"leader-elect": "true", "profiling": "false", "tls-min-version": "VersionTLS13",
	}).deny("kubeconfig", "authentication-kubeconfig", "authorization-kubeconfig", "config")
	err := set.merge(n.config().K8sSchedulerConfig().ExtraArgs())
	return set.flags(), err
}

// runManager runs the controller manager or the scheduler. Both use the node's own API
// server.
func (n *node) runManager(name string, port int) func(context.Context, string, int) error {
	return func(ctx context.Context, version string, restarts int) error {
		if err := n.awaitAPIServer(ctx, name); err != nil {
			return err
		}
		if err := n.writeManagerFiles(name); err != nil {
			return err
		}
		own := []string{"--tls-cert-file=" + n.runFile(name+".crt"), "--tls-private-key-file=" + n.runFile(name+".key")}
		last := []string{"--bind-address=" + n.loopback.String()} // the simulator decides where it listens
		if name == k8sres.ControllerManagerID {
			own = append(own, n.hurry()...)
			if n.farm.opt.Sealed { // a drain can leave a quota's count too low until this recount, and a twin asks at once
				own = append(own, "--resource-quota-sync-period=1s")
			}
			last = append(last, "--use-service-account-credentials=false") // forty accounts with a token each take seconds
		}
		n.releaseOwnLease(ctx, name)
		c, err := n.launchPod(ctx, name, slices.Concat(own, n.seal().flags(name, n.podFlags(name)), last), nil)
		if err != nil {
			return err
		}
		return n.tend(ctx, c, run{name, version, restarts}, port, "/healthz")
	}
}

// hurry are the controller manager's periods, and how fast it may ask, at the region's speed.
func (n *node) hurry() []string {
	scaled := func(d, least time.Duration) string { return max(n.farm.opt.Clock.Scale(d), least).String() }
	return []string{
		"--kube-api-qps=400", "--kube-api-burst=600",
		"--node-monitor-period=" + scaled(5*time.Second, time.Second), "--node-monitor-grace-period=" + scaled(50*time.Second, 20*time.Second),
	}
}

// awaitAPIServer waits for the node's own API server. Without it the programs crash, and
// each attempt of the real ones would cost processor time.
func (n *node) awaitAPIServer(ctx context.Context, name string) error {
	for begin := time.Now(); !n.apiserver.ready(); {
		if time.Since(begin) > patienceForAPI {
			why := fmt.Errorf("unable to load configmap based request-header-client-ca-file: Get %q: dial tcp %[1]s: connect: connection refused",
				netip.AddrPortFrom(netip.MustParseAddr("127.0.0.1"), uint16(n.apiPort())))
			n.logOf(name).add(why.Error())
			return why
		}
		if err := n.pause(ctx, time.Second); err != nil {
			return err
		}
	}
	return nil
}

// patienceForAPI is real time, because the API server is a real program that takes some
// time to start.
const patienceForAPI = 20 * time.Second

// writeManagerFiles issues a program's certificate, for its own port and for the API
// server, and renders its files.
func (n *node) writeManagerFiles(name string) error {
	authority := n.config().K8sAPIServerCAConfig()
	pair, err := sign(authority.IssuingCA(), x509.CommonName("system:"+name), x509.Organization("system:masters"),
		x509.DNSNames([]string{"localhost"}), validFor(365*day), exchange, bothUse)
	if err != nil {
		return fmt.Errorf("certificate of %s: %w", name, err)
	}
	if err := n.writePair(name, pair); err != nil {
		return err
	}
	files := map[string]any{name + ".conf": object{
		"apiVersion": "v1", "kind": "Config", "current-context": "local",
		"clusters": []any{object{"name": "local", "cluster": object{
			"server":          "https://" + netip.AddrPortFrom(n.loopback, uint16(n.apiPort())).String(),
			"tls-server-name": "localhost", "certificate-authority": n.runFile("ca.crt"),
		}}},
		"users":    []any{object{"name": name, "user": object{"client-certificate": n.runFile(name + ".crt"), "client-key": n.runFile(name + ".key")}}},
		"contexts": []any{object{"name": "local", "context": object{"cluster": "local", "user": name}}},
	}}
	if name == k8sres.SchedulerID {
		files["scheduler-config.yaml"] = n.schedulerConfig()
	} else if err := n.writePair("signing-ca", authority.IssuingCA()); err != nil {
		return err
	}
	for file, content := range files {
		raw, err := json.Marshal(content)
		if err == nil {
			raw, err = n.seal().file(file, raw)
		}
		if err != nil {
			return fmt.Errorf("rendering %s: %w", file, err)
		}
		if err := os.WriteFile(n.runFile(file), raw, 0o600); err != nil {
			return err
		}
	}
	return nil
}

// schedulerConfig is the configuration's, with the way to the API server.
func (n *node) schedulerConfig() object {
	out := object{}
	maps.Copy(out, n.config().K8sSchedulerConfig().Config())
	client := object{}
	if given, ok := out["clientConnection"].(map[string]any); ok {
		maps.Copy(client, given)
	}
	client["kubeconfig"] = n.runFile(k8sres.SchedulerID + ".conf")
	out["apiVersion"], out["kind"], out["clientConnection"] = "kubescheduler.config.k8s.io/v1", "KubeSchedulerConfiguration", client
	return out
}
