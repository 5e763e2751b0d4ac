package wizard

import (
	"fmt"
	"strings"
	"testing"
)

func TestTheCallerAmongTheAdmins(t *testing.T) {
	const url = "https://address.example.org"
	for _, c := range []struct {
		given map[string]string
		want  string // admitCaller, talosApi, cidrs and addressUrl, or a part of the refusal
	}{
		{map[string]string{"admin": "198.51.100.7"}, "false always [198.51.100.7/32] ."},
		{map[string]string{"admin": "caller"}, "true onDemand [] ."},
		{map[string]string{"admin": "Caller", "from": "public", "address-url": url}, "true onDemand [] " + url},
		{map[string]string{"admin": "198.51.100.7, caller"}, "true onDemand [198.51.100.7/32] ."},
		{map[string]string{"admin": "caller", "address-url": "http://address.example.org"}, "is not an HTTPS URL"},
		{map[string]string{"address-url": url}, "add --admin caller"},
		{map[string]string{"admin": "caller", "worker-type": "EM-A116X-SSD"}, "does not work with Elastic Metal"},
	} {
		if got := adminSection(c.given); !strings.Contains(got, c.want) {
			t.Errorf("%v: got %q, want %q", c.given, got, c.want)
		}
	}
}

func adminSection(given map[string]string) string {
	w := &wizard{answers: defaults("demo", "age10e40esrxsw2a3ds84sxh09jmejd82nz6hx780amfe6q6mewhy47q78jat8")}
	for _, s := range Settings {
		if value, has := given[s.Flag]; has {
			if err := w.set(s, value); err != nil {
				return err.Error()
			}
		}
	}

	_, e, err := w.file()
	if err != nil {
		return err.Error()
	}
	return fmt.Sprintf("%t %s %v %s.", e.Admin.AdmitCaller, e.Admin.TalosAPI, e.Admin.CIDRs, e.Admin.AddressURL)
}
