package status

import (
	"strings"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

func TestKeysAndAdminsAreDescribedByName(t *testing.T) {
	w := newWorld(t)
	w.Survey.Estate.People = []estate.Person{{Name: "ada", PublicKey: "ssh-ed25519 A"}}
	j := &judge{Status: w.Status}
	missingKey := func(key string) plan.Action {
		step := blueprint.Step{Kind: blueprint.KindSSHKey, Name: "shop-1", Spec: blueprint.SSHKey{PublicKey: key}}
		return plan.Action{Step: step, Op: plan.Create}
	}
	otherAdmins := plan.Action{Step: blueprint.Step{Kind: blueprint.KindRecipients}, Op: plan.Update}
	for want, a := range map[string]plan.Action{
		"ada's SSH key is not registered":                       missingKey("ssh-ed25519 A"),
		"the SSH key shop-1 of admin.sshKeys is not registered": missingKey("ssh-ed25519 B"),
		"the file's admins differ from those of secrets.age":    otherAdmins,
	} {
		if got := j.describeStep(a); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestAnAddOnThatUpCannotCureHasItsOwnAdvice(t *testing.T) {
	w := newWorld(t)
	step := blueprint.Step{ID: "add-on/shop", Kind: blueprint.KindAddOn}
	w.Survey.Live.Steps[step.ID] = plan.Observed{Remedy: advice.Say("take it back")}
	j := &judge{Status: w.Status}
	if got := j.ofStep(plan.Action{Step: step, Op: plan.Wait}).Advice.Text; got != "take it back" {
		t.Errorf("the advice is %q", got)
	}
}

func TestADifferenceDoesNotHideThatAnAddOnIsDown(t *testing.T) {
	w := newWorld(t)
	cilium := func(s blueprint.Step) bool { return s.Kind == blueprint.KindAddOn && s.Name == estate.CiliumName }
	w.change(cilium, edited)
	w.wantCauses("differs-from-file")

	w.change(cilium, waits("not ready: Deployment web: Available: 0/1"))
	s := w.wantCauses("step-waiting", "differs-from-file")
	if text := printed(s, false); !strings.Contains(text, "it is not ready: Deployment web") {
		t.Errorf("status prints:\n%s", text)
	}
}
