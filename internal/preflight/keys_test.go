package preflight

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/scaleway/scaleway-sdk-go/scw"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/identity"
	"bastide/internal/vault"
)

func TestARejectedKeyBlocksANewServerUnlessEtcdIsDown(t *testing.T) {
	region := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(http.StatusUnauthorized)
		_, _ = io.WriteString(w, `{"type": "denied_authentication", "method": "api_key", "reason": "expired"}`)
	}))
	defer region.Close()

	e, err := estate.Load("../estate/testdata/valid/minimal.yaml")
	if err != nil {
		t.Fatal(err)
	}
	e.Addons.CloudController.Enabled = new(true)

	env := map[string]string{"SCW_API_URL": region.URL, "HOME": t.TempDir()}
	key := identity.Key{Access: vault.NewSecret("SCWXXXXXXXXXXXXXXXXX"), Secret: vault.NewSecret(e.Scaleway.Project)}
	server := blueprint.Step{Kind: blueprint.KindServer, Spec: blueprint.Server{}}
	in := Input{
		Estate: e, Restoring: true,
		Plan: plan.Plan{Actions: []plan.Action{{Op: plan.Create, Step: server}}},
		API:  api.Options{Estate: e, LookupEnv: func(name string) (string, bool) { return env[name], env[name] != "" }},
		Key:  func(context.Context, string, string) (identity.Key, error) { return key, nil },
	}

	for _, in.Outage = range []bool{false, true} {
		found := checkStoredKeys(t.Context(), in)

		if len(found) != 1 || found[0].Blocks == in.Outage || !strings.Contains(found[0].Why, "does not accept the key") {
			t.Errorf("outage %t: %+v", in.Outage, found)
		}
	}
}

var storedKey = identity.Key{Access: vault.NewSecret(accessKey), Secret: vault.NewSecret(project)}

func readsKey(err error) func(context.Context, string, string) (identity.Key, error) {
	return func(context.Context, string, string) (identity.Key, error) { return storedKey, err }
}

func TestAStoredKeyBlocksOnlyAPlanThatNeedsIt(t *testing.T) {
	type steps = []plan.Action
	controller := addOn(plan.Update, estate.CloudControllerName)
	pod := addOn(plan.Update, estate.MaintainName)
	missing := outcome.Refuse("no key", "", "")

	for name, c := range map[string]struct {
		plan             steps
		err              error // of reading the key; otherwise Scaleway rejects it
		first, restoring bool
		want             string
	}{
		"not needed":             {plan: steps{addOn(plan.Keep, estate.CloudControllerName)}, err: missing},
		"missing":                {plan: steps{controller}, err: missing, want: "blocks: no key"},
		"missing in a restore":   {plan: steps{controller}, err: missing, restoring: true, want: "blocks: no key"},
		"missing for a server":   {plan: steps{newServer}, err: missing, want: "warns: no key"},
		"the pod's":              {plan: steps{pod}, err: missing, want: "blocks: no key"},
		"the pod's in a restore": {plan: steps{pod}, err: missing, restoring: true, want: "warns: no key"},
		"forbidden and missing":  {plan: steps{controller}, err: &scw.PermissionsDeniedError{}, want: "blocks: tiny-cloud-controller"},
		"rejected":               {plan: steps{controller, newAddress}, want: "warns: does not accept"},
		"rejected for metal":     {plan: steps{metalServer(metalType)}, want: "blocks: does not accept"},
		"a first plan":           {plan: steps{controller, newAddress}, first: true, want: "blocks: does not accept"},
		"a free first plan":      {plan: steps{controller}, first: true, want: "warns: does not accept"},
		"Argo CD's is not tried": {plan: steps{addOn(plan.Update, estate.ArgoCDName)}},
	} {
		r := newRegion(t)
		r.Estate.Addons.CloudController.Enabled = new(true)
		r.Estate.Maintenance.InCluster = true
		r.Estate.GitOps = &estate.GitOps{Credentials: "git"}
		r.answers["/servers"] = rejected

		r.plans(c.plan...)
		r.Key = readsKey(c.err)
		r.First, r.Restoring = c.first, c.restoring
		r.expect(name, checkStoredKeys, c.want)
	}
}

func TestAKeyIsTriedOnTheProductOfItsProgram(t *testing.T) {
	const controller, reads = estate.CloudControllerName, "InstancesReadOnly"
	for name, c := range map[string]struct {
		program, sets string
		first, metal  bool
		want          string
	}{
		"it works":           {program: controller, sets: reads},
		"storage":            {program: estate.StorageName, sets: reads, first: true, want: "blocks: may not read BlockStorage"},
		"secrets":            {program: estate.SecretsKeyName, sets: reads, first: true, want: "blocks: may not read SecretManager"},
		"denied later":       {program: estate.StorageName, sets: reads, want: "warns: from this machine"},
		"older than metal":   {program: controller, sets: reads, metal: true, want: "blocks: may not read ElasticMetal"},
		"as new as metal":    {program: controller, sets: reads, metal: true, first: true},
		"denied everything":  {program: controller, sets: "IAMReadOnly", metal: true, want: "warns: from this machine"},
		"backup writes":      {program: estate.BackupName, sets: "IAMReadOnly ObjectStorageFullAccess"},
		"backup only reads":  {program: estate.BackupName, sets: "IAMReadOnly " + reads, want: "blocks: may not write objects"},
		"backup without IAM": {program: estate.BackupName, sets: "ObjectStorageReadOnly"},
	} {
		r := newRegion(t)
		r.permits(c.sets)
		r.First = c.first
		if c.metal {
			r.plans(metalServer(metalType))
		}

		expectProblems(t, name, tryKey(t.Context(), r.Input, c.program, "key", storedKey), c.want)
	}
}

func TestAKeyThatCannotBeTriedOnlyWarns(t *testing.T) {
	r := newRegion(t)
	r.answers["/servers"] = broken
	for _, program := range []string{estate.CloudControllerName, estate.BackupName, estate.MaintainName} {
		expectProblems(t, program, tryKey(t.Context(), r.Input, program, "key", storedKey), "warns: could not be tried")
	}
}

func TestMoreThanThreeMissingKeysAreOneProblem(t *testing.T) {
	missing := func(program string) List { return From(identity.NoKeyError{Program: program}) }
	three := slices.Concat(missing("a"), missing("b"), missing("c"), missing("optional").blocksIf(false), refuse("other", "", ""))

	expect(t, "three", joinMissingKeys(three), three)
	expectProblems(t, "four", joinMissingKeys(append(three, missing("d")...)), "blocks: none for a, b, c, d:\nwarns: did not finish\nblocks: other")
}

func TestANewSecretMayBeMissingFromAnOlderKeysPolicy(t *testing.T) {
	r := newRegion(t)
	secret := action(plan.Create, blueprint.KindSecret, "token", nil)
	r.plans(secret)
	r.expect("no key", checkNewSecrets, "")

	r.Estate.Addons.SecretsKey = &estate.SecretsKey{}
	r.expect("an older key", checkNewSecrets, "warns: may not read token")

	r.plans(newServer)
	r.expect("no new secret", checkNewSecrets, "")

	r.plans(secret, addOn(plan.Create, estate.SecretsKeyName))
	r.expect("a new key", checkNewSecrets, "")

	r.plans(secret)
	r.First = true
	r.expect("a new cluster", checkNewSecrets, "")
}
