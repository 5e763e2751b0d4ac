package config

import (
	"slices"
	"strings"

	"github.com/siderolabs/talos/pkg/machinery/config"
	documents "github.com/siderolabs/talos/pkg/machinery/config/config"

	"bastide/internal/estate"
)

// Documents of Talos 1.14 that a node needs. Before, a patch could not delete them.
var (
	everyNode   = strings.Fields("KubeClusterConfig KubeNodeConfig KubeletConfig KubeNetworkConfig KubeAPIServerCAConfig")
	onlyControl = strings.Fields(`KubeAggregatorCAConfig KubeAuthorizerConfig/node KubeAuthorizerConfig/rbac KubeEtcdEncryptionConfig
		KubeServiceAccountConfig KubeAPIServerConfig KubeControllerManagerConfig KubeSchedulerConfig`)
)

// programOf names the program whose older section can stand for a document.
var programOf = map[string]string{"KubeletConfig": Kubelet, "KubeAPIServerConfig": APIServer,
	"KubeAuthorizerConfig/node": APIServer,
	"KubeAuthorizerConfig/rbac": APIServer, "KubeControllerManagerConfig": ControllerManager,
	"KubeSchedulerConfig": Scheduler}

// whole: no needed document is deleted, none enables discovery, and the API server has no flag that Talos sets.
func (r rules) whole(p config.Provider) *breach {
	needed := everyNode
	if r.node.Role == estate.RoleControlPlane {
		needed = slices.Concat(everyNode, onlyControl)
	}
	docs := p.Documents()
	kept := mainImages(p.RawV1Alpha1())
	for _, name := range needed {
		if image := kept[programOf[name]]; image != nil && *image != "" {
			continue // its section has the older form
		}
		if !slices.ContainsFunc(docs, func(d documents.Document) bool { return documentName(d) == name }) {
			return newBreach(name, "is deleted", "a node needs it", "delete single keys instead")
		}
	}
	if slices.ContainsFunc(docs, func(d documents.Document) bool { return d.Kind() == "DiscoveryServiceConfig" }) {
		return newBreach("DiscoveryServiceConfig", "is there", "the discovery service would learn of every node",
			"remove the document")
	}
	if r.node.Role != estate.RoleControlPlane {
		return nil
	}
	api := p.K8sAPIServerConfig()
	for _, flag := range apiServerOwned114 {
		if _, set := api.ExtraArgs()[flag]; set && (api.UseAuthenticationConfig() || !olderFlag(flag)) {
			return newBreach(apiFlagsKey+"."+flag, "is set",
				"Talos decides it from 1.14 on, and would keep the API server's old flags",
				"remove it; use KubeAuthenticationConfig for anonymous access")
		}
	}
	return r.atRest(p)
}
