package estate

import (
	"crypto/rsa"
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/crypto/ssh"
	"k8s.io/apimachinery/pkg/util/validation"

	"bastide/internal/input"
)

// Limits of the admin ranges. A home or office has one address, a company a few ranges. A
// /16 is a provider's whole district.
const (
	widestAdmin    = 16      // prefix length of one range
	mostAdmitted   = 4 << 16 // addresses in all ranges together
	smallestRSAKey = 2048    // bits
)

var doors = []string{"bastion"}

// neverSources are ranges that cannot reach the gateway's public address. Documentation
// ranges are not among them, because examples use them.
var neverSources = append([]netip.Prefix{
	netip.MustParsePrefix("100.64.0.0/10"), netip.MustParsePrefix("169.254.0.0/16"), netip.MustParsePrefix("127.0.0.0/8"),
	netip.MustParsePrefix("0.0.0.0/8"), netip.MustParsePrefix("224.0.0.0/4"), netip.MustParsePrefix("240.0.0.0/4"),
}, privateRanges...)

func (s *source) validateAdmin(a *Admin) {
	s.oneOf("admin.door", a.Door, doors, "this version of bastide reaches the nodes only through the gateway's SSH bastion")
	s.validateAdminRanges("admin.cidrs", a.CIDRs, a.OpenToTheWorld)
	for i, key := range a.SSHKeys {
		s.validateSSHKey(indexed("admin.sshKeys", i), key)
	}
	s.noRepeat("admin.sshKeys", a.SSHKeys)
}

const kubernetesRanges = "admin.kubernetesCidrs"

// validateKubernetesRanges also refuses a range that admin.cidrs covers, because it would only seem to be limited.
func (s *source) validateKubernetesRanges(e *Estate) {
	a := e.Admin
	if len(a.KubernetesCIDRs) > 0 && !e.Public() && !s.silenced("network.mode") {
		s.refuse(kubernetesRanges, "needs a public estate", "the nodes of a private estate have no public addresses",
			"move the ranges to "+publicAPIPath+".cidrs")
		return
	}
	s.validateAdminRanges(kubernetesRanges, a.KubernetesCIDRs, a.OpenToTheWorld)
	for i, r := range a.KubernetesCIDRs {
		j := slices.IndexFunc(a.CIDRs, func(c Prefix) bool { return c.Bits() <= r.Bits() && c.Overlaps(r.Prefix) })
		if j >= 0 {
			s.refuse(indexed(kubernetesRanges, i), fmt.Sprintf("%s is also in admin.cidrs (%s)", r, a.CIDRs[j]),
				"it would still reach Talos's API",
				"take it out of admin.cidrs; if an admin works there, remove it here")
		}
	}
}

func (s *source) validateAdminRanges(path string, ranges []Prefix, open bool) {
	const own = "write your public IP address, such as 198.51.100.7/32"
	if s.silenced(path) {
		return
	}
	sound, admitted := 0, 0
	for i, r := range ranges {
		here := indexed(path, i)
		if !r.IsValid() {
			s.refuse(here, "is empty", "an empty element admits nobody", own) // silent where decoding has refused it
			continue
		}
		switch {
		case !r.Addr().Is4():
			s.refuse(here, r.String()+" is not IPv4", "the estate has IPv4 addresses only, so this would admit nobody", own)
			continue
		case r.Bits() < widestAdmin && open:
		case r.Bits() == 0:
			s.refuse(here, r.String()+" is the whole world", "everybody could try to log in",
				own+", or allow it with "+path[:strings.LastIndexByte(path, '.')]+".openToTheWorld: true")
			continue
		case r.Bits() < widestAdmin:
			s.refuse(here, fmt.Sprintf("%s is a /%d", r, r.Bits()),
				fmt.Sprintf("a range wider than a /%d lets strangers try to log in", widestAdmin), own)
			continue
		case slices.ContainsFunc(neverSources, r.Overlaps):
			s.refuse(here, r.String()+" is not a public range", "the gateway sees your public address, so this would admit nobody", own)
			continue
		}
		for j, other := range ranges[:i] {
			if r.Overlaps(other.Prefix) && !s.refused[indexed(path, j)] {
				s.refuse(here, fmt.Sprintf("%s overlaps %s (%s)", r, indexed(path, j), other), "to close one would leave the other open",
					"keep the one that you need")
				break
			}
		}
		sound++
		admitted += 1 << (32 - r.Bits())
	}
	if sound == len(ranges) && admitted > mostAdmitted && !open {
		s.refuse(path, fmt.Sprintf("admits %d addresses", admitted),
			fmt.Sprintf("all ranges together may hold %d (four /16)", mostAdmitted), "list only the addresses that you use")
	}
}

var inlineSSHKey = regexp.MustCompile(`^(ssh|ecdsa|sk)-\S+\s|\s(ssh|ecdsa|sk)-\S+\s`)

// partOfSSHKey is the type of a key, alone or glued to the key. A path may begin with ssh- too.
var partOfSSHKey = regexp.MustCompile(`^(ssh-(ed25519|rsa|dss)|ecdsa-sha2-nistp\d+)(AAAA\S*)?$`)

// comments are lines of a file of public keys that say nothing.
var comments = regexp.MustCompile(`(?m)^\s*#.*$`)

// IsInlineSSHKey distinguishes a key from the path of a key file.
func IsInlineSSHKey(entry string) bool {
	// a path can have spaces
	return inlineSSHKey.MatchString(entry) && (!strings.HasSuffix(entry, ".pub") || strings.Contains(entry, "AAAA"))
}

func (s *source) validateSSHKey(path, entry string) {
	switch {
	case entry == "":
		s.refuse(path, "is empty", "an empty element names no key", "write a public key, or the path of its file")
	case IsInlineSSHKey(entry):
		if _, what, why := publicKey([]byte(entry)); what != "" {
			s.refuse(path, what, why, "copy the one line of the .pub file")
		}
	case partOfSSHKey.MatchString(entry):
		s.refuse(path, "is only a part of a public key", "a key is its type and a long word, on one line", "copy the one line of the .pub file")
	}
}

// publicKey reads exactly one SSH public key and returns it as one line without its
// comment. what and why describe an error, and never contain the key.
func publicKey(text []byte) (line, what, why string) {
	text, _ = input.Text(text) // what is no text is no key
	key, _, options, rest, err := ssh.ParseAuthorizedKey(text)
	switch {
	case err != nil:
		return "", "is not an SSH public key", "it cannot be decoded"
	case len(options) > 0:
		return "", "has options before the key", "Scaleway stores only the key, so the options would be lost"
	case strings.TrimSpace(comments.ReplaceAllString(string(rest), "")) != "":
		return "", "holds more than one key", "each element is one key"
	}
	if _, is := key.(*ssh.Certificate); is {
		return "", "is an SSH certificate", "the bastion knows only plain keys, and no authority"
	}
	if key.Type() == "ssh-dss" {
		return "", "is a DSA key", "SSH servers refuse them as broken"
	}
	if crypto, ok := key.(ssh.CryptoPublicKey); ok {
		if r, ok := crypto.CryptoPublicKey().(*rsa.PublicKey); ok && r.N.BitLen() < smallestRSAKey {
			return "", fmt.Sprintf("is an RSA key of %d bits", r.N.BitLen()), fmt.Sprintf("fewer than %d can be broken", smallestRSAKey)
		}
	}
	return strings.TrimSpace(string(ssh.MarshalAuthorizedKey(key))), "", ""
}

func (s *source) validateAPI(a *API) {
	s.validateOffer("api.loadBalancer", a.LoadBalancer, loadBalancerType, loadBalancerTypes, "a type of load balancer")
	for i, name := range a.Names {
		path := indexed("api.names", i)
		switch _, err := netip.ParseAddr(name); {
		case err == nil:
			s.refuse(path, name+" is an address", "the certificate already has the estate's addresses", "list names only")
		case strings.HasSuffix(name, "."):
			s.refuse(path, quoted(name)+" ends in a dot", "certificates hold names without it", "remove the dot")
		case len(validation.IsDNS1123Subdomain(name)) > 0:
			s.refuse(path, quoted(name)+" is not a DNS name", "clients could not connect to it", "write a name such as k8s.staging.example.org")
		}
	}
	s.noRepeat("api.names", a.Names)
}
