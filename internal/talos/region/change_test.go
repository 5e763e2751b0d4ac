//go:build soak

package region

import (
	"context"
	"crypto/tls"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/talos/config"
	"bastide/internal/talos/reach"
)

// A wrong value of any kind costs one control plane node and no more, the API
// answers all the time, and `up` says which program fails and why. Run again with
// the same value it touches nothing; with the corrected one it mends the node.
// What bastide can judge in the file itself costs none.
func TestAWrongValueCostsOneNode(t *testing.T) {
	w := newWorld(t, nil)
	w.powerOn()
	w.up()
	watch, stop := context.WithCancel(context.Background())
	var client sync.WaitGroup
	endpoint := config.AddressesOf(w.graph, w.estate, w.gateway).Endpoint()
	client.Go(func() { apiAnswers(watch, t, w.dial, endpoint) })
	defer client.Wait()
	defer stop()
	for _, c := range []struct {
		name, part, word string
		set              func(*estate.Kubernetes)
	}{
		{"API server", "kube-apiserver", "event-ttl", func(k *estate.Kubernetes) { k.APIServer.ExtraArgs = map[string]string{"event-ttl": "forever"} }},
		{"audit policy", "kube-apiserver", "would not start", func(k *estate.Kubernetes) {
			k.APIServer.AuditPolicy = w.file("audit.yaml", "apiVersion: audit.k8s.io/v1\nkind: Policy\nrules: [{level: Everything}]\n")
		}},
		{"admission", "kube-apiserver", "would not start", func(k *estate.Kubernetes) {
			k.Admission = []estate.AdmissionPlugin{{Name: "PodSecurity", Configuration: w.file("pods.yaml", "apiVersion: pod-security.admission.config.k8s.io/v1\nkind: PodSecurityConfiguration\ndefaults: {enforce: strictest}\n")}}
		}},
		{"kubelet's configuration", "kubelet", "imageGCHighThresholdPercent", func(k *estate.Kubernetes) {
			k.Kubelet.ExtraConfig = map[string]any{"imageGCHighThresholdPercent": 200}
		}},
		{"API server that refuses every change", "kube-apiserver", "refuses changes", func(k *estate.Kubernetes) {
			k.APIServer.ExtraArgs = map[string]string{"enable-admission-plugins": "AlwaysDeny"}
		}},
		{"etcd", "etcd", "heartbeat-interval", func(k *estate.Kubernetes) { k.Etcd.ExtraArgs = map[string]string{"heartbeat-interval": "often"} }},
		{"controller manager", "kube-controller-manager", "node-monitor-period", func(*estate.Kubernetes) {
			w.patch("cluster: {controllerManager: {extraArgs: {node-monitor-period: soon}}}\n")
		}},
		{"scheduler", "kube-scheduler", "kube-api-burst", func(*estate.Kubernetes) { w.patch("cluster: {scheduler: {extraArgs: {kube-api-burst: many}}}\n") }},
		{"kubelet's flag", "kubelet", "max-pods", func(k *estate.Kubernetes) { k.Kubelet.ExtraArgs = map[string]string{"max-pods": "many"} }},
	} {
		t.Run(c.name, func(t *testing.T) {
			w.t = t
			good := w.estate.Kubernetes
			c.set(&w.estate.Kubernetes)
			err := w.tryRerun()
			if early := c.word == "would not start"; early || err != nil { // no node is touched
				if !early || outcome.CodeOf(err) != outcome.Refused || !strings.Contains(fmt.Sprint(err), c.word) {
					t.Errorf("the file: %v (code %d)", err, outcome.CodeOf(err))
				}
				w.estate.Kubernetes = good
				w.rerun()
				return
			}
			err = w.tryUp()
			if outcome.CodeOf(err) != outcome.Failed || !strings.Contains(fmt.Sprint(err), c.part) || !strings.Contains(fmt.Sprint(err), c.word) {
				t.Errorf("up: %v (code %d); want a failure of %s that names %q", err, outcome.CodeOf(err), c.part, c.word)
			}
			if n := w.changed(); n != 1 {
				t.Errorf("%d control plane nodes have the wrong value, want 1", n)
			}
			w.limits.Patience = patience // the first looks tell enough
			w.rerun()
			err = w.tryUp()
			if outcome.CodeOf(err) != outcome.Refused || !strings.Contains(fmt.Sprint(err), c.part) || !strings.Contains(fmt.Sprint(err), c.word) ||
				w.changed() != 1 {
				t.Errorf("again with the wrong value: %v (code %d); %d control plane nodes have it", err, outcome.CodeOf(err), w.changed())
			}
			if c.part == "kubelet" && w.kept("staging-system-") != 0 {
				t.Error("the worker has the wrong value too")
			}
			w.limits = limits
			w.estate.Kubernetes, w.estate.Talos.Patches.ControlPlane = good, nil
			w.rerun()
			w.up()
			w.settled()
		})
	}
}

// A control plane node that was made again gets the file's configuration first. What
// is wrong in it shows there, and the others keep theirs.
func TestWrongValueOnARecreatedNode(t *testing.T) {
	w := newWorld(t, nil)
	w.powerOn()
	w.up()
	w.farm.PowerOff("staging-cp-2")
	w.powerOnNew("-again", "staging-cp-2")
	w.estate.Kubernetes.APIServer.ExtraArgs = map[string]string{"event-ttl": "forever"}
	w.rerun()
	if err := w.tryUp(); outcome.CodeOf(err) != outcome.Failed || !strings.Contains(fmt.Sprint(err), "event-ttl") {
		t.Errorf("up: %v (code %d)", err, outcome.CodeOf(err))
	}
	if n := w.changed(); n != 1 {
		t.Errorf("%d control plane nodes have the wrong value, want 1", n)
	}
	w.estate.Kubernetes.APIServer.ExtraArgs = nil
	w.rerun()
	w.up()
	w.settled()
}

// With one control plane node a wrong flag stops the only API server. Its kubelet then
// tells Talos nothing new of it, and still each `up` names the flag: the first of all,
// one that changes the node, and the one after.
func TestAWrongFlagOfTheOnlyAPIServerIsNamed(t *testing.T) {
	t.Parallel()
	w := newWorld(t, func(e *estate.Estate) { e.ControlPlane.Count, e.Pools = 1, nil })
	w.powerOn()
	for _, when := range []string{"first up", "changed"} {
		w.estate.Kubernetes.APIServer.ExtraArgs = map[string]string{"event-ttl": "forever"}
		w.limits.Doubt = 5 * time.Second // nothing is corrected yet
		for _, run := range []string{when, when + ", again"} {
			w.rerun()
			if err := w.tryUp(); outcome.CodeOf(err) != outcome.Failed || !strings.Contains(fmt.Sprint(err), "event-ttl") {
				t.Errorf("%s: %v (code %d)", run, err, outcome.CodeOf(err))
			}
		}
		w.estate.Kubernetes.APIServer.ExtraArgs = nil
		w.limits = limits
		w.rerun()
		w.up()
		w.settled()
	}
}

func (w *world) file(name, text string) string {
	path := filepath.Join(w.estate.Dir, name)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		w.t.Fatal(err)
	}
	return name
}

func (w *world) patch(text string) {
	w.estate.Talos.Patches.ControlPlane = []string{w.file("change.yaml", text)}
}

// changed counts the control plane nodes that have the configuration of the file.
func (w *world) changed() int { return w.kept("staging-cp-") }

// kept counts the nodes, by the beginning of their names, that a plan would leave as they are.
func (w *world) kept(names string) int {
	live, err := w.cluster.Observe(context.Background(), w.graph, w.cloud)
	if err != nil {
		w.t.Fatal(err)
	}
	n := 0
	for _, a := range plan.Make(w.graph, live).Actions {
		if strings.HasPrefix(a.Step.ID, "machine/"+names) && a.Op == plan.Keep {
			n++
		}
	}
	return n
}

// apiAnswers asks the API through the load balancer until the context ends. Each
// request is answered: a node that changes gets none.
func apiAnswers(ctx context.Context, t *testing.T, dial reach.Dialer, endpoint string) {
	client := &http.Client{Transport: &http.Transport{DisableKeepAlives: true, TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, DialContext: dial}}
	asked := 0
	for ; ctx.Err() == nil; asked++ {
		request, err := http.NewRequestWithContext(ctx, http.MethodGet, endpoint+"/version", nil)
		if err != nil {
			panic(err)
		}
		response, err := client.Do(request)
		if err == nil {
			_ = response.Body.Close()
		} else if ctx.Err() == nil {
			t.Errorf("request %d: the API does not answer: %v", asked, err)
		}
		select {
		case <-ctx.Done():
		case <-time.After(50 * time.Millisecond):
		}
	}
	t.Logf("%d requests", asked)
}
