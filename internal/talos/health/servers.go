package health

import (
	"fmt"
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"github.com/siderolabs/talos/pkg/machinery/config"
	"github.com/siderolabs/talos/pkg/machinery/config/configloader"
)

// Servers is what a machine configuration says about name servers and time servers, in either of Talos's forms.
type Servers struct {
	Settings ServerSettings

	static  []string // names that the node resolves without a name server
	sources []string // hosts from which it pulls images
}

// ServerSettings are only for comparing. An empty one stands for Talos's default.
type ServerSettings struct{ names, time string }

// ServersIn reads them from a machine configuration.
func ServersIn(text []byte) (Servers, error) {
	p, err := configloader.NewFromBytes(text)
	if err != nil {
		return Servers{}, err
	}

	s := Servers{sources: imageSources(p)}
	for _, host := range p.NetworkStaticHostConfig() {
		s.static = append(s.static, host.Aliases()...)
	}
	if dns := p.NetworkResolverConfig(); dns != nil && len(dns.Resolvers()) > 0 {
		s.Settings.names = fmt.Sprint(dns.Resolvers())
	}
	switch clock := p.NetworkTimeSyncConfig(); {
	case clock == nil:
	case clock.Disabled():
		s.Settings.time = "disabled"
	case len(clock.Servers()) > 0:
		s.Settings.time = fmt.Sprint(clock.Servers(), clock.UseNTS())
	}
	return s, nil
}

// Anticipates says whether s has one of the settings that a change from have to want would bring.
func (s ServerSettings) Anticipates(have, want ServerSettings) bool {
	names := have.names != want.names && s.names == want.names
	time := have.time != want.time && s.time == want.time
	return names || time
}

// needsNameServer says whether the node has to ask a name server for a host.
func (s Servers) needsNameServer(host string) bool {
	_, err := netip.ParseAddr(host)
	return err != nil && host != "" && host != "localhost" && !isClockDevice(host) && !slices.Contains(s.static, host)
}

func isClockDevice(server string) bool { return strings.HasPrefix(server, "/dev/") }

// imageSources lists the hosts to which a node connects for its kubelet's image: a proxy, mirrors, or the registry.
func imageSources(p config.Provider) (hosts []string) {
	if env := p.Environment(); env != nil {
		for _, name := range []string{"https_proxy", "HTTPS_PROXY"} {
			if proxy := env.Variables()[name]; proxy != "" {
				return []string{hostOf(proxy)}
			}
		}
	}

	kubelet := p.K8sKubeletConfig()
	if kubelet == nil {
		return nil
	}
	registry, _, _ := strings.Cut(kubelet.Image(), "/")
	for _, name := range []string{registry, "*"} {
		if mirror, has := p.RegistryMirrorConfigs()[name]; has {
			for _, e := range mirror.Endpoints() {
				hosts = append(hosts, hostOf(e.Endpoint()))
			}
			return hosts
		}
	}
	return []string{hostOf(registry)}
}

// hostOf returns the host of a URL, which may lack its scheme.
func hostOf(address string) string {
	if !strings.Contains(address, "://") {
		address = "//" + address
	}
	u, err := url.Parse(address)
	if err != nil {
		return ""
	}
	return u.Hostname()
}
