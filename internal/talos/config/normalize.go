package config

import (
	"net/netip"
	"reflect"
	"slices"
	"strings"

	"github.com/siderolabs/talos/pkg/machinery/config"
	documents "github.com/siderolabs/talos/pkg/machinery/config/config"
	"github.com/siderolabs/talos/pkg/machinery/config/container"
	"github.com/siderolabs/talos/pkg/machinery/config/types/meta"
	"github.com/siderolabs/talos/pkg/machinery/config/types/network"
	"github.com/siderolabs/talos/pkg/machinery/config/types/v1alpha1"
	"github.com/siderolabs/talos/pkg/machinery/constants"
)

// normalized picks one spelling for each setting. The form of Talos 1.13 can say some settings in several ways, and the
// documents of 1.14 in only one, so a node with patches for 1.13 would differ from their conversion. The result is only
// for comparing.
func normalized(p config.Provider) (config.Provider, error) {
	p = p.Clone()
	c := p.RawV1Alpha1()
	if c == nil || c.MachineConfig == nil || c.ClusterConfig == nil {
		return p, nil
	}
	docs := p.Documents()
	if !slices.ContainsFunc(docs, func(d documents.Document) bool { return d.Kind() == network.ResolverKind }) {
		if resolver := cutResolver(c.MachineConfig.MachineNetwork); resolver != nil {
			docs = append(docs, resolver)
		}
	}
	normalizeMachine(c.MachineConfig)
	normalizeCluster(c.ClusterConfig, c.Machine().Type().IsControlPlane())
	return container.New(docs...)
}

// cutResolver moves the settings of DNS into their document; nil if there are none.
func cutResolver(n *v1alpha1.NetworkConfig) *network.ResolverConfigV1Alpha1 {
	if n == nil || (len(n.NameServers)+len(n.Searches) == 0 && n.NetworkDisableSearchDomain == nil) {
		return nil
	}
	doc := network.NewResolverConfigV1Alpha1()
	for _, server := range n.NameServers {
		if address, err := netip.ParseAddr(server); err == nil { // Talos drops the others
			doc.ResolverNameservers = append(doc.ResolverNameservers,
				network.NameserverConfig{Address: meta.Addr{Addr: address}})
		}
	}
	doc.ResolverSearchDomains = network.SearchDomainsConfig{
		SearchDomains: n.Searches, SearchDisableDefault: n.NetworkDisableSearchDomain,
	}
	n.NameServers = nil
	n.Searches = nil
	n.NetworkDisableSearchDomain = nil
	return doc
}

func normalizeMachine(m *v1alpha1.MachineConfig) {
	if k := m.MachineKernel; k != nil {
		slices.Reverse(k.KernelModules) // the last of a name counts
		slices.SortStableFunc(k.KernelModules, func(a, b *v1alpha1.KernelModuleConfig) int {
			return strings.Compare(a.ModuleName, b.ModuleName)
		})
		k.KernelModules = slices.CompactFunc(k.KernelModules, func(a, b *v1alpha1.KernelModuleConfig) bool {
			return a.ModuleName == b.ModuleName
		})
	}
	if c := m.MachineControlPlane; c != nil {
		if c.MachineControllerManager != nil {
			dropFalse(&c.MachineControllerManager.MachineControllerManagerDisabled)
		}
		if c.MachineScheduler != nil {
			dropFalse(&c.MachineScheduler.MachineSchedulerDisabled)
		}
		dropEmpty(&c.MachineControllerManager)
		dropEmpty(&c.MachineScheduler)
	}
	dropEmpty(&m.MachineControlPlane)
	dropEmpty(&m.MachineNetwork)
	dropEmpty(&m.MachineKernel)
	dropEmpty(&m.MachineUdev)
}

func normalizeCluster(c *v1alpha1.ClusterConfig, control bool) {
	slices.SortStableFunc(c.ClusterInlineManifests, func(a, b v1alpha1.ClusterInlineManifest) int {
		return strings.Compare(a.Name(), b.Name())
	})
	if api := c.APIServerConfig; api != nil {
		api.DisablePodSecurityPolicyConfig = nil
		slices.SortStableFunc(api.AdmissionControlConfig, func(a, b *v1alpha1.AdmissionPluginConfig) int {
			return strings.Compare(a.PluginName, b.PluginName)
		})
	}
	if c.ProxyConfig != nil {
		dropFalse(&c.ProxyConfig.Disabled)
	}
	if c.CoreDNSConfig != nil {
		dropFalse(&c.CoreDNSConfig.CoreDNSDisabled)
	}
	dropEmpty(&c.CoreDNSConfig)
	n := c.ClusterNetwork
	switch {
	case n == nil || n.CNI == nil:
	case !control || (n.CNI.CNIName == constants.FlannelCNI && n.CNI.CNIFlannel == nil):
		n.CNI = nil
	case n.CNI.CNIName == constants.CustomCNI:
		c.ExtraManifests = c.ExtraManifestURLs()
		n.CNI = &v1alpha1.CNIConfig{CNIName: constants.NoneCNI}
	}
}

func dropFalse(b **bool) {
	if *b != nil && !**b {
		*b = nil
	}
}

func dropEmpty[T any](part **T) {
	if *part != nil && reflect.ValueOf(**part).IsZero() {
		*part = nil
	}
}

// becameManifests says that the custom network plug-in of one configuration is among the manifests of another.
// Talos 1.14 has no other form for it.
func becameManifests(have, want config.Provider) bool {
	if plugIn(have) != constants.CustomCNI || plugIn(want) != constants.NoneCNI {
		return false
	}
	urls := have.RawV1Alpha1().ClusterConfig.CNI().URLs()
	wanted := manifestsOf(want)
	return !slices.ContainsFunc(urls, func(url string) bool {
		return !slices.ContainsFunc(wanted, func(m Manifest) bool { return m.URL == url })
	})
}
