package scaleway_test

import (
	"slices"
	"strings"
	"testing"

	"bastide/internal/outcome"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/sim/api"
	"bastide/internal/sim/fault"
)

// mailGroup is the security group of metalEstate.
const mailGroup = "security-group/staging-control-plane"

func (w *world) blocksMail() bool { return w.find(mailGroup).Spec.(blueprint.SecurityGroup).BlocksMail }

// An account without a verified identity hears why it cannot send mail, and has bought nothing.
func TestMailOfAnAccountThatMayNotSendIt(t *testing.T) {
	t.Parallel()
	for reading, follow := range map[string]func(*world){
		"":        func(w *world) { w.estate.Network.AllowMail = false },
		"ignored": func(w *world) { w.seed(api.Seed{Verified: true}) },
	} {
		t.Run("mail is "+reading, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, metalEstate())
			w.did(w.region.LoadFaults(fault.Script{Account: fault.Account{Mail: reading}}))
			w.estate.Network.AllowMail = true
			wantError(t, w.up(t.Context(), w.cloud()), outcome.Failed, "still blocks outgoing mail", "verified the account's identity")
			if slices.ContainsFunc(w.whole(t.Context()).Items, func(it scaleway.Item) bool {
				return it.Kind == blueprint.KindMetalServer || it.Kind == blueprint.KindPublicIP || it.Kind == blueprint.KindServer
			}) {
				t.Errorf("up bought something:\n%s", w.census())
			}
			follow(w)
			w.mustUp()
			w.wantConverged()
			if w.blocksMail() == w.estate.Network.AllowMail {
				t.Errorf("allowMail is %v, and so is the block", w.estate.Network.AllowMail)
			}
		})
	}
}

func TestPlanSaysThatMailWillBeBlocked(t *testing.T) {
	t.Parallel()
	w := newWorld(t, publicEstate(0))
	w.did(w.region.LoadFaults(fault.Script{Account: fault.Account{Mail: "allowed"}}))
	w.estate.Network.AllowMail = true
	w.mustUp()
	w.wantConverged()

	w.estate.Network.AllowMail = false
	_, p, _, err := w.plan(t.Context(), w.cloud())
	w.did(err)
	notes := strings.Join(p.Notes, "\n")
	if !strings.Contains(notes, "staging-control-plane, staging-system can send mail now") || !strings.Contains(notes, "network.allowMail: true") {
		t.Errorf("the notes are %q", notes)
	}
	w.mustUp()
	w.wantConverged()
	if !w.blocksMail() {
		t.Error("the group allows mail")
	}
}
