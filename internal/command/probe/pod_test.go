package probe_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"bastide/internal/command/probe"
)

// addPod gives the file a pod that backs up a database, and returns the policy of its key.
func (a *account) addPod() string {
	a.t.Helper()
	text := strings.NewReplacer("inCluster: false", "repair: {}", ", volumes: false", "",
		"services: {", "services: {postgres: {type: DB-DEV-S, encrypted: true, databases: [app], users: [{name: app}]}, ").Replace(file)
	if err := os.WriteFile(filepath.Join(a.dir, "estate.yaml"), []byte(text), 0o600); err != nil {
		a.t.Fatal(err)
	}

	a.call("PUT", "/iam/v1alpha1/rules", fmt.Sprintf(`{"policy_id": %q, "rules": %s}`, a.secretsPolicy, asJSON(a.rulesOf("staging-secrets"))))
	policy := a.storeKey("staging-maintain", a.rulesOf("staging-maintain")...)
	a.storeSecret("/bastide/staging/postgres", "app", []byte("{}"))
	a.before = a.resources()
	return policy
}

func TestThePodsKeyTakesTheSnapshot(t *testing.T) {
	t.Parallel()
	a := newAccount(t)
	policy := a.addPod()
	rules := strings.Replace(asJSON(a.rulesOf("staging-maintain")), "BlockStorageFullAccess", "BlockStorageReadOnly", 1)
	a.call("PUT", "/iam/v1alpha1/rules", fmt.Sprintf(`{"policy_id": %q, "rules": %s}`, policy, rules))
	a.call("POST", "/sim/faults", `disprove: [image-import]`) // no server has to boot

	if x := resultOf(a.probe(options(probe.Instance)), "snapshot-alone"); !x.Blocks || !strings.Contains(x.Seen, "not the pod's") {
		t.Errorf("%+v", x)
	}
}

func TestEachRightOfThePodIsTried(t *testing.T) {
	t.Parallel()
	a := newAccount(t)
	policy := a.addPod()
	answers(t, a.probe(options()), probe.Holds, []string{"pod-image", "pod-key", "pod-secrets"}, "")

	for set, wrong := range map[string][]string{
		"ContainerRegistryReadOnly":  {"pod-image"},
		"ObjectStorageObjectsDelete": {"pod-key"},
		"InstancesFullAccess":        {"pod-key"},
		"SecretManagerSecretAccess":  {"pod-secrets"},
	} {
		rules := a.rulesOf("staging-maintain")
		for _, rule := range rules {
			if i := slices.Index(rule.Sets, set); i >= 0 {
				rule.Sets[i] = "InstancesReadOnly"
			}
		}
		a.call("PUT", "/iam/v1alpha1/rules", fmt.Sprintf(`{"policy_id": %q, "rules": %s}`, policy, asJSON(rules)))
		t.Log("without", set)
		answers(t, a.probe(options()), probe.Wrong, wrong, "")
	}
}
