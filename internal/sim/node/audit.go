package node

import (
	"fmt"
	"net/netip"
	"net/url"
	"os"
	"slices"
	"strings"

	"github.com/siderolabs/talos/pkg/machinery/config/config"
	"github.com/siderolabs/talos/pkg/machinery/constants"
	"k8s.io/client-go/tools/clientcmd"
	clientapi "k8s.io/client-go/tools/clientcmd/api"
)

const (
	auditWebhookFlag = "audit-webhook-config-file"
	auditWebhookFile = "audit-webhook.yaml"
)

// writeAuditWebhook gives the API server the file that its flag names, if its container has it: Talos wrote it at this
// boot, and into a folder that the pod mounts. A receiver outside this machine is down, so that it gets no events of a
// rehearsal. A sealed region takes the events itself, and drops them.
func (a *apiserver) writeAuditWebhook(cfg config.Config) error {
	target := a.node.runFile(auditWebhookFile)
	if err := os.RemoveAll(target); err != nil {
		return err
	}
	named := cfg.K8sAPIServerConfig().ExtraArgs()[auditWebhookFlag]
	if len(named) == 0 {
		return nil
	}
	i := slices.IndexFunc(a.userFiles, func(f config.File) bool { return f.Path() == hostPath(cfg, named[0]) })
	if i < 0 {
		return nil // the API server says that it is missing
	}
	kubeconfig, err := clientcmd.Load([]byte(a.userFiles[i].Content()))
	if err != nil {
		return fmt.Errorf("%s: %w", named[0], err)
	}
	for _, c := range kubeconfig.Clusters {
		c.ProxyURL = ""
		if seal := a.node.seal(); seal.on {
			*c = clientapi.Cluster{Server: seal.nowhere} // the egress selector leads it to playURL
		} else if !onLoopback(c.Server) {
			c.Server = seal.nowhere
		}
	}
	return clientcmd.WriteToFile(*kubeconfig, target)
}

// withAuditWebhook points the flag at that file. The static pod keeps the path in the container, as on a real node.
func (a *apiserver) withAuditWebhook(flags []string) []string {
	const prefix = "--" + auditWebhookFlag + "="
	if i := slices.IndexFunc(flags, func(flag string) bool { return strings.HasPrefix(flag, prefix) }); i >= 0 {
		flags[i] = prefix + a.node.runFile(auditWebhookFile)
	}
	return flags
}

// hostPath is where a file of the API server's container is on the node; empty if it is in no mounted folder of /var.
func hostPath(cfg config.Config, inside string) string {
	if strings.HasPrefix(inside, constants.KubernetesAuditLogDir+"/") {
		return inside
	}
	for _, v := range cfg.K8sAPIServerConfig().ExtraVolumes() {
		if rest, is := strings.CutPrefix(inside, v.MountPath()); is {
			return v.HostPath() + rest
		}
	}
	return ""
}

func onLoopback(server string) bool {
	at, err := url.Parse(server)
	if err != nil {
		return false
	}
	address, err := netip.ParseAddr(at.Hostname())
	return err == nil && address.IsLoopback()
}
