//go:build linux && soak

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	blockapi "github.com/scaleway/scaleway-sdk-go/api/block/v1"
	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"

	"bastide/internal/sim/program"
)

// ledgerObjects run one container with a volume. It ends when it finds /tmp/end, which its successor does not inherit.
const ledgerObjects = `apiVersion: v1
kind: Namespace
metadata: {name: shop}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: ledger, namespace: shop}
spec:
  selector: {matchLabels: {app: ledger}}
  template:
    metadata: {labels: {app: ledger}}
    spec:
      nodeSelector: {kubernetes.io/hostname: life-worker-1}
      containers:
        - name: ledger
          image: docker.io/library/busybox:1.37.0
          command: [sh, -c, 'trap exit TERM; ls /data; until [ -e /tmp/end ]; do sleep 1; done']
          volumeMounts: [{name: data, mountPath: /data}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
`

// The real kubelet mounts what a restore brings back. Each case has its own point, so it can run alone.
func TestRestoresOnRealNodes(t *testing.T) {
	needRealNodes(t)
	program.Need(t, "coredns")
	program.Need(t, "busybox")
	p, _ := performWith(t, changed(t, "testdata/life", func(text []byte) []byte {
		return []byte(strings.Replace(withRestorePoints(text), "count: 3", "count: 1", 1))
	}), "real")
	t.Logf("the estate is in %s, and the consoles and disks are in %s", p.Stage.Env, p.Stage.Region)
	r := &real{p, t, 2}
	r.bastide(0, "up", p.Stage.Env, "--yes")
	r.apply(ledgerObjects)
	for _, c := range []struct {
		name    string
		restore func(ledger)
	}{{"claim", ledger.restoreClaim}, {"namespace", ledger.restoreNamespace}, {"point", ledger.restorePoint}} {
		r.part(c.name, func(r *real) { ledger{r}.goesBack(c.restore) })
		if t.Failed() {
			t.Log("the storage drivers said:\n" + ledger{r}.driverLogs())
			return
		}
	}
	r.part("old disks", func(r *real) { ledger{r}.outlivesItsServer() })
	r.bastide(0, "plan", p.Stage.Env, "--exit-code")
}

// The only node runs the application, and is lost.
func TestRestoreOnARealControlPlane(t *testing.T) {
	needRealNodes(t)
	program.Need(t, "coredns")
	program.Need(t, "busybox")
	p, _ := performWith(t, changed(t, "testdata/life", func(text []byte) []byte {
		return []byte(strings.NewReplacer("count: 3", "count: 1, workloads: true", "count: 1", "count: 0").
			Replace(withRestorePoints(text)))
	}), "real")

	l := ledger{&real{p, t, 1}}
	l.bastide(0, "up", p.Stage.Env, "--yes")
	l.apply(strings.ReplaceAll(ledgerObjects, "life-worker-1", "life-cp-1"))

	l.goesBack(func(l ledger) {
		l.loseServer("life-cp-1") // a real node cannot be reset
		t.Log(l.bastide(0, "restore", p.Stage.Env, "--point", "latest", "--confirm", "life"))
	})
	t.Log(l.kubectl("describe", "nodes"))
	l.bastide(0, "plan", p.Stage.Env, "--exit-code")
}

// ledger is the pod that keeps numbered files on its volume.
type ledger struct{ *real }

// goesBack fails unless a restore brings back exactly the files of its point, also for the pod's next container.
func (l ledger) goesBack(restore func(ledger)) {
	want := l.write(l.files())
	l.bastide(0, "backup", "create", l.Stage.Env)
	l.write(want)
	restore(l)
	l.reads("after the restore", want)
	pod := l.uid()
	l.shell("shop/ledger-0", "(sleep 1; touch /tmp/end) >/dev/null 2>&1 & touch /tmp/old")
	l.reads("after its restart", want)
	if l.uid() != pod {
		l.t.Error("the pod was replaced, and not only its container")
	}
}

// outlivesItsServer needs no restore: up starts a new server from the worker's disk.
func (l ledger) outlivesItsServer() {
	want := l.write(l.files())
	old := l.deleteServer("life-worker-1")
	l.bastide(0, "up", l.Stage.Env, "--yes")
	if id := l.field("node/life-worker-1", "{.spec.providerID}"); id == "" || strings.Contains(id, old.ID) {
		l.t.Errorf("the new server has the provider ID %q", id)
	}
	l.reads("on the new server", want)
}

func (l ledger) restoreClaim() {
	l.bastide(0, "restore", l.Stage.Env, "--namespace", "shop", "--claim", "data-ledger-0", "--confirm", "life")
}

func (l ledger) restoreNamespace() {
	l.kubectl("delete", "namespace", "shop")
	l.bastide(0, "restore", l.Stage.Env, "--namespace", "shop", "--yes")
}

// restorePoint has a worker that is newer than the point, and one that still has the old mount's records on its disk.
func (l ledger) restorePoint() {
	l.edit("name: worker, count: 1", "name: worker, count: 2")
	l.bastide(0, "up", l.Stage.Env, "--yes")
	mounts := "/var/lib/kubelet/pods/" + l.uid() + "/volumes/kubernetes.io~csi/"
	if len(l.onDisks(mounts+"*")) != 1 {
		l.t.Fatalf("no node has a volume in %s", mounts)
	}
	faults(l.t, l.Play, "events: [{node: life-worker-1, event: power-loss}]")
	l.loseServer("life-cp-1") // a real node cannot be reset
	l.bastide(0, "restore", l.Stage.Env, "--point", "latest", "--confirm", "life")

	// The old volume's unmount can come minutes after the new one's mount. An earlier restart would not notice it.
	l.t.Log("waiting for the kubelet to clean up " + mounts)
	for len(l.onDisks(mounts+"*")) > 0 && !strings.Contains(l.driverLogs(), "NodeUnpublishVolume "+mounts) {
		<-time.After(time.Second)
	}
	l.t.Log("waiting for the storage driver of life-worker-2")
	for l.field("csinode/life-worker-2", "{.spec.drivers[*].name}", "--ignore-not-found") == "" {
		if strings.Contains(l.driverLogs(), "instance-data.json: is a directory") {
			l.t.Fatal("a storage driver has started before the list of servers had its node")
		}
		<-time.After(time.Second)
	}
}

func (l ledger) uid() string {
	return l.field("pod/ledger-0", "{.metadata.uid}", "--namespace", "shop")
}

// write adds two files to those that the volume has, and returns all.
func (l ledger) write(files []string) []string {
	l.t.Helper()
	files = slices.Clone(files)
	for range 2 {
		name := fmt.Sprintf("%03d", len(files)+1)
		l.shell("shop/ledger-0", fmt.Sprintf("echo %s > /data/%s", l.t.Name(), name))
		files = append(files, name+":"+l.t.Name())
	}
	l.reads("after writing", files)
	return files
}

func (l ledger) reads(when string, want []string) {
	l.t.Helper()
	if got := l.files(); !slices.Equal(got, want) {
		l.t.Fatalf("%s, the container reads %v, want %v", when, got, want)
	}
}

// files waits for a container that was not told to end, and returns its files as NAME:CONTENT. It does not ask for
// the pod's status, because a restored one is of the past.
func (l ledger) files() []string {
	l.t.Helper()
	const list = `[ ! -e /tmp/old ] && cd /data && for f in $(ls -A); do echo "$f:$(cat $f)"; done`
	for last := ""; ; <-time.After(2 * time.Second) {
		var problem strings.Builder
		cmd := l.Command(l.t.Context(), "door", l.Stage.Env, "--", program.Need(l.t, "kubectl"),
			"exec", "--namespace", "shop", "ledger-0", "--", "sh", "-c", list)
		cmd.Stderr = &problem
		out, err := cmd.Output()
		if err == nil {
			return strings.Fields(string(out))
		}
		if problem.String() != last {
			last = problem.String()
			l.t.Log("waiting for the container: " + last)
		}
	}
}

// driverLogs are those of the storage drivers on all nodes.
func (l ledger) driverLogs() string {
	var all strings.Builder
	for _, file := range l.onDisks("/var/log/pods/kube-system_scaleway-storage-node-*/scaleway-csi/*.log") {
		text, _ := os.ReadFile(file) // the kubelet deletes old ones
		all.Write(text)
	}
	return all.String()
}

// onDisks finds files below /var on all nodes.
func (r *real) onDisks(pattern string) []string {
	files, err := filepath.Glob(filepath.Join(r.Stage.Region, "volumes", "*", pattern))
	succeeds(r.t, err)
	return files
}

// deleteServer leaves its volumes.
func (r *real) deleteServer(name string) *instance.Server {
	r.t.Helper()
	servers := instance.NewAPI(r.client())
	list, err := servers.ListServers(&instance.ListServersRequest{Name: &name})
	if err != nil || len(list.Servers) != 1 {
		r.t.Fatalf("servers called %s: %+v (%v)", name, list, err)
	}
	server := list.Servers[0]
	pause := 100 * time.Millisecond
	succeeds(r.t, servers.ServerActionAndWait(&instance.ServerActionAndWaitRequest{ServerID: server.ID, Action: instance.ServerActionPoweroff,
		RetryInterval: &pause}))
	succeeds(r.t, servers.DeleteServer(&instance.DeleteServerRequest{ServerID: server.ID}))
	return server
}

// loseServer deletes a server with its disks.
func (r *real) loseServer(name string) {
	r.t.Helper()
	pause := 100 * time.Millisecond
	disks := blockapi.NewAPI(r.client())
	for _, v := range r.deleteServer(name).Volumes {
		_, err := disks.WaitForVolume(&blockapi.WaitForVolumeRequest{VolumeID: v.ID, TerminalStatus: new(blockapi.VolumeStatusAvailable),
			RetryInterval: &pause})
		succeeds(r.t, err)
		succeeds(r.t, disks.DeleteVolume(&blockapi.DeleteVolumeRequest{VolumeID: v.ID}))
	}
}

// withRestorePoints gives the file of testdata/life volumes that go with their claims, and restore points of them.
func withRestorePoints(text []byte) string {
	return strings.Replace(string(text), "backup: {enabled: false}", "backup: {holdAddOns: false}", 1) +
		"  storage: {enabled: true, keepDeleted: never}\n"
}
