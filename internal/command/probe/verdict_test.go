package probe_test

import (
	"slices"
	"testing"
	"time"

	"bastide/internal/command/probe"
)

func TestWhatUpToleratesIsNotInTheVerdict(t *testing.T) {
	t.Parallel()
	bootsServers(t)
	a := newAccount(t)
	a.rewrite(", preferPrivateRoute: false", "", "firstBootFirewall: false, ", "")
	a.call("POST", "/sim/faults", `
disprove: [bastion-ranges, one-lease, standby-detach]
bastion: {resetsRanges: true, refusal: bare}
instance: {uuid: own}`)

	r := a.probe(options(probe.Instance, probe.Private))

	answers(t, r, probe.Wrong, []string{"one-lease", "standby-detach", "bastion-refusal"}, "")
	if v := r.Verdict(); len(v.Wrong)+len(v.Unknown)+len(v.Unpaid) > 0 {
		t.Errorf("%+v", v)
	}
}

func TestDeadAttachmentIsNotBlamedOnTheInstance(t *testing.T) {
	t.Parallel()
	bootsServers(t)
	a := newAccount(t)
	a.call("POST", "/sim/faults", `bastion: {deadAttachments: 1}`)
	o := options(probe.Private)
	o.Limits.Boot = 5 * time.Second

	r := a.probe(o)

	answers(t, r, probe.Holds, []string{"private-boot", "bastion-refusal"}, "")
	if x := resultOf(r, "gateway-attachment"); x.Answer != probe.Wrong || x.Blocks {
		t.Errorf("%+v", x)
	}
}

func TestFileWithoutThePreferredRouteReliesOnOneLease(t *testing.T) {
	t.Parallel()
	v := newAccount(t).probe(options()).Verdict()
	if !slices.Contains(v.Unpaid, "one-lease") || !slices.Equal(v.Sets, []string{"instance", "private"}) {
		t.Errorf("%+v", v)
	}
}
