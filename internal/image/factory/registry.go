package factory

import (
	"net/netip"
	"net/url"
	"strings"
)

// Registry is the host from which nodes pull this Factory's installers. It is empty if they use the public one: they
// pull only over HTTPS, from the root of a host, and do not reach this machine's loopback.
func (f *Factory) Registry() string {
	u, err := url.Parse(f.base)
	if err != nil || f.base == public || u.Scheme != "https" || u.Path != "" ||
		strings.EqualFold(u.Hostname(), "localhost") {
		return ""
	}
	if address, err := netip.ParseAddr(u.Hostname()); err == nil && address.IsLoopback() {
		return ""
	}
	return u.Host
}
