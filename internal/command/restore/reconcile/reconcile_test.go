package reconcile

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"path"
	"strings"
	"testing"
	"time"

	core "k8s.io/api/core/v1"
	"k8s.io/client-go/kubernetes/scheme"

	"bastide/internal/kube"
	"bastide/internal/scaleway"
)

// world is a restored cluster whose pod is on web-2, while Scaleway has its volume at web-1.
type world struct {
	*Reconciler
	objects map[string]string // the items of each resource
	volume  scaleway.BlockVolume
	servers []string

	mounted []string
	silence error
	off     bool
	asked   func() // is called while the node lists its mounts

	refusal  error
	detached bool
	patches  int
	patched  string // the last patch

	balancer scaleway.Balancer
	listings int
}

const (
	attachment = `{"spec": {"nodeName": "web-1", "source": {"persistentVolumeName": "data"}}}`
	unique     = "kubernetes.io/csi/csi.scaleway.com^zone/id"
)

func newWorld(t *testing.T) *world {
	w := &world{asked: func() {}, servers: []string{"172.16.0.8"},
		volume: scaleway.BlockVolume{ID: "id", Zone: "zone", Name: "shop-pvc-1", Server: "one", Node: "web-1", OfDriver: true, Size: 6 << 30}}
	w.objects = map[string]string{
		"persistentvolumes": `{"metadata": {"name": "data"}, "status": {"phase": "Bound"},
			"spec": {"csi": {"driver": "csi.scaleway.com", "volumeHandle": "zone/id"}, "claimRef": {"namespace": "a", "name": "b"}}}`,
		"pods": `{"metadata": {"namespace": "a"}, "spec": {"nodeName": "web-2", "volumes": [{"persistentVolumeClaim": {"claimName": "b"}}]}}`,
		"nodes": `{"metadata": {"name": "web-1"}, "status": {"volumesInUse": []}}, {"metadata": {"name": "web-2"},
			"status": {"conditions": [{"type": "Ready", "status": "True"}], "addresses": [{"type": "InternalIP", "address": "172.16.0.8"}]}}`,
		"services": `{"metadata": {"namespace": "a", "name": "site", "annotations": {"` + balancerAnnotation + `id": "zone/id"}},
			"spec": {"type": "LoadBalancer"}, "status": {"loadBalancer": {"ingress": [{}]}}}`,
	}

	api := httptest.NewServer(http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPatch {
			patch, _ := io.ReadAll(r.Body)
			w.patched = string(patch)
			w.patches++
		}
		if r.Method == http.MethodPost {
			created, _ := io.ReadAll(r.Body)
			w.objects[path.Base(r.URL.Path)] = string(created)
		}
		out.Header().Set("Content-Type", "application/json")
		_, _ = io.WriteString(out, `{"items": [`+w.objects[path.Base(r.URL.Path)]+`]}`)
	}))
	t.Cleanup(api.Close)

	w.Reconciler = &Reconciler{cloud: w, notice: func(string) {}, hasDriver: true, hasController: true, firstSeen: map[string]time.Time{},
		addresses: map[string]netip.Addr{"web-2": netip.MustParseAddr("172.16.0.8")},
		connect:   func() (*kube.Client, error) { return kube.New(api.URL, api.Client().Transport, time.Hour) },
		node:      func(string) holder { return w }}
	return w
}

func (w *world) MountPoints(context.Context) ([]string, error) {
	w.asked()
	return w.mounted, w.silence
}

func (w *world) Reboot(context.Context) error {
	w.mounted = nil
	return nil
}

func (w *world) Volumes(context.Context) (map[string]scaleway.BlockVolume, error) {
	return map[string]scaleway.BlockVolume{"id": w.volume}, nil
}

func (w *world) ServerIsOff(context.Context, scaleway.BlockVolume) bool { return w.off }

func (w *world) BackendServers(context.Context, string) ([]string, error) { return w.servers, nil }

func (w *world) Detach(context.Context, scaleway.BlockVolume) error {
	w.detached = true
	return w.refusal
}

func (w *world) edit(resource, from, to string) {
	w.objects[resource] = strings.Replace(w.objects[resource], from, to, 1)
}

func (w *world) mount(at string) { w.mounted = []string{"/var", "/var/lib/kubelet/" + at} }

func TestAVolumeIsDetachedOnlyWhenNothingWritesToIt(t *testing.T) {
	const moving, waiting, agreed = "still attached to web-1", "has not ended", ""
	silence := errors.New("no answer")
	staged := fmt.Sprintf("plugins/kubernetes.io/csi/csi.scaleway.com/%x/globalmount", sha256.Sum256([]byte("zone/id")))

	for name, c := range map[string]struct {
		change   func(*world)
		detached bool
		says     string
	}{
		"unmounted":             {func(w *world) { w.mount("pods/u/volumes/kubernetes.io~csi/other/mount") }, true, moving},
		"mounted in a pod":      {func(w *world) { w.mount("pods/u/volumes/kubernetes.io~csi/data/mount") }, false, waiting},
		"staged":                {func(w *world) { w.mount(staged) }, false, waiting},
		"in use":                {func(w *world) { w.edit("nodes", "[]", `["`+unique+`"]`) }, false, waiting},
		"a silent node":         {func(w *world) { w.silence = silence }, false, "node replace"},
		"a stopped server":      {func(w *world) { w.silence, w.off = silence, true }, true, moving},
		"silent and not needed": {func(w *world) { w.silence, w.objects["pods"] = silence, "" }, false, "does not answer"},
		"not needed":            {func(w *world) { w.objects["pods"] = "" }, true, moving},
		"its pod is there":      {func(w *world) { w.edit("pods", "web-2", "web-1") }, false, "not attached to web-1"},
		"Kubernetes knows":      {func(w *world) { w.objects["volumeattachments"] = attachment }, false, agreed},
		"a pod comes meanwhile": {func(w *world) { w.asked = func() { w.objects["volumeattachments"] = attachment } }, false, moving},
		"a newer volume":        {func(w *world) { w.objects["persistentvolumes"] = "" }, true, "shop-pvc-1"},
		"a user's own volume":   {func(w *world) { w.objects["persistentvolumes"], w.volume.OfDriver = "", false }, false, agreed},
		"at a foreign server":   {func(w *world) { w.volume.Node = "" }, false, "not attached to web-2"},
		"at no server":          {func(w *world) { w.volume.Node, w.volume.Server = "", "" }, false, "not attached to web-2"},
		"a newer raw device": {func(w *world) {
			w.objects["persistentvolumes"] = ""
			w.mount("plugins/kubernetes.io/csi/volumeDevices/publish/pvc-1/u")
		}, false, waiting},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			c.change(w)

			left, err := w.compare(t.Context())
			if err != nil || w.detached != c.detached || (len(left) == 0) != (c.says == agreed) || !strings.Contains(fmt.Sprint(left), c.says) {
				t.Errorf("detached: %t, left: %v, %v", w.detached, left, err)
			}
		})
	}
}

func TestAPodThatComesToItsVolumeGetsAnAttachment(t *testing.T) {
	w := newWorld(t)
	w.edit("pods", "web-2", "web-1")

	name := fmt.Sprintf("csi-%x", sha256.Sum256([]byte("zone/idcsi.scaleway.comweb-1")))
	if err := errors.Join(w.ReadBack(t.Context())); err != nil || !strings.Contains(w.objects["volumeattachments"], name) {
		t.Error(err, w.objects["volumeattachments"])
	}
}

func TestAVolumeThatWaitsForADeletedServerIsLeftToUp(t *testing.T) {
	w := newWorld(t)
	w.volume.Server, w.volume.Node = "", ""
	w.objects["volumeattachments"] = `{"spec": {"nodeName": "web-2", "source": {"persistentVolumeName": "data"}},
		"status": {"attachError": {"message": "resource instance_server with ID old is not found"}}}`

	left, err := w.moveVolumes(t.Context())

	if err != nil || len(left) != 1 || !left[0].lasting || !strings.Contains(left[0].advice.Text, "bastide up") {
		t.Errorf("got %+v (%v), want no long wait, and up as the advice", left, err)
	}
}

func TestASilentNodeFailsARestoreOnlyIfAPodNeedsItsVolume(t *testing.T) {
	w := newWorld(t)
	w.silence = errors.New("no answer")

	for _, needed := range []bool{true, false} {
		if left, err := w.compare(t.Context()); err != nil || (w.report(left) != nil) != needed {
			t.Error(needed, left, err)
		}
		w.objects["pods"] = ""
	}
}

func TestALongWaitNamesItsReasonOnce(t *testing.T) {
	w := newWorld(t)
	w.refusal = errors.New("denied")
	said := ""
	w.notice = func(text string) { said += text }

	for minute, want := range []int{0, 1, 1} {
		left, err := w.compare(t.Context())
		if err != nil {
			t.Fatal(minute, err)
		}

		w.explainWait(left, time.Unix(int64(minute)*60, 0))
		if strings.Count(said, "still attached to web-1: denied") != want {
			t.Error(minute, said)
		}
	}
}

func TestAStaleLoadBalancerIsSetAgainOnceTheNodesAreRight(t *testing.T) {
	w := newWorld(t)
	w.objects["volumeattachments"], w.servers = attachment, []string{"172.16.0.9"}
	want := func(text string, patches int) {
		t.Helper()
		if left, err := w.compare(t.Context()); err != nil || !strings.Contains(fmt.Sprint(left), text) || w.patches != patches {
			t.Errorf("after %d patches: %v, %v", w.patches, left, err)
		}
	}

	w.edit("nodes", "0.8", "0.9")
	want("web-2 has the address 172.16.0.9", 0)
	w.edit("nodes", "0.9", "0.8")
	want("a/site leads to 172.16.0.9", 1)
	want("a/site leads to 172.16.0.9", 1)

	w.servers = []string{"172.16.0.8"}
	if err := errors.Join(w.ReadBack(t.Context())); err != nil {
		t.Error(err)
	}
}

func TestTheSnapshotGetsWhatScalewayHas(t *testing.T) {
	const (
		attached = "apiVersion: storage.k8s.io/v1\nkind: VolumeAttachment\nspec: {source: {persistentVolumeName: data}, nodeName: "
		node     = "apiVersion: v1\nkind: Node\nmetadata: {annotations: {provided: 172.16.0.9}, name: "
		claim    = "apiVersion: v1\nkind: PersistentVolumeClaim\nstatus: {capacity: {storage: 5Gi}}\nspec: {volumeName: data, resources: "
	)
	w := newWorld(t)
	volumes := presentVolumes{"data": {BlockVolume: w.volume, handle: "zone/id"}}

	for _, c := range []struct {
		object, word string
		times        int
	}{
		{attached + "web-1}", "data", 1},
		{attached + "web-2}", "data", 0},
		{attached + "web-1}\nmetadata: {deletionTimestamp: 2026-01-01T00:00:00Z}", "data", 0},
		{node + "web-1}", unique, 2},
		{node + "web-2}\nstatus: {volumesInUse: [" + unique + "], volumesAttached: [{name: " + unique + "}]}", unique, 0},
		{node + "web-2}\nstatus: {addresses: [{type: InternalIP, address: 172.16.0.9}]}", "172.16.0.8", 2},
		{claim + "{requests: {storage: 5Gi}}}", "6Gi", 1},
		{claim + "{requests: {storage: 6Gi}}}", "5Gi", 1},
		{"apiVersion: v1\nkind: PersistentVolume\nmetadata: {name: data}\nspec: {capacity: {storage: 5Gi}}", "6Gi", 1},
	} {
		o, _, err := scheme.Codecs.UniversalDeserializer().Decode([]byte(c.object), nil, nil)
		if err != nil {
			t.Fatal(err)
		}
		if n, isNode := o.(*core.Node); isNode {
			w.correctAddress(n)
		}
		if !volumes.edit(o) {
			o = nil
		}

		got, _ := json.Marshal(o)
		if strings.Count(strings.ReplaceAll(string(got), "metadata", ""), c.word) != c.times {
			t.Errorf("want %s %d times in %s", c.word, c.times, got)
		}
	}
}

func TestADeadWorkerThatHoldsAVolumeIsAskedOnce(t *testing.T) {
	w := newWorld(t)
	w.dead = []string{"web-1"}
	w.silence = errors.New("no answer")
	questions := 0
	w.asked = func() { questions++ }

	failure, err := w.ReadBack(t.Context())

	if err != nil || questions != 1 || w.detached || !strings.Contains(fmt.Sprint(failure), "web-1, which does not answer") {
		t.Errorf("%d questions, detached: %t, %v, %v", questions, w.detached, failure, err)
	}
}

func TestADeadWorkerThatIsReadyInTheSnapshotIsNotAwaited(t *testing.T) {
	w := newWorld(t)
	w.dead = []string{"web-2"}
	w.volume.Node, w.volume.Server = "", ""
	w.addresses["web-2"] = netip.MustParseAddr("172.16.0.9")

	if left, err := w.compare(t.Context()); err != nil || len(left) > 0 {
		t.Error(left, err)
	}
}
