//go:build cluster || soak

package addons

import (
	"context"
	"fmt"

	"bastide/internal/addons/profile"
	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// withClaim returns a Deployment that mounts a claim of the same name.
func withClaim(name string) string {
	return fmt.Sprintf(`{apiVersion: apps/v1, kind: Deployment, metadata: {name: %[1]s, namespace: default}, spec: {
  selector: {matchLabels: {app: %[1]s}}, template: {metadata: {labels: {app: %[1]s}}, spec: {
    containers: [{name: c, image: c}], volumes: [{name: data, persistentVolumeClaim: {claimName: %[1]s}}]}}}}`, name)
}

// spoil gives a manifest a typo, and reads the file as a restore does from then on.
func (b *bench) spoil(name string) {
	b.write(name+".yaml", `kind: "ConfigMap`)
	b.partial = &Partial{}
	b.facts = noFacts
}

func unreadAddOnIsLeftAlone(b *bench) {
	b.manifest("site", siteSettings)
	b.up()
	b.spoil("site")

	b.says(b.plan(), "site.yaml", "!is deleted")

	l, _, _ := b.survey(b.t.Context())
	known := must(readInventories(b.t.Context(), b.api))(b.t)
	if old := known.left("site", l.Wanted.all); len(old) > 0 {
		b.t.Errorf("these objects would be pruned: %v", old)
	}
}

func claimsOfAnUnreadAddOn(b *bench) {
	b.manifest("site", withClaim("unread"))
	b.up()

	l, _, live := b.survey(b.t.Context())
	b.estate.Maintenance.InCluster = true
	b.estate.Maintenance.Pod.Image = "example.org/bastide:1"
	whole := must(read(b.estate, profile.Facts{}))(b.t)
	want := podSettingsIn(b.estate, findAddOn(whole, estate.MaintainName).objects)

	b.spoil("site")
	l.Partial = b.partial
	l.Facts = b.facts
	must(l.Observe(b.t.Context(), &blueprint.Graph{}, plan.Live{}))(b.t) // before etcd starts
	if have := must(l.PodSettingsToApply(b.t.Context(), live))(b.t); have != want || have == l.PodSettings() {
		b.t.Errorf("the pod gets the settings %s, want %s with the claim", have, want)
	}

	succeed(b.t, b.api.Delete(b.t.Context(), "/apis/apps/v1/namespaces/default/deployments/unread"))
	_, err := l.PodSettingsToApply(b.t.Context(), live)
	b.says(fmt.Sprint(err), "unknown which claims the add-on site uses")
}

func abandonedPodIsNotAwaited(b *bench) {
	pod := must(manifestOf(`{apiVersion: v1, kind: List, items: [
  {apiVersion: v1, kind: ServiceAccount, metadata: {name: stuck, namespace: default}},
  {apiVersion: v1, kind: Pod, metadata: {name: stuck, namespace: default, labels: {app: stuck}},
    spec: {nodeName: web-1, serviceAccountName: stuck, containers: [{name: c, image: c}]}}]}`))(b.t)
	for _, o := range pod {
		must(b.api.Apply(b.t.Context(), o, kube.Applying{}))(b.t)
	}
	b.manifest("site", withClaim("stuck"))
	b.stalls = "stuck"

	for dead, waits := range map[string]bool{"web-1": false, "web-2": true} {
		ctx, cancel := context.WithCancel(b.t.Context())
		b.said = func(string) { cancel() }
		l, _, live := b.survey(ctx)
		l.Abandoned = []string{dead}

		if _, err := l.Apply(ctx, plan.Action{Step: blueprint.Step{Name: "site"}}, live); (err != nil) != waits {
			b.t.Errorf("without %s, Apply returns %v", dead, err)
		}
		cancel()
	}
}
