package status

import (
	"strings"
	"testing"

	"bastide/internal/addons"
	"bastide/internal/scaleway"
)

func TestNoLoadBalancerIsAdvisedAtAnAddressThatIsInUse(t *testing.T) {
	const adopt, show = "scw-loadbalancer-id=fr-par-1/new", "scw lb lb get new zone=fr-par-1"

	for name, c := range map[string]struct {
		reserved []string
		own      bool
		others   []addons.Use
		want     string // the end of the command
	}{
		"the address is free":     {[]string{"free"}, true, nil, ""},
		"the estate has it":       {[]string{"ip"}, true, nil, adopt},
		"another owner has it":    {[]string{"ip"}, false, nil, show},
		"another Service has it":  {[]string{"ip"}, true, []addons.Use{{Handle: "fr-par-1/new"}}, show},
		"only one of them is had": {[]string{"ip", "free"}, true, nil, show},
	} {
		b := scaleway.Balancer{ID: "new", Zone: "fr-par-1", Own: c.own, Public: map[string]string{"ip": "203.0.113.9"}}

		got := ""
		if f := addressInUse(addons.Use{Reserved: c.reserved}, "old", []scaleway.Balancer{b}, c.others); f != nil {
			got = f.Advice.Command.String()
		}
		if !strings.HasSuffix(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%s: %s", name, got)
		}
	}
}
