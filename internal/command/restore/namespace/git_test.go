//go:build cluster || soak

package namespace

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"bastide/internal/command/restore/syncpause"
	"bastide/internal/kube"
	"bastide/internal/kube/argocd"
	"bastide/internal/talos/snapshot"
)

const (
	claimInGit  = "PersistentVolumeClaim data Synced"
	claimPruned = "PersistentVolumeClaim data lacking"
	childInGit  = "Application shop Synced"
)

func (c *cluster) outlastsGit(t *testing.T, original *Content) {
	space{c, t, ""}.defineArgo("Application", anyFields)
	space{c, t, ""}.defineArgo("ApplicationSet", anyFields)
	for name, test := range map[string]func(*argo){
		"namespace": func(a *argo) { a.pausesForANamespace(original) },
		"claims":    (*argo).pausesOnlyForAClaimThatGitLacks,
		"carriers":  (*argo).knowsWhatTakesAClaimAlong,
		"unknown":   (*argo).resumesNothingUnchecked,
		"by-hand":   (*argo).leavesAPauseByHand,
		"parents":   (*argo).judgesAChildAfterItsParent,
		"manual":    (*argo).stopsWhatNoSwitchStops,
		"set":       (*argo).pausesAnApplicationSet,
		"snapshot":  func(a *argo) { a.pausesInASnapshot(`"enabled":false`) },
	} {
		t.Run(name, func(t *testing.T) { c.withArgo(t, "git-"+name, test) })
	}
	t.Run("before 3.1", func(t *testing.T) { c.withArgo(t, "git-old", (*argo).pausesWithoutTheSwitch) })
}

func (a *argo) pausesForANamespace(original *Content) {
	ctx := a.t.Context()
	a.add("shop", pruning)
	a.add("elsewhere", pruning)
	a.add("remote", pruning, claimInGit)
	a.add("manual", "{enabled: false}", claimInGit)
	a.edit(application+"remote", "spec: {destination: {server: 'https://other.example.org'}}")
	a.edit(application+"shop", "{spec: {destination: {namespace: "+a.name+"}}, operation: {sync: {prune: true}}, "+
		"status: {operationState: {phase: Running, retryCount: 2}}}")
	before := a.policy("shop")
	b := a.deleted(original)
	git := must(must(b.look())(a.t).Git(ctx))(a.t)
	a.says(fmt.Sprint(git.Question(nil)), "pauses them", "/shop at abcdabc]", "!elsewhere", "!remote", "!manual")
	for range 2 {
		succeed(a.t, git.Pause(ctx, a.api))
	}
	a.says(a.json(application+"shop"), `"enabled":false`, `!"operation":{`, "Failed")
	b.restore("Volumes:2")
	a.says(fmt.Sprint(git.ReadBack(ctx, a.api).Lines()), "are paused: git-namespace/shop action required", "gitops resume", "!warning")

	a.commit("shop", claimPruned)
	a.resumes(a.patient(), "shop: PersistentVolumeClaim")
	a.commit("shop", claimInGit, "PersistentVolumeClaim other lacking")
	a.resumes(a.patient(), "shop")
	a.says(a.policy("shop"), before)
	a.says(a.json(application+"shop"), "!bastide/paused", "!Failed")

	a.remove(orders) // no data comes back with it
	git = must(must(b.look())(a.t).Git(ctx))(a.t)
	succeed(a.t, git.Pause(ctx, a.api))
	a.says(fmt.Sprint(git.Question(nil), git.ReadBack(ctx, a.api).Lines()), "correct git first", "are not paused", "!resume")
}

func (a *argo) pausesOnlyForAClaimThatGitLacks() {
	claims := []*kube.Object{a.object(dataClaim)}
	claims[0].SetAnnotations(map[string]string{argocd.TrackingID: "shop:/PersistentVolumeClaim:" + a.name + "/data"})
	question := func(existing, missing []*kube.Object) string {
		return fmt.Sprint(must(syncpause.ForClaims(a.t.Context(), a.api, existing, missing))(a.t).Question(nil))
	}
	a.add("shop", pruning, claimInGit)
	a.says(question(claims, nil)+question(nil, claims), "[][]")
	a.add("shop", pruning, claimPruned)
	a.says(question(claims, nil), "pauses them")
	a.add("shop", pruning)
	a.says(question(nil, claims), "pauses them")
	a.add("shop", "{selfHeal: true}")
	claims[0].SetLabels(map[string]string{"helm.toolkit.fluxcd.io/name": "store", "helm.toolkit.fluxcd.io/namespace": "apps"})
	a.says(question(nil, claims), "!Argo CD", "flux suspend helmrelease --namespace apps store")
}

func (a *argo) knowsWhatTakesAClaimAlong() {
	a.add("root", pruning, childInGit)
	a.add("shop", pruning, claimInGit)
	a.restored()
	a.apply("helm", "{apiVersion: example.org/v1, kind: Ledger, metadata: {name: orders}}")
	a.own(ledger, dataClaim)
	for _, object := range []string{"Namespace " + a.name, "Ledger orders", "CustomResourceDefinition ledgers.example.org"} {
		a.commit("shop", object+" lacking")
		a.resumes(a.patient(), "shop: "+strings.Fields(object)[0])
	}
	a.commit("shop", claimPruned)
	a.commit("root", "Application shop lacking")
	a.edit(application+"shop", "metadata: {finalizers: [resources-finalizer.argocd.argoproj.io]}")
	a.resumes(a.patient(), "root: Application")
	a.edit(dataClaim, "metadata: {annotations: {"+argocd.SyncOptions+": 'Prune=false, Delete=false'}}")
	a.commit("shop", claimPruned, "Namespace "+a.name+" lacking")
	a.edit(application+"shop", "metadata: {finalizers: null}")
	a.edit("v1 Namespace "+a.name, "metadata: {annotations: {"+argocd.SyncOptions+": Prune=false}}")
	a.resumes(a.patient(), "root, shop")
}

func (a *argo) resumesNothingUnchecked() {
	a.add("shop", pruning, claimInGit)
	a.restored()
	a.git.Store("shop", "{sync: {status: Unknown}, conditions: [{type: ComparisonError, message: 'https://me:sesame@git.example.org'}]}")
	a.resumes(a.patient(), "shop: Argo CD cannot compare it with git: https://***@git.example.org")
	a.add("shop", pruning, claimInGit)
	a.git.Delete("shop")
	a.resumes(argocd.Switch{API: a.api}, "shop: Argo CD has not compared it within 0s")
}

func (a *argo) leavesAPauseByHand() {
	a.add("shop", pruning, claimInGit)
	a.restored()
	before := must(a.patient().Look(a.t.Context()))(a.t)
	a.commit("shop", claimPruned)
	for i, enabled := range []string{"true", "false"} {
		a.edit(application+"shop", "spec: {syncPolicy: {automated: {enabled: "+enabled+"}}}")
		a.resumes(a.patient(), "")
		if pruned := must(before.Unjudged(a.t.Context(), nil))(a.t); len(pruned) != 1-i {
			a.t.Errorf("with enabled: %s, %d claims are said to be pruned", enabled, len(pruned))
		}
	}
}

// The values of a chart are often in the Application, so the correction in git reaches it only through its parent.
func (a *argo) judgesAChildAfterItsParent() {
	a.add("root", "{selfHeal: true}", childInGit)
	a.add("shop", pruning, claimPruned)
	a.restored()
	a.resumes(a.patient(), "shop: PersistentVolumeClaim")
	a.commit("root", "Application shop OutOfSync")
	a.says(a.reclaimPolicy(), "Delete")
	a.resumes(a.patient(), "root, shop: PersistentVolumeClaim")
	a.says(a.reclaimPolicy(), "Retain")
	a.edit("v1 PersistentVolume "+a.name+"-data", "spec: {persistentVolumeReclaimPolicy: Delete}")
	a.commit("root", childInGit)
	a.commit("shop", claimInGit)
	a.resumes(a.patient(), "shop")
	a.says(a.reclaimPolicy(), "Delete")

	a.add("shop", "{prune: true, enabled: true}", claimPruned) // root would end this pause
	a.restored()
	a.resumes(a.patient(), "shop: PersistentVolumeClaim")
	a.commit("shop", claimInGit)
	a.resumes(a.patient(), "shop, root")
	a.says(a.policy("shop")+a.reclaimPolicy(), `"enabled":true`, "Retain")
}

func (a *argo) pausesAnApplicationSet() {
	const set = "argoproj.io/v1alpha1 ApplicationSet all"
	a.apply("helm", "{apiVersion: argoproj.io/v1alpha1, kind: ApplicationSet, metadata: {name: all}}")
	a.add("root", "{}", "ApplicationSet all Synced")
	a.add("shop", pruning, claimInGit)
	a.own(set, application+"shop")
	a.restored()
	a.says(a.json(set), "create-only")
	a.resumes(a.patient(), "root, shop, all")
	a.says(a.json(set)+a.reclaimPolicy(), "!create-only", "Retain")
}

func (a *argo) pausesInASnapshot(paused string) {
	a.add("shop", "{prune: true}", claimInGit)
	a.edit(application+"shop", "{spec: {syncPolicy: {automated: {enabled: true}}}, operation: {sync: {}}, status: {operationState: {phase: Running}}}")
	f := a.snapshot(a.t)
	succeed(a.t, snapshot.Sign(f))
	succeed(a.t, a.keys.Mark(f, "kube-system", "mark", map[string]string{"a": "b"}, time.Now()))
	for _, withData := range []bool{false, true, true} {
		git := must(syncpause.InSnapshot(f, a.keys, withData))(a.t)
		now := a.tree()
		now[0].Status.Sync.Revision = "newer"
		a.says(fmt.Sprint(git.Question(now)), "/shop at abcdabc (now at newer)")
		objects, _, err := snapshot.Objects(f, a.keys, argocd.IsStoredAt)
		succeed(a.t, err)
		shop := must(argocd.ReadStored(objects))(a.t).Tree[0]
		text := string(must(objects[len(objects)-1].MarshalJSON())(a.t))
		if git.Pauses() != withData || shop.PausedByRestore() != withData || shop.Syncing() == withData || !shop.Prunes() ||
			strings.Contains(text, paused) != withData {
			a.t.Errorf("with data %t, the snapshot has %s", withData, text)
		}
	}
	a.edit(application+"shop", "{operation: null, status: {operationState: null}}")
}

func (a *argo) pausesWithoutTheSwitch() {
	a.add("shop", "{prune: true}")
	a.defineArgo("Application", anyFields+", properties: {spec: {"+anyFields+", properties: {syncPolicy: {type: object, "+
		"properties: {automated: {type: object, properties: {prune: {type: boolean}}}}}}}}")
	a.until(func() bool {
		a.edit(application+"shop", "spec: {syncPolicy: {automated: {enabled: true}}}")
		return !strings.Contains(a.policy("shop"), "enabled")
	})
	a.remove(application + "shop") // its field managers may still have the switch
	a.pausesInASnapshot(`"syncPolicy":{}`)
	inFile := a.get(application + "shop")
	a.restored()
	a.says(a.policy("shop"), "!automated")
	a.says(fmt.Sprint(argocd.KeepingPause(inFile, a.get(application+"shop")).Object["spec"]), "!automated", "destination")
	a.commit("shop", claimPruned)
	a.resumes(a.patient(), "shop: PersistentVolumeClaim")
	a.commit("shop", claimInGit)
	a.resumes(a.patient(), "shop")
	a.says(a.policy("shop"), `"automated":{"prune":true}`)
}

func (a *argo) stopsWhatNoSwitchStops() {
	a.add("root", pruning, childInGit)
	a.add("shop", "{enabled: false}", claimInGit)
	a.edit(application+"shop", "{metadata: {finalizers: [resources-finalizer.argocd.argoproj.io]}, operation: {sync: {}}, "+
		"status: {operationState: {phase: Running, retryCount: 1}}}")
	a.restored()
	a.says(a.json(application+"shop"), "Failed", "!bastide/paused")
	a.resumes(a.patient(), "root")
	a.remove(application + "shop")
	_, err := syncpause.ForClaims(a.t.Context(), a.api, nil, []*kube.Object{a.object(dataClaim)})
	a.says(fmt.Sprint(err), "is deleting the Application")
}
