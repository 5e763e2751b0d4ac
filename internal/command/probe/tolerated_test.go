package probe_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"

	"bastide/internal/command/probe"
	"bastide/internal/sim/fault"
)

const wrongBeliefs = "../../../test/e2e/testdata/scenes/soak/wrong-beliefs.txtar"

// notInScene gives the reasons why that scene leaves beliefs as they are.
var notInScene = map[string]string{
	"image-import private-boot":     "no node can start without it, and up stops with the line to change",
	"bastion-source health-checks":  "a fallback would admit pods or neighbours to the nodes",
	"private-config":                "a fallback would drop the encryption or the isolation",
	"pod-image":                     "up tests it before it buys anything",
	"controller-rights":             "the key already gets the wider right",
	"pod-key":                       "only a real account can tell which rights are missing",
	"backup-upload snapshot-alone":  "Scaleway documents it",
	"quota-names rule-quota":        "it only decides whether a refusal comes before the purchase",
	"backup-acl server-deletion":    "it only decides whether a warning is needed",
	"secret-condition pod-secrets":  "the file of init has no secrets in Secret Manager",
	"public-boot public-config":     "the file of init is private",
	"mail dns-comments access-list": "the file of init does not use it",

	"group-rule bastion-add bastion-delete": "the file of init does not admit its caller unless it is asked to",

	"arm64-boot metal-rescue metal-boot metal-uuid metal-iommu metal-mac": "the file of init has no such machine",

	"database-user database-restore database-in-use database-catalog endpoint-move upgrade-detached " +
		"restore-elsewhere restore-grants restore-error": "the file of init has no database",
}

// wrongInScene returns the beliefs that the scene's fault script contradicts.
func wrongInScene(t *testing.T) map[string]bool {
	scene, err := txtar.ParseFile(wrongBeliefs)
	if err != nil {
		t.Fatal(err)
	}
	at := slices.IndexFunc(scene.Files, func(f txtar.File) bool { return f.Name == "readings.yaml" })
	script, err := fault.Parse(scene.Files[at].Data)
	if err != nil {
		t.Fatal(err)
	}

	wrong := map[string]bool{"bastion-refusal": script.Bastion.Refusal != "", "instance-uuid": script.Instance.UUID != "",
		"gateway-attachment": script.Bastion.DeadAttachments > 0, "name-filter": script.Account.WholeNames}
	for _, belief := range script.Disprove {
		wrong[string(belief)] = true
	}
	return wrong
}

func TestEveryBeliefIsWrongInASceneOrHasAReason(t *testing.T) {
	reasons := map[string]string{}
	for names, reason := range notInScene {
		for name := range strings.FieldsSeq(names) {
			reasons[name] = reason
		}
	}

	var beliefs []string
	for _, x := range probe.Experiments {
		beliefs = append(beliefs, x.Name)
	}
	for _, b := range fault.Beliefs {
		beliefs = append(beliefs, string(b))
	}

	wrong := wrongInScene(t)
	for _, name := range beliefs {
		if wrong[name] == (reasons[name] != "") {
			t.Errorf("%s must either be wrong in %s, or have a reason in notInScene", name, wrongBeliefs)
		}
	}
}
