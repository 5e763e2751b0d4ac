package session_test

import (
	"context"
	"net/http"
	"net/netip"
	"regexp"
	"strings"
	"testing"
	"time"

	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/run"
	"bastide/internal/scaleway"
	"bastide/internal/session"
)

func TestNoPublicServerIsCreatedUntilOtherCallersAreRemoved(t *testing.T) {
	withFile(t, func(w world) {
		s := w.Open(func(c *session.Config) { c.CallerAddress = "203.0.113.10" })
		w.Faults(denied("/security_groups"))
		ctx, lock := w.lock(s)
		defer lock.Release(ctx, nil)
		w.Want("cannot remove the addresses", w.User.Heard())

		applied := false
		apply := func(op plan.Op, kind blueprint.Kind) error {
			executor := s.Locked(run.Func(func(context.Context, plan.Action, plan.Known) (plan.Observed, error) {
				applied = true
				return plan.Observed{}, nil
			}))
			_, err := executor.Apply(ctx, plan.Action{Op: op, Step: blueprint.Step{Kind: kind, Name: "cp-1"}}, nil)
			return err
		}

		w.WantError(apply(plan.Create, blueprint.KindServer), outcome.Failed, "the server cp-1 was not created")
		w.wantBool("the step was applied", applied, false)
		w.Must(apply(plan.Delete, blueprint.KindServer))
		w.Must(apply(plan.Create, blueprint.KindSecurityGroup))

		w.Faults()
		w.Must(apply(plan.Create, blueprint.KindServer))
	}, "network: {mode: public, cidr: null}", "admin: {talosApi: onDemand, admitCaller: true}")
}

func TestAdminsAreShutOutEvenIfTheRemovalOfACallerDoesNotSync(t *testing.T) {
	withFile(t, func(w world) {
		fromCaller := func(c *session.Config) { c.CallerAddress = "203.0.113.10" }
		w.createParts("security-group", fromCaller)
		shut := w.groupRules()

		var shutErr error
		s := w.admitted(fromCaller, func(c *session.Config) { c.Shut = func(_ string, err error) { shutErr = err } })
		w.Want("50000", w.groupRules())

		w.Faults(`{method: GET, path: "~/security_groups/[^/]+$", status: 400}`)
		w.Must(s.Close())
		w.Faults()
		w.WantError(shutErr, outcome.Failed, "might still apply")
		w.wantBool("the rules are as before", w.groupRules() == shut, true)
	}, "network: {mode: public, cidr: null}", "admin: {talosApi: onDemand, admitCaller: true}")
}

func TestASweepShutsOutAdminsEvenIfTheRemovalOfACallerDoesNotSync(t *testing.T) {
	withFile(t, func(w world) {
		fromCaller := func(c *session.Config) { c.CallerAddress = "203.0.113.10" }
		w.createParts("security-group", fromCaller)
		shut := w.groupRules()

		killed := w.admitted(fromCaller)
		w.Faults(denied("/security_groups"))
		w.Must(killed.Close())
		w.Faults(`{method: GET, path: "~/security_groups/[^/]+$", status: 400}`)
		w.Want("203.0.113.10", w.groupRules())

		_, err := w.Open().Sweep(context.Background())
		w.Faults()
		w.WantError(err, outcome.Failed, "did not take effect")
		w.WantError(err, outcome.Failed, "might still apply")
		w.wantBool("the rules are as before", w.groupRules() == shut, true)
	}, "network: {mode: public, cidr: null}", "admin: {talosApi: onDemand, admitCaller: true}")
}

func TestASweepThatWaitsForAGroupCanBeInterrupted(t *testing.T) {
	withFile(t, func(w world) {
		w.createParts("security-group", func(c *session.Config) { c.CallerAddress = "203.0.113.10" })
		killed := w.admitted(func(c *session.Config) { c.CallerAddress = "203.0.113.10" })
		w.Faults(denied("/security_groups"))
		w.Must(killed.Close())
		w.Faults(`{method: GET, path: "~/security_groups/[^/]+$", status: 503}`)

		ctx, interrupt := context.WithCancel(context.Background())
		time.AfterFunc(30*time.Second, interrupt) // during the second of its two waits
		_, err := w.Open().Sweep(ctx)
		w.Faults()

		w.WantError(err, outcome.Interrupted, "might still apply")
	}, "network: {mode: public, cidr: null}", "admin: {talosApi: onDemand, admitCaller: true}")
}

// groupRules returns the rules of the estate's first security group, as JSON.
func (w world) groupRules() string {
	groups := w.Scaleway(http.MethodGet, "/instance/v1/zones/fr-par-1/security_groups?name=staging", "")
	id := regexp.MustCompile(`"id": ?"([^"]+)"`).FindStringSubmatch(groups)[1]
	return w.Scaleway(http.MethodGet, "/instance/v1/zones/fr-par-1/security_groups/"+id+"/rules", "")
}

func TestOnlyTheAddressesOfOtherCallersAreNamed(t *testing.T) {
	withFile(t, func(w world) {
		s := w.Open(func(c *session.Config) { c.CallerAddress = "203.0.113.8" })
		_, err := s.CallerAddress(w.Context())
		w.Must(err)

		inv := &scaleway.Inventory{Admitted: []netip.Prefix{
			netip.MustParsePrefix("198.51.100.7/32"), netip.MustParsePrefix("203.0.113.8/32")}}
		w.wantBool("there is a note", len(s.OtherCallers(inv)) > 0, false)

		inv.Admitted = append(inv.Admitted, netip.MustParsePrefix("203.0.113.7/32"))
		note := strings.Join(s.OtherCallers(inv), "")
		w.Want("open to 203.0.113.7/32;", note)
		w.Want("--sweep", note)
	}, "admin: {talosApi: onDemand, admitCaller: true, cidrs: [198.51.100.7/32]}")
}
