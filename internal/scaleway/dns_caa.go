package scaleway

import (
	"fmt"
	"net/url"
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/scaleway/resources"

	domain "github.com/scaleway/scaleway-sdk-go/api/domain/v2beta1"
)

// letsEncrypt is that authority's name in CAA records. The name of another one does not follow from its address.
const letsEncrypt = "letsencrypt.org"

// forbidCertificates has a line for each host whose CAA records shut out Let's Encrypt, if that is the edge's
// authority.
func (all zoneList) forbidCertificates(edge estate.Edge) (lines []string) {
	server, err := url.Parse(edge.ACME.Server)
	if err != nil || !inDomain(server.Hostname(), letsEncrypt) {
		return nil
	}
	for _, h := range edge.ZoneHosts() {
		if h.Issuer != "" {
			continue
		}
		if owner, records := all.nearestCAA(resources.CanonicalName(h.Name)); !allowLetsEncrypt(records) {
			lines = append(lines, fmt.Sprintf("%s cannot get or renew a certificate: the CAA records of %s do not allow "+
				"Let's Encrypt with HTTP-01; add the CAA record 0 issue %q to %[1]s", h.Name, owner, letsEncrypt))
		}
	}
	return lines
}

// nearestCAA returns the CAA records that count for a name: its own, or else those of the nearest name above it.
func (all zoneList) nearestCAA(name string) (owner string, records []*domain.Record) {
	for ; name != ""; name = parentDomain(name) {
		for _, z := range all {
			if found := z.at(name, domain.RecordTypeCAA); len(found) > 0 && all.hides(z, name) == "" {
				return name, found
			}
		}
	}
	return "", nil
}

// allowLetsEncrypt reads records such as `0 issue "letsencrypt.org; validationmethods=http-01"`. Only the tag issue
// restricts a name that is no wildcard.
func allowLetsEncrypt(records []*domain.Record) bool {
	restricted := false
	for _, r := range records {
		words := strings.Fields(strings.ToLower(r.Data))
		if len(words) < 3 || words[1] != "issue" {
			continue
		}
		restricted = true
		parts := strings.Split(strings.Trim(strings.Join(words[2:], ""), `"`), ";")
		if parts[0] == letsEncrypt && !slices.ContainsFunc(parts[1:], excludesHTTP) {
			return true
		}
	}
	return !restricted
}

func excludesHTTP(parameter string) bool {
	methods, is := strings.CutPrefix(parameter, "validationmethods=")
	return is && !slices.Contains(strings.Split(methods, ","), "http-01")
}
