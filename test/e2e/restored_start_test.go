//go:build soak

package e2e

import (
	"strings"
	"testing"
)

// A restored cluster runs before bastide applies its add-ons, and for as long as nobody continues a killed restore.
func TestARestoredClusterStartsRight(t *testing.T) {
	t.Parallel()
	p, e := performOn(t, changed(t, "testdata/estates/data", func(text []byte) []byte {
		return []byte(strings.NewReplacer("count: 2", "count: 1",
			"  storage:", "  cloudController: {enabled: true}\n  storage:",
			"postgres: true}", "postgres: true, copies: {}}\n"+
				"store: {policy: false, bucket: in-paris, "+
				"replica: {endpoint: https://s3.example.net, region: eu-west-1, bucket: copies}}",
		).Replace(string(text)))
	}))
	run := func(t *testing.T, lines string) string {
		t.Helper()
		return inRecords(t, p, `k() { bastide door $ENV -- kubectl "$@"; }; `+lines)
	}
	killAtBootstrap := func(t *testing.T, args []string) {
		t.Helper()
		if !strike(t, p, kill{1, "after", "/talos/*/Bootstrap"}, args...).killed {
			t.Fatal("the restore was not killed")
		}
	}
	const awaitBalancer = `k wait service/shop --for 'jsonpath={.status.loadBalancer.ingress}' --timeout -1s`
	run(t, `bastide up $ENV --yes; bastide door $ENV -- sh -e fill.sh
		k create service loadbalancer shop --tcp 80; `+awaitBalancer+`
		bastide backup create $ENV; bastide backup copy $ENV`)

	t.Run("a point, after a power loss and with a newer worker", func(t *testing.T) {
		run(t, `sed -i 's/name: web, count: 1/name: web, count: 2/' $ENV/estate.yaml; bastide up $ENV --yes`)
		faults(t, p, `events: [{node: staging-web-1, event: power-loss}]`)
		pods := run(t, `bastide restore $ENV --point latest --confirm staging >/dev/null; k get pods -A`)
		if strings.Contains(pods, "FailedMount") || strings.Contains(pods, "CrashLoopBackOff") {
			t.Fatalf("some pods cannot start:\n%s", pods)
		}
		run(t, `k wait pod/store-0 pod/store-1 --for condition=Ready --timeout -1s; bastide status $ENV`)
	})

	t.Run("etcd alone, with newer servers and keys", func(t *testing.T) {
		advice := run(t, `scw instance server delete $(scw instance server list -o template={{.ID}}) force-shutdown=true with-volumes=none
			bastide doctor $ENV || true`)
		if strings.Contains(advice, "--delete-data") {
			t.Errorf("doctor gives up a cluster whose disks are left:\n%s", advice)
		}
		run(t, `bastide up $ENV --yes
			scw iam api-key delete $(k get -n kube-system secret scaleway-storage -o 'jsonpath={.data.SCW_ACCESS_KEY}' | base64 -d)
			bastide iam $ENV storage | sh; bastide up $ENV --yes`)
		question := run(t, `bastide restore $ENV || true`)
		if strings.Contains(question, "kube-system/scaleway-storage") {
			t.Errorf("the old key seems to come back:\n%s", question)
		}
		restore := []string{"restore", p.Stage.Env, "--confirm", e.Name}
		killAtBootstrap(t, append(restore, "--snapshot", "latest"))
		run(t, `until k get nodes; do sleep 1; done`)
		play(t, p, 0, restore...)
		run(t, `k wait volumeattachment --all --for 'jsonpath={.status.attached}=true' --timeout -1s
			bastide status $ENV; bastide plan $ENV --exit-code`)
	})

	t.Run("a rebuild that is killed when etcd starts", func(t *testing.T) {
		run(t, `scw instance server stop --wait $(scw instance server list -o template={{.ID}})
			sed -i 's/fr-par/nl-ams/g; s/in-paris/in-amsterdam/' $ENV/estate.yaml; bastide iam $ENV | sh`)
		seen := len(changes(t, p))
		wantParisUnchanged := func() {
			t.Helper()
			for _, l := range changes(t, p)[seen:] {
				if strings.Contains(l.Path, "fr-par") || strings.Contains(l.Path, "in-paris") {
					t.Fatalf("the old estate got %s %s", l.Method, l.Path)
				}
			}
		}
		rebuild := []string{"restore", p.Stage.Env, "--rebuild", "in-paris", "--confirm", e.Name}
		killAtBootstrap(t, rebuild)
		programs := run(t, `until k get -n kube-system deployments,cronjobs,pods -o yaml 2>/dev/null; do sleep 1; done`)
		if strings.Contains(programs, "fr-par") {
			t.Fatalf("a controller or job starts with the old region:\n%s", programs)
		}
		id := run(t, awaitBalancer+`
			k create -n kube-system job now --from cronjob/etcd-backup
			k wait -n kube-system job/now --for condition=Complete --timeout -1s
			k get service shop -o 'jsonpath={.metadata.annotations}'`)
		if !strings.Contains(id, `loadbalancer-id":"nl-ams-1/`) {
			t.Errorf("the Service has no load balancer in Amsterdam:\n%s", id)
		}
		wantParisUnchanged()
		play(t, p, 0, rebuild...)
		run(t, `bastide door $ENV -- sh -ex check.sh 1; bastide status $ENV; bastide plan $ENV --exit-code`)
		wantParisUnchanged()
	})
}
