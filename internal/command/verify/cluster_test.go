//go:build cluster || soak

package verify

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/gorilla/websocket"
	core "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	"bastide/internal/kube"
)

// cluster is an API server whose pods are the real BusyBox on loopback. A test sets its fields to cause failures.
type cluster struct {
	t       *testing.T
	dir     string
	network string // the first three numbers of its addresses
	port    uint16 // of all that listens
	running sync.WaitGroup

	mu      sync.Mutex
	objects map[string][]byte // by path
	stops   map[string]context.CancelFunc
	created []*core.Pod
	volumes []string // at Scaleway

	opens       []string             // what tenants reach besides their own namespace
	fakeStatus  func(*core.Pod) bool // writes the status of a pod in place of its kubelet
	prelude     string               // of each script
	sandbox     string               // its kernel
	quotaFull   bool                 // of acme
	deadService bool
	keepsVolume bool
	noExec      bool
	offline     bool              // tenants do not even reach themselves
	cilium      map[string]string // what cilium-dbg prints, by its second word
}

const nodeKernel = "6.18.0-talos"

func (c *cluster) put(uri string, object any) {
	text, err := json.Marshal(object)
	if err != nil {
		c.t.Error(err)
	}
	c.objects[uri] = text
}

func refuse(w http.ResponseWriter, err *apierrors.StatusError) {
	status := err.Status()
	status.Kind, status.APIVersion = "Status", "v1"
	w.WriteHeader(int(status.Code))
	_ = json.NewEncoder(w).Encode(status)
}

func (c *cluster) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Type", "application/json")
	uri := r.URL.Path
	if path.Base(uri) == "exec" {
		c.exec(w, r)
		return
	}
	body, _ := io.ReadAll(r.Body)
	c.mu.Lock()
	defer c.mu.Unlock()
	have, there := c.objects[uri]
	switch {
	case r.Method == http.MethodPost:
		c.create(w, uri, body)
	case r.URL.Query().Has("limit"):
		_ = json.NewEncoder(w).Encode(map[string][]json.RawMessage{"items": c.list(uri, r.URL.Query().Get("labelSelector"))})
	case !there:
		refuse(w, apierrors.NewNotFound(schema.GroupResource{Resource: path.Base(path.Dir(uri))}, path.Base(uri)))
	case r.Method == http.MethodPatch:
		var o meta.PartialObjectMetadata
		_ = json.Unmarshal(have, &o)
		_ = json.Unmarshal(body, &o)
		c.put(uri, o)
	case r.Method == http.MethodDelete:
		c.delete(uri)
	default:
		_, _ = w.Write(have)
	}
}

func (c *cluster) list(uri, selector string) (items []json.RawMessage) {
	chosen, _ := labels.Parse(selector)
	for _, at := range slices.Sorted(maps.Keys(c.objects)) {
		var o meta.PartialObjectMetadata
		_ = json.Unmarshal(c.objects[at], &o)
		if in := path.Dir(at); (in == uri || (uri == "/api/v1/pods" && path.Base(in) == "pods")) && chosen.Matches(labels.Set(o.Labels)) {
			items = append(items, c.objects[at])
		}
	}
	return items
}

func (c *cluster) delete(uri string) {
	for at := range c.objects {
		if at != uri && !strings.Contains(at, strings.TrimPrefix(uri, "/api/v1")+"/") {
			continue
		}
		delete(c.objects, at)
		if c.stops[at] != nil {
			c.stops[at]()
		}
		if path.Base(path.Dir(at)) == "persistentvolumeclaims" && !c.keepsVolume {
			c.volumes = slices.DeleteFunc(c.volumes, func(v string) bool { return v == "pvc-"+strings.Split(at, "/")[4] })
		}
	}
}

func isTenant(namespace string) bool {
	return namespace == "acme" || (strings.HasPrefix(namespace, "bastide-verify-") && strings.Count(namespace, "-") == 3)
}

func (c *cluster) create(w http.ResponseWriter, uri string, body []byte) {
	var head meta.PartialObjectMetadata
	_ = json.Unmarshal(body, &head)
	namespace := path.Base(path.Dir(uri))
	at := uri + "/" + head.Name
	switch {
	case c.quotaFull && namespace == "acme":
		refuse(w, apierrors.NewForbidden(schema.GroupResource{}, head.Name, errors.New("exceeded quota: bastide-tenant")))
		return
	case c.objects[at] != nil:
		refuse(w, apierrors.NewAlreadyExists(schema.GroupResource{}, head.Name))
		return
	}
	c.objects[at] = body
	switch path.Base(uri) {
	case "pods":
		p := &core.Pod{}
		_ = json.Unmarshal(body, p)
		c.start(at, p)
	case "services":
		var s core.Service
		var p core.Pod
		_ = json.Unmarshal(body, &s)
		_ = json.Unmarshal(c.objects[kube.Pods.In(namespace).Named(s.Spec.Selector[podLabel])], &p)
		s.Spec.ClusterIP = p.Status.PodIP
		if c.deadService {
			s.Spec.ClusterIP = c.network + unused
		}
		c.put(at, s)
	case "persistentvolumeclaims":
		head.UID = types.UID(namespace)
		head.Namespace = namespace
		c.volumes = append(c.volumes, "pvc-"+namespace)
		c.put(at, head)
	}
	_, _ = w.Write(c.objects[at])
}

// start plays the scheduler and the kubelet. The script gets its own files in place of those of a container.
func (c *cluster) start(at string, p *core.Pod) {
	c.created = append(c.created, p)
	p.Spec.NodeName = "test-w-1"
	if a := p.Spec.Affinity; a != nil && a.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution != nil && p.Name == "service" {
		p.Spec.NodeName = "test-cp-1"
	}
	p.Status = core.PodStatus{Phase: core.PodRunning, PodIP: fmt.Sprintf("%s.%d", c.network, 20+len(c.created)),
		Conditions: []core.PodCondition{{Type: core.PodReady, Status: core.ConditionTrue}}}
	defer func() { c.put(at, p) }()
	if c.fakeStatus != nil && c.fakeStatus(p) {
		return
	}
	dir := filepath.Join(c.dir, p.Status.PodIP)
	if err := os.Mkdir(dir, 0o700); err != nil {
		c.t.Error(err)
	}
	argv := slices.Clone(p.Spec.Containers[0].Command)
	prelude := c.prelude
	if strings.HasSuffix(strings.TrimRight(p.Name, "-0123456789"), "server") {
		argv[len(argv)-1] = fmt.Sprintf("%s:%d", p.Status.PodIP, c.port)
	}
	if p.Spec.RuntimeClassName != nil {
		prelude += "uname() { echo " + c.sandbox + "; }\n"
	}
	if isTenant(p.Namespace) { // its policy
		open := slices.Clone(c.opens)
		for _, other := range c.created {
			if other.Namespace == p.Namespace && !c.offline {
				open = append(open, other.Status.PodIP)
			}
		}
		prelude += `nc() { case " ` + strings.Join(open, " ") + ` " in *" $3 "*) command nc "$@" ;; *) return 1 ;; esac; }` + "\n"
	}
	argv[2] = prelude + strings.NewReplacer(resultFile, dir+"/result", "/etc/resolv.conf", c.dir+"/resolv.conf", "/scratch", dir, "/volume",
		dir).Replace(argv[2])
	ctx, stop := context.WithCancel(context.Background())
	c.stops[at] = stop
	cmd := c.busybox(ctx, argv)
	for _, v := range p.Spec.Containers[0].Env {
		cmd.Env = append(cmd.Env, v.Name+"="+v.Value)
	}
	done := p.DeepCopy()
	c.running.Go(func() {
		err := cmd.Run()
		message, _ := os.ReadFile(dir + "/result")
		c.mu.Lock()
		defer c.mu.Unlock()
		finish(done, string(message))
		if err != nil {
			done.Status.Phase = core.PodFailed
		}
		if c.objects[at] != nil {
			c.put(at, done)
		}
	})
}

func finish(p *core.Pod, message string) {
	p.Status.Phase, p.Status.Conditions = core.PodSucceeded, nil
	p.Status.ContainerStatuses = []core.ContainerStatus{
		{Name: container, State: core.ContainerState{Terminated: &core.ContainerStateTerminated{Message: message}}},
	}
}

func (c *cluster) busybox(ctx context.Context, argv []string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, filepath.Join(c.dir, "bin", argv[0]), argv[1:]...)
	cmd.Env = []string{"PATH=" + filepath.Join(c.dir, "bin")}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	return cmd
}

type writerFunc func([]byte) (int, error)

func (f writerFunc) Write(p []byte) (int, error) { return f(p) }

func (c *cluster) exec(w http.ResponseWriter, r *http.Request) {
	if c.noExec {
		refuse(w, apierrors.NewServiceUnavailable("no kubelet answers"))
		return
	}
	socket, err := (&websocket.Upgrader{Subprotocols: []string{"v5.channel.k8s.io"}}).Upgrade(w, r, nil)
	if err != nil {
		c.t.Error(err)
		return
	}
	defer func() { _ = socket.Close() }()
	send := func(stream byte, text []byte) (int, error) {
		return len(text), socket.WriteMessage(websocket.BinaryMessage, append([]byte{stream}, text...))
	}
	_, _ = send(1, nil)
	status := `{"status":"Success"}`
	if argv := r.URL.Query()["command"]; argv[0] == "cilium-dbg" {
		_, _ = send(1, []byte(c.cilium[argv[2]]))
	} else {
		ctx, stop := context.WithCancel(context.Background())
		defer stop()
		cmd := c.busybox(ctx, argv)
		cmd.Stdout = writerFunc(func(p []byte) (int, error) { return send(1, p) })
		input, _ := cmd.StdinPipe()
		go func() {
			defer stop()
			for _, message, err := socket.ReadMessage(); err == nil; _, message, err = socket.ReadMessage() {
				_, _ = input.Write(message[1:])
			}
		}()
		if cmd.Run() != nil {
			status = `{"status":"Failure","message":"non-zero exit code"}`
		}
	}
	_, _ = send(3, []byte(status))
}
