package session_test

import (
	"net/netip"
	"strings"
	"testing"

	"bastide/internal/plan/blueprint"
	"bastide/internal/session"
)

func TestAnAddressCountsAsAdmittedOnlyAfterUpAppliedTheSetting(t *testing.T) {
	address := netip.MustParseAddr("203.0.113.7")
	for _, applied := range []bool{false, true} {
		text := session.AddressAdvice(address, blueprint.Gateway{ShutAtRest: applied}).Text
		saysAdmitted := strings.Contains(text, "bastide admitted 203.0.113.7")
		asksForUp := strings.Contains(text, "has to apply admin.admitCaller first")
		if saysAdmitted != applied || asksForUp == applied {
			t.Errorf("applied is %t, but the advice is %q", applied, text)
		}
	}

	if text := session.AddressAdvice(netip.Addr{}, blueprint.Gateway{}).Text; text != "" {
		t.Errorf("want no advice without an address, got %q", text)
	}
}
