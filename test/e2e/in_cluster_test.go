//go:build linux && soak

package e2e

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"bastide/internal/sim/program"
)

// podShell has the functions of these tests. point lets a day pass, and waits until the pod has taken a point.
const podShell = `k() { bastide door $ENV -- kubectl --namespace kube-system "$@"; }
count() { cat $REGION/bastide-maintain-*.log | grep -c "$1" || true; }
after() { n=$(count "$1"); eval "$2"; until test $(count "$1") -gt $n; do sleep 1; done; }
fault() { curl -fsS $SCW_API_URL/sim/faults --data-binary "events: [$1]" >/dev/null; }
day() { fault '{node: in-paris, event: objects-age, params: {prefix: points/, for: 24h}}'; }
point() { after 'done: take a restore point' day; }
settled() { until bastide status $ENV; do sleep 2; done; bastide plan $ENV --exit-code; }
`

// The pod of an estate with a database and a replica takes points after everything that can happen to it.
func TestMaintainInTheClusterGoesOn(t *testing.T) {
	t.Parallel()
	var mu sync.Mutex
	var heard strings.Builder
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		_, _ = io.Copy(&heard, r.Body)
	}))
	defer receiver.Close()
	p, _ := performOn(t, changed(t, "testdata/estates/data", func(text []byte) []byte {
		return []byte(strings.NewReplacer("points: {", "points: {check: 168h, ",
			"postgres: true}", "postgres: true, copies: {}}\n"+
				"store: {policy: false, bucket: in-paris, "+
				"replica: {endpoint: https://s3.example.net, region: eu-west-1, bucket: copies}}",
			"  values:\n", "  values:\n    ACCESS: {}\n    SECRET: {}\n").Replace(string(text)))
	}))
	step := func(name, lines string) (alerts string) {
		t.Helper()
		t.Log(name)
		inRecords(t, p, "REGION="+p.Stage.Region+"\n"+podShell+lines)
		mu.Lock()
		defer mu.Unlock()
		defer heard.Reset()
		return heard.String()
	}
	quiet := func(name, lines string) {
		t.Helper()
		if alerts := step(name, lines); strings.Contains(alerts, "[critical]") || strings.Contains(alerts, "task-failed") {
			t.Errorf("it woke somebody:\n%s", alerts)
		}
	}
	quiet("an existing estate gets it", `bastide up $ENV --yes; bastide door $ENV -- sh -e fill.sh
		sed -i '/^maintenance:/d' $ENV/estate.yaml
		echo 'maintenance: {inCluster: true, snapshots: true, defragment: true, alerts: {webhook: "`+receiver.URL+`"},
  pod: {every: 4s, replicaKey: {access: "${ACCESS}", secret: "${SECRET}"}}}' >> $ENV/estate.yaml
		printf %s "$BASTIDE_REPLICA_ACCESS_KEY" | bastide secrets set $ENV ACCESS
		printf %s "$BASTIDE_REPLICA_SECRET_KEY" | bastide secrets set $ENV SECRET
		bastide iam $ENV maintain | sh
		after 'done: check the restore point' 'bastide up $ENV --yes'
		test $(count 'done: copy a restore point') = 1; test $(count warning) = 0
		bastide backup check $ENV --from replica; settled`)
	quiet("an upgrade", `bastide upgrade $ENV --yes --to 1.36.3; point; settled`)
	quiet("a rotation", `bastide secrets rotate $ENV --yes; point; settled`)
	step("a restore of its point, with a newer file", `sed -i 's/check: 168h/keep: 5/' $ENV/estate.yaml
		bastide restore $ENV --point latest --confirm staging; bastide door $ENV -- sh -ex check.sh 1; point; settled`)
	step("old settings change nothing", `old=$(k get secret scaleway-maintain -o 'jsonpath={.data.settings}')
		sed -i 's/keep: 5/keep: 6/' $ENV/estate.yaml; bastide up $ENV --yes; point
		k patch secret scaleway-maintain --patch "{\"data\": {\"settings\": \"$old\"}}"
		after 'checks and changes nothing' "fault '{node: in-paris, event: objects-age, params: {prefix: alerts/, for: 1h}}'"
		day; after 'done: take a restore point' 'bastide up $ENV --yes'`)
	if alerts := step("a drill", `bastide rehearse $ENV --restore-drill --offline --speed 20`); strings.Contains(alerts, `"firing"`) {
		t.Errorf("the drill sent alerts:\n%s", alerts)
	}
	alerts := step("its node is lost", `sed -i 's/controlPlane: {count: 1/controlPlane: {count: 3/' $ENV/estate.yaml; bastide up $ENV --yes
		node=$(k get pods --selector app=bastide-maintain -o 'jsonpath={.items[0].spec.nodeName}')
		fault "{node: $node, event: power-loss}"; point; fault "{node: $node, event: power-on}"; settled`)
	if !strings.Contains(alerts, "staging-cp-1") {
		t.Errorf("nobody heard of the lost node:\n%s", alerts)
	}
	step("it is switched off", `sed -i 's/inCluster: true/inCluster: false/' $ENV/estate.yaml; bastide up $ENV --yes
		k wait pods --selector app=bastide-maintain --for delete --timeout -1s
		test -z "$(k get secrets,configmaps,leases,deployments -o name | grep maintain)"
		test "$(scw registry namespace list -o json)" = '[]'; settled`)
}

// A pod on a node that is cut off goes on running while its successor works, and finds that no worker answers.
func TestAPodThatIsCutOffDoesNoHarm(t *testing.T) {
	t.Parallel()
	p, _ := performOn(t, changed(t, "testdata/estates/data", func(text []byte) []byte {
		return []byte(strings.NewReplacer("controlPlane: {count: 1", "controlPlane: {count: 3",
			"inCluster: false", "repair: {rebootAfter: 1s}, pod: {every: 4s}").Replace(string(text)) +
			"store: {bucket: in-paris}\n")
	}))

	t.Log(inRecords(t, p, "REGION="+p.Stage.Region+"\n"+podShell+`set -x
		rules() { curl -fsS $SCW_API_URL/sim/faults --data-binary "$1" >/dev/null; }
		slow='http: [{method: GET, path: "/rdb/v1/regions/*/backups/*", status: 200, body: {status: creating}}]'
		boots() { k get nodes -o 'jsonpath={.items[*].status.nodeInfo.bootID}'; }
		rules "$slow"; bastide up $ENV --yes
		until scw rdb backup list | grep point; do sleep 1; done
		before=$(boots); test -n "$before"
		node=$(k get pods --selector app=bastide-maintain -o 'jsonpath={.items[0].spec.nodeName}')

		# The first pod still has the lock for its dump, so the second leaves the due point.
		cut="events: [{node: $node, event: partition}, {node: $node, event: partition, params: {from: [172.16.0.3]}}]" # the load balancer
		after 'another run holds the lock: take a restore point' 'rules "{$slow, $cut}"'
		test $(pgrep -cf "^[^ ]*bastide maintain $REGION") = 2; test $(count '^> restore-point') = 1
		test $(count 'its own node may be cut off') != 0
		after 'done: take a restore point' 'rules {}'; point
		fault "{node: $node, event: heal}"; settled

		# The gateway leaves the network. A simulated pod does not pass it, so a rule then takes Scaleway's API away.
		link=$(scw vpc-gw gateway-network list -o template='{{ .ID }}')
		after 'problem: gateway-network' "scw vpc-gw gateway-network delete $link"
		after 'the status could not be read' "rules 'http: [{path: \"/*/v*/**\", drop: true}]'"
		rules {}; bastide up $ENV --yes; point; settled

		cat $REGION/bastide-maintain-*.log
		test "$(boots)" = "$before"; test $(count '^> power/') = 0; test $(count 'taken over') = 0`))
}

// Talos lets the pod clear the alarm, but not examine the node afterwards as an admin does.
func TestThePodMendsAFullEtcd(t *testing.T) {
	t.Parallel()
	p, _ := performOn(t, changed(t, "testdata/estates/data", func(text []byte) []byte {
		return []byte(strings.NewReplacer("inCluster: false", "pod: {every: 4s}",
			"defragment: false", "defragment: true").Replace(string(text)))
	}))
	inRecords(t, p, "REGION="+p.Stage.Region+"\n"+podShell+`fault '{node: staging-cp-1, event: etcd-scale, params: {factor: 64}}'
		bastide up $ENV --yes
		pod=$(pgrep -f "^[^ ]*bastide maintain $REGION"); kill -STOP $pod # or it defragments before the alarm
		fault '{node: staging-cp-1, event: etcd-full, params: {deleted: true}}'
		until bastide status $ENV --output json | grep -q '"etcd-full"'; do sleep 1; done
		after 'done: defragment etcd' "kill -CONT $pod"
		settled; cat $REGION/bastide-maintain-*.log; test $(count 'not authorized') = 0; test $(count 'clear the alarm NOSPACE') != 0`)
}

// The real containerd pulls the image, and the real Talos gives the pod its certificate.
func TestMaintainOnRealNodes(t *testing.T) {
	needRealNodes(t)
	program.Need(t, "coredns")
	p, _ := performWith(t, changed(t, "testdata/life", func(text []byte) []byte {
		return []byte(strings.NewReplacer("count: 3", "count: 1", "inCluster: false", "pod: {every: 20s}").
			Replace(withRestorePoints(text)))
	}), "real")
	t.Logf("the estate is in %s, and the consoles and disks are in %s", p.Stage.Env, p.Stage.Region)
	r := &real{p, t, 2}
	r.bastide(0, "up", p.Stage.Env, "--yes")
	r.apply(ledgerObjects)
	t.Log(inRecords(t, p, podShell+`until k logs deployment/bastide-maintain | grep 'take a restore point' | grep 'done:\|failed:'; do sleep 5; done
		k logs deployment/bastide-maintain; bastide backup check $ENV; bastide status $ENV | grep 'it last ran'`))
}
