package api

import (
	"encoding/json"
	"strings"

	"bastide/internal/sim/dns"
)

// Published returns the records that the name servers have of the innermost zone that holds a name. They get a
// change when the zone is active again.
func (r *Region) Published(name string) (records []dns.Record, found bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for more := true; more; _, name, more = strings.Cut(name, ".") {
		z, ok := r.world.Zones.get(name)
		if !ok {
			continue
		}
		served := z.Records
		if z.Status == "pending" {
			served = z.Before
		}
		for _, v := range served {
			records = append(records,
				dns.Record{Name: zoneName(z.Name, v.Name), Type: v.Type, Data: v.Data, TTL: v.TTL, Check: v.check()})
		}
		return records, true
	}
	return nil, false
}

// check is the record's health check, or nil.
func (r *dnsRecord) check() (c *dns.Check) {
	text, err := json.Marshal(r.Config["http_service_config"])
	if err != nil || json.Unmarshal(text, &c) != nil {
		return nil
	}
	return c
}
