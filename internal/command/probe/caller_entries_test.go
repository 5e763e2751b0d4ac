package probe_test

import (
	"testing"
	"time"

	"bastide/internal/command/probe"
)

func TestBeliefsOfAdmittingTheCaller(t *testing.T) {
	t.Parallel()
	bootsServers(t)
	const ignoresRule = `http: [{method: DELETE, path: "/instance/**/rules/*", status: 204}]`
	const refusesEntry = `http: [{method: POST, path: "/vpc-gw/**/bastion-allowed-ips", status: 400, body: {message: no}}]`
	const keepsEntry = `http: [{method: DELETE, path: "/vpc-gw/**/bastion-allowed-ips/**", status: 204}]`

	for _, c := range []struct {
		set    probe.Set
		script string
		names  []string
		want   probe.Answer
	}{
		{probe.Instance, "{}", []string{"group-rule", "public-config"}, probe.Holds},
		{probe.Instance, ignoresRule, []string{"group-rule"}, probe.Wrong},
		{probe.Private, "{}", []string{"bastion-add", "bastion-delete"}, probe.Holds},
		{probe.Private, refusesEntry, []string{"bastion-add"}, probe.Wrong},
		{probe.Private, keepsEntry, []string{"bastion-delete"}, probe.Wrong},
	} {
		t.Run(c.names[0]+" "+string(c.want), func(t *testing.T) {
			t.Parallel()
			a := newAccount(t)
			a.call("POST", "/sim/faults", c.script)
			o := options(c.set)
			if c.script == ignoresRule {
				o.Limits.Health = time.Second
			}
			answers(t, a.probe(o), c.want, c.names, "")
		})
	}
}
