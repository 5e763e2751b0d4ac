//go:build cluster || soak

package addons

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"bastide/internal/addons/argo"
	"bastide/internal/addons/object"
	"bastide/internal/addons/profile"
	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/tier"
	"bastide/internal/vault"
)

// The tests share a server, which takes seconds to start.
func TestRollouts(t *testing.T) {
	t.Parallel()
	s := startServer(t)
	for _, c := range []struct {
		name string
		test func(*bench)
	}{
		{"hooks run as with Helm", hooksRun}, {"a hook fails", hookFails}, {"a random hook", randomHook},
		{"hooks and unread secrets", hooksWithoutSecrets}, {"a kill skips no hook", hooksAfterKills},
		{"hooks of a release that exists", hooksOfOthers}, {"hooks after a hand-over", hooksOfArgoCD},
		{"empty keys", emptyKeys}, {"a pod waits for an unbound claim", waitForClaim},
		{"an unbound claim changes", unboundClaimChanges}, {"a template of unbound claims changes", unboundTemplateChanges},
		{"one identity", oneIdentity}, {"keep", keepPolicy}, {"order", inOrder}, {"removal", removalInOrder}, {"a kind gets a field", newField},
		{"fields of controllers", controllersFields}, {"answers about Secrets", secretAnswers}, {"random values", randomValues},
		{"a hook guards definitions", hookGuardsDefinitions}, {"a borrowed definition", borrowedDefinition}, {"a key of a hook", keyOfHook},
		{"a Namespace that is a hook", namespaceHookInGit}, {"a hook migrates versions", hookMigratesVersions},
		{"a move without a record", movedWithoutRecord},
		{"volumes: owners", retainsThroughOwners}, {"volumes: a restart", retainsBeforeARestart},
		{"volumes: fewer replicas", retainsBeforeScalingDown}, {"spared objects", sparedObjectsGoWithTheNextUp},
		{"holds: a revert", holdEndsWithARevert}, {"holds: a new add-on", holdOfANewAddOn}, {"admission starts", admissionIsStarting},
		{"holds: a restore waits", restoreAwaitsAHeldAddOn}, {"a node dies", nodeDiesDuringARollout},
		{"holds: a restore waits for a removed add-on", restoreAwaitsARemovedAddOn},
		{"partial: nothing is pruned", unreadAddOnIsLeftAlone}, {"partial: claims", claimsOfAnUnreadAddOn},
		{"a pod on an abandoned worker", abandonedPodIsNotAwaited},
		{"holds: a renamed add-on", holdOfARenamedAddOn}, {"holds: subtle releases", subtleReleasesDiffer},
		{"upgrade: a new strategy", newStrategy}, {"upgrade: a dropped version", droppedVersion},
		{"upgrade: a port of two managers", portOfTwoManagers}, {"upgrade: stale workloads", staleWorkloads},
		{"takeover: whole objects", onlyWholeObjectsBecomeDeletable}, {"takeover: consent", earlierTakeoversNeedConsent},
		{"in use: a ConfigMap", whatIsInUseLeavesLater}, {"in use: a Job", aJobThatWorksIsNeitherDeletedNorReplaced},
		{"in use: replicas", anAutoscalerGetsThePodsThatThereAre}, {"in use: owners", anOverwrittenObjectStaysWithItsOwner},
		{"in use: between pods", aJobBetweenTwoPodsStays}, {"in use: secrets", otherObjectsUseSecretsToo},
		{"in use: old data", thePlanSaysWhatPodsKeep}, {"in use: a token", aTokenLeavesAtOnce},
		{"in use: a custom resource", aCustomResourceKeepsItsSecret}, {"in use: other fields", aFileDoesNotEndEveryUse},
		{"in use: two add-ons", anotherAddOnMayFailToLetGo}, {"in use: a CronJob", aCronJobLeavesItsRuns},
		{"in use: prerequisites", thePlanFindsMissingPrerequisites},
		{"takeover: a password", passwordOfKubectlNeedsConsent},
		{"a withdrawn token", withdrawnTokenLeavesNoCopy}, {"stale ConfigMaps", staleConfigMaps},
		{"a stuck pod", stuckPodIsReplaced}, {"an empty class", claimWithEmptyClass},
		{"the default class", defaultClassYields}, {"kept data", keptDataKeepsItsPassword},
		{"separated claims", claimsOfAStatefulSetAreSeparated}, {"empty shells", blocksOfAnotherToolLeave},
		{"defaults of another tool", defaultsOfAnotherToolLeave},
		{"git: a new cluster", gitOnNewCluster}, {"git: two owners", gitAndFileAgree}, {"git: one object", gitHasOneObject},
		{"git: a needed add-on", gitHasNeededAddOn}, {"git: takeback", takeBackFromGit}, {"git: health", healthByApplication},
	} {
		t.Run(c.name, func(t *testing.T) { c.test(s.bench(t)) })
	}
}

func configMap(name, value string) string {
	return fmt.Sprintf("{apiVersion: v1, kind: ConfigMap, metadata: {name: %s}, data: {value: %q}}", name, value)
}

func job(name string) string {
	return "{apiVersion: batch/v1, kind: Job, metadata: {name: " + name +
		"}, spec: {ttlSecondsAfterFinished: 0, template: {spec: {restartPolicy: Never, containers: [{name: c, image: c}]}}}}"
}

func annotated(object, annotations string) string {
	return strings.Replace(object, "metadata: {", "metadata: {annotations: {"+annotations+"}, ", 1)
}

func hook(object, events string, weight int, policies string) string {
	text := fmt.Sprintf(`helm.sh/hook: %q, helm.sh/hook-weight: "%d"`, events, weight)
	if policies != "" {
		text += fmt.Sprintf(", helm.sh/hook-delete-policy: %q", policies)
	}
	return annotated(object, text)
}

// shop is a chart with a hook for each event.
func shop(version string) []string {
	return []string{
		configMap("settings", version),
		hook(job("a-seed"), "pre-install", 5, ""),
		hook(job("migrate"), "pre-install,pre-upgrade", -1, "hook-succeeded,hook-failed"),
		hook(configMap("script", "s"), "pre-install,pre-upgrade", -5, "hook-succeeded"),
		hook(job("welcome"), "post-install", 0, ""),
		hook(job("flush"), "post-upgrade", 0, ""),
		hook(job("erase"), "pre-delete", 0, ""),
	}
}

func hooksRun(b *bench) {
	b.chart("shop", "run", shop("1")...)
	b.says(b.plan(), "runs the pre-install hook Job run/migrate\nruns the pre-install hook Job run/a-seed\nruns the post-install hook Job run/welcome",
		"!flush")
	b.did(b.up(), "", "create namespaces/run", "create configmaps/script", "create jobs/migrate", "create jobs/a-seed", "delete jobs/migrate",
		"delete configmaps/script", "create configmaps/settings", "create jobs/welcome")

	b.edit("kubectl-edit", "/api/v1/namespaces/run/configmaps/settings", `{"data":{"value":"by hand"}}`)
	succeed(b.t, b.api.Delete(b.t.Context(), "/apis/batch/v1/namespaces/run/jobs/welcome"))
	b.says(b.plan(), "ConfigMap run/settings data.value", "!hook Job")
	b.did(b.up(), "jobs")

	for i, again := range [][]string{nil, {"delete jobs/flush"}} {
		b.chart("shop", "run", shop(fmt.Sprint(i+2))...)
		b.says(b.plan(), "runs the pre-upgrade hook Job run/migrate\nruns the post-upgrade hook Job run/flush", "!install")
		b.did(b.up(), "jobs|settings",
			slices.Concat([]string{"create jobs/migrate", "delete jobs/migrate", "apply configmaps/settings"}, again, []string{"create jobs/flush"})...)
	}

	b.chart("shop", "elsewhere", shop("3")...)
	b.says(b.plan(), "runs the pre-install hook Job elsewhere/a-seed")
	b.up()

	b.drop("shop")
	b.says(b.plan(), "the pre-delete hook Job elsewhere/erase does not run")
	b.did(b.up(), "jobs", "delete jobs/welcome", "delete jobs/a-seed")
}

// The cluster does not keep the certificate of a hook that is deleted. That is no change of the chart.
func randomHook(b *bench) {
	b.facts = func(context.Context, plan.Known) (profile.Facts, error) {
		return profile.Facts{Derived: func(purpose string) vault.Secret { return vault.NewSecret("a secret for " + purpose) }}, nil
	}
	b.chart("shop", "random-hook", configMap("settings", "1"),
		hook(`{apiVersion: v1, kind: Secret, metadata: {name: ca}, stringData: {ca: {{ (genCA "ca" 9).Cert | quote }} }}`,
			"pre-install,pre-upgrade", 0, "hook-succeeded"))
	b.did(b.up(), "secrets", "create secrets/ca", "delete secrets/ca")
}

// A plan with a key that may not read secrets has another rendering, and the same objects.
func hooksWithoutSecrets(b *bench) {
	b.facts = func(context.Context, plan.Known) (profile.Facts, error) { return profile.Facts{}, nil }
	b.chart("shop", "unread", "{apiVersion: v1, kind: Secret, metadata: {name: pin}, stringData: {pin: {{ .Values.pin | quote }} }}",
		hook(job("migrate"), "pre-upgrade", 0, ""))
	b.write("values.yaml", "pin: ${PIN}\n")
	b.estate.Addons.Charts[0].ValuesFiles = []string{"values.yaml"}
	b.estate.Secrets.Values = map[string]estate.SecretValue{"PIN": {}}
	b.estate.Secrets.Read = func(string) (string, bool) { return "first-pin", true }
	b.up()
	b.estate.Secrets.Read = func(string) (string, bool) { return "", false }
	b.says(b.plan(), "!hook")
	b.estate.Secrets.Read = func(string) (string, bool) { return "second-pin", true }
	b.says(b.plan(), "pre-upgrade hook")
}

func hookFails(b *bench) {
	b.chart("shop", "fail", shop("1")...)
	b.fails = "a-seed"
	changes, err := b.try(b.t.Context())
	b.says(fmt.Sprintf("%+v %+v", err, refusalOf(b.t, err)), "pre-install hook Job fail/a-seed failed", "backoff limit",
		"kubectl ENV logs --namespace fail job/a-seed")
	b.did(changes, "delete|settings")
	b.fails = ""
	b.says(b.plan(), "a-seed", "welcome", "!migrate")
	b.did(b.up(), "create jobs", "create jobs/a-seed", "create jobs/welcome")

	b.chart("shop", "fail", shop("2")...)
	b.fails = "migrate"
	changes, err = b.try(b.t.Context())
	b.says(fmt.Sprint(err), "pre-upgrade hook Job fail/migrate failed")
	b.did(changes, "settings")
	b.chart("shop", "fail", shop("1")...) // the way back needs no hook
	b.did(b.up(), "jobs")
}

func refusalOf(t *testing.T, err error) outcome.Error {
	t.Helper()
	var told *outcome.Error
	if !errors.As(err, &told) {
		t.Fatalf("the error is %v", err)
	}
	return *told
}

// After a kill at any change, the same command runs each hook once, and in order.
func hooksAfterKills(b *bench) {
	for kills := 1; ; kills += tier.Pick(4, 4, 1) {
		hit := false
		b = b.bench(b.t)
		namespace := fmt.Sprint("kill-", kills)
		for version, want := range [][]string{{"migrate", "a-seed", "welcome"}, {"migrate", "flush"}} {
			b.chart("shop", namespace, shop(fmt.Sprint(version))...)
			ctx, kill := context.WithCancel(b.t.Context())
			left := kills
			b.after = func(string) {
				left--
				if left == 0 {
					hit = true
					kill()
				}
			}
			first, _ := b.try(ctx)
			kill()
			b.after = func(string) {}
			for i, name := range want {
				want[i] = "create jobs/" + name
			}
			b.did(slices.Concat(first, b.up()), "create jobs", want...)
			if b.find("/api/v1/namespaces/"+namespace+"/configmaps/script") != nil {
				b.t.Errorf("after a kill at change %d, a hook is left that had to be deleted", kills)
			}
		}
		if !hit {
			return
		}
	}
}

func (b *bench) applyAs(manager, namespace string, objects ...string) {
	b.t.Helper()
	for _, o := range must(kube.Decode([]byte("---\n" + strings.Join(objects, "\n---\n"))))(b.t) {
		if !object.IsFoundation(o) {
			o.SetNamespace(namespace)
		}
		must(b.api.Apply(b.t.Context(), o, kube.Applying{As: manager, Force: true}))(b.t)
	}
}

func namespace(name string) string {
	return "{apiVersion: v1, kind: Namespace, metadata: {name: " + name + "}}"
}

func hooksOfOthers(b *bench) {
	// The first release of bastide applied a hook like any object.
	script := hook(configMap("script", "s"), "pre-install,pre-upgrade", 0, "hook-succeeded")
	space := hook(namespace("old, labels: {pod-security.kubernetes.io/enforce: privileged}"), "pre-install", 0, "")
	b.applyAs(kube.Manager, "old", space, configMap("settings", "1"), script)
	b.applyAs(kube.Manager, "kube-system",
		`{apiVersion: v1, kind: ConfigMap, metadata: {name: bastide-addon-old, labels: {app.kubernetes.io/managed-by: bastide}}, data: {objects: '[
		{"apiVersion":"v1","kind":"Namespace","name":"old"}, {"apiVersion":"v1","kind":"ConfigMap","namespace":"old","name":"settings"},
		{"apiVersion":"v1","kind":"ConfigMap","namespace":"old","name":"script"}]'}}`)
	b.chart("old", "old", configMap("settings", "1"), script, space)
	if text := b.plan(); text != "" {
		b.t.Errorf("an unchanged file has the plan\n%s", text)
	}
	b.chart("old", "old", configMap("settings", "2"), script, hook(job("migrate"), "pre-upgrade", 1, ""))
	b.did(b.up(), "jobs|settings", "create jobs/migrate", "apply configmaps/settings")

	b.applyAs("helm", "helm", namespace("helm"), annotated(configMap("settings", "1"), "meta.helm.sh/release-name: shop"),
		hook(job("flush"), "post-upgrade", 0, ""))
	b.chart("shop", "helm", append(shop("1"), configMap("new", "1"))...)
	b.says(b.plan(), "pre-upgrade hook", "!install")
	b.did(b.up(), "create jobs", "create jobs/migrate", "create jobs/flush")
	b.chart("shop", "helm", strings.Replace(configMap("settings", "1"), "value:", "renamed:", 1))
	b.up()
	b.says(text(b.find("/api/v1/namespaces/helm/configmaps/settings").Object["data"]), "renamed", "!value")
}

func hooksOfArgoCD(b *bench) {
	ctx := b.t.Context()
	gift := func(back bool) *Gift {
		l, _, live := b.survey(ctx)
		return must(l.Gift(ctx, live, "shop", back))(b.t)
	}
	password := hook("{apiVersion: v1, kind: Secret, metadata: {name: password}, stringData: {a: b}}", "pre-upgrade", -9, "hook-succeeded")
	b.chart("shop", "argo", append(shop("1"), password)...)
	b.up()
	b.applyAs(argo.Manager, "argo", namespace("argo"), configMap("settings", "1"))
	succeed(b.t, gift(false).HandOver(ctx))
	b.chart("shop", "argo", append(shop("2"), password)...)
	b.did(b.up(), "", "create secrets/password")

	back := gift(true)
	b.says(b.shown(back), "pre-upgrade hook Job argo/migrate")
	b.changes = nil
	succeed(b.t, back.TakeBack(ctx))
	b.did(slices.Compact(b.changes), "create jobs", "create jobs/migrate", "create jobs/flush")
	if at := slices.Index(b.changes, "apply configmaps/settings"); at < slices.Index(b.changes, "create jobs/migrate") {
		b.t.Errorf("objects have changed before the hook: %q", b.changes)
	}
	if _, p, _ := b.survey(ctx); len(p.Having(plan.Keep)) != len(p.Actions) {
		b.t.Errorf("after takeback, the plan is\n%s", b.plan())
	}
}
