package estate

import (
	"errors"
	"net/netip"
	"net/url"
	"slices"
	"strings"
)

// ParseCaller reads the address of a command's caller. Its error does not repeat the text, which can be anything.
func ParseCaller(text string) (netip.Addr, error) {
	address, err := netip.ParseAddr(strings.TrimSuffix(strings.TrimSpace(text), "/32"))
	if err != nil {
		return netip.Addr{}, errors.New("it is not a single IP address")
	}

	has := func(r netip.Prefix) bool { return r.Contains(address) }
	switch {
	case !address.Is4():
		return netip.Addr{}, errors.New("it is an IPv6 address, and the estate has only IPv4 addresses")
	case slices.ContainsFunc(neverSources, has), has(Nobody):
		return netip.Addr{}, errors.New(address.String() + " is not a public address")
	}
	return address, nil
}

// InRanges reports whether admin.cidrs contains an address.
func (a Admin) InRanges(address netip.Addr) bool {
	return slices.ContainsFunc(a.CIDRs, func(r Prefix) bool { return r.Contains(address) })
}

// CallerVariable is the environment variable with the address that a command admits.
const CallerVariable = "BASTIDE_CALLER_ADDRESS"

// callerRules check the fields with which commands admit their callers.
type callerRules struct{ *source }

// validateCaller checks admin.admitCaller, and requires admin.cidrs without it.
func (s callerRules) validateCaller(e *Estate) {
	const path = "admin.admitCaller"
	a := e.Admin
	if s.silenced(path) {
		return
	}

	s.validateAddressURL(a)
	switch {
	case !a.AdmitCaller:
		s.needAdminRanges(a)
	case e.HasMetal():
		s.refuse(path, "does not work with Elastic Metal",
			"those servers have admin.cidrs in their own firewall and in their image, which a command cannot open",
			"remove it, and list your addresses in admin.cidrs")
	case a.TalosAPI == "" || a.TalosAPI == TalosAPIAlways:
		s.refuse(path, "needs admin.talosApi: onDemand", "a caller is admitted only while its command runs",
			"add talosApi: onDemand")
	}
}

func (s callerRules) needAdminRanges(a Admin) {
	const path = "admin.cidrs"
	const example = "cidrs: [198.51.100.7/32], with your own value"
	if len(a.CIDRs) > 0 {
		return
	}

	if _, written := s.at[path]; written || slices.Contains(s.blank, path) {
		s.refuse(path, "is empty", "it has no default", "write "+example)
		return
	}
	s.refuse(path, "is missing", "it has no default", "add "+example)
}

func (s callerRules) validateAddressURL(a Admin) {
	const path = "admin.addressUrl"
	const hint = "write a URL such as https://address.example.org, which answers with the caller's address"
	if a.AddressURL == "" {
		return
	}

	u, err := url.Parse(a.AddressURL)
	switch {
	case !a.AdmitCaller:
		s.refuse(path, "needs admin.admitCaller", "nothing else asks this URL", "add admitCaller: true, or remove the line")
	case err != nil || !strings.HasPrefix(a.AddressURL, "https://") || u.Hostname() == "":
		s.refuse(path, "is not an HTTPS URL", "its answer decides who is admitted, so nobody may change it on the way", hint)
	case u.User != nil:
		s.refuse(path, "contains a login", "the file is not a place for secrets", hint)
	}
}
