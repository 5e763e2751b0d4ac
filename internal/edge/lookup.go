package edge

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"strings"
)

// Lookup returns the addresses of a name. A name that has none is no error.
type Lookup func(ctx context.Context, name string) ([]netip.Addr, error)

// LookupFor returns the DNS that goes with an address of Scaleway's API. Only a simulated region serves that API
// without TLS, and it answers for all names.
func LookupFor(api string) Lookup {
	if strings.HasPrefix(api, "http://") {
		return regionDNS(strings.TrimRight(api, "/")).lookup
	}
	return systemLookup
}

func systemLookup(ctx context.Context, name string) ([]netip.Addr, error) {
	resolver := net.Resolver{StrictErrors: true} // half an answer could look like a wrong record
	found, err := resolver.LookupNetIP(ctx, "ip", name+".")
	if failure, is := errors.AsType[*net.DNSError](err); is && failure.IsNotFound {
		return nil, nil
	}
	for i := range found {
		found[i] = found[i].Unmap()
	}
	return found, err
}

// regionDNS is the address of a simulated region.
type regionDNS string

func (r regionDNS) lookup(ctx context.Context, name string) (found []netip.Addr, _ error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, string(r)+"/sim/dns?name="+url.QueryEscape(name), nil)
	if err != nil {
		return nil, err
	}
	answer, err := http.DefaultClient.Do(req)
	if err != nil {
		return nil, err
	}
	defer func() { _ = answer.Body.Close() }()
	if answer.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("the simulated region of SCW_API_URL answers %s", answer.Status)
	}
	var page struct{ Records []struct{ Data string } }
	if err := json.NewDecoder(answer.Body).Decode(&page); err != nil {
		return nil, err
	}
	for _, record := range page.Records {
		if address, err := netip.ParseAddr(record.Data); err == nil {
			found = append(found, address)
		}
	}
	return found, nil
}
