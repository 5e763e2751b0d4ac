//go:build cluster || soak

package verify

import (
	"context"
	"errors"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	core "k8s.io/api/core/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/command/verify/policies"
	"bastide/internal/edge"
	"bastide/internal/estate"
	"bastide/internal/kube"
)

func (b *fixture) wants(text string, patterns ...string) {
	b.t.Helper()
	for _, p := range patterns {
		if pattern, not := strings.CutPrefix(p, "!"); regexp.MustCompile("(?m)"+pattern).MatchString(text) == not {
			b.t.Errorf("want %q in\n%s", p, text)
		}
	}
}

func TestASoundClusterPasses(t *testing.T) {
	b := newFixture(t)
	text := b.verdict(b.newRun())
	b.wants(text, "!^(failed|unable)", "^passed pod:", "^passed dns:", "^passed dns of a tenant:",
		"^passed service: a pod on test-cp-1 reached one on test-w-1",
		"^passed volume:", "^passed edge: example.com from here: .*status 404", "^passed edge: example.com from a pod: .*status 404",
		"^passed edge: example.com in DNS", "^passed sandbox: .*4.4.0.*"+nodeKernel)
	for _, who := range []string{"a new tenant", "tenant acme"} { // admission, network policies and seven ways
		if n := strings.Count(text, "passed "+who+": "); n != 9 {
			t.Errorf("%s has %d results:\n%s", who, n, text)
		}
	}
	if left := b.left(); len(left) > 0 {
		t.Errorf("left: %v", left)
	}
	for _, p := range b.created {
		words := strings.Join(p.Spec.Containers[0].Command, " ")
		if p.Spec.ActiveDeadlineSeconds == nil || strings.Contains(words, "169.254") || strings.Contains(words, "$$") {
			t.Errorf("the pod %s has the deadline %v, and runs %s", p.Name, p.Spec.ActiveDeadlineSeconds, words)
		}
	}
}

func TestEachCheckCanFail(t *testing.T) {
	all := func(do func(*core.Pod)) func(*fixture) {
		return func(b *fixture) { b.fakeStatus = func(p *core.Pod) bool { do(p); return true } }
	}
	for name, c := range map[string]struct {
		checks string
		harm   func(*fixture)
		want   []string
	}{
		"no container runs": {"", all(func(p *core.Pod) { finish(p, "") }),
			[]string{"!^failed", "!^passed [^ ]*:", "!^passed .*(reach|answers|Cilium on)", "^passed tenant acme: admission",
				"^unable pod: the pod ended without a result", "^unable edge:", "^unable tenants:"}},
		"no container runs, and policies are off": {"", func(b *fixture) {
			all(func(p *core.Pod) { finish(p, "") })(b)
			b.policies.network.Off = []policies.Off{{Policy: "bastide-tenant.acme", Evidence: "does not exist"}}
			b.policies.quota.Off = []policies.Off{{Policy: "ResourceQuota q", Evidence: "does not exist"}}
		}, []string{"^failed tenant acme: network policies: open: bastide-tenant.acme does not exist", "^failed tenant acme: quota: .*ResourceQuota q"}},
		"a full quota": {"tenants", func(b *fixture) { b.quotaFull = true },
			[]string{"!^failed", "^unable tenant acme: network: the quota of acme has no room"}},
		"admission without an answer": {"tenants", func(b *fixture) { b.policies.admission.Unknown = errors.New("a: no answer") },
			[]string{"!^failed", "^unable tenant acme: admission: a: no answer"}},
		"an invented result": {"pod", all(func(p *core.Pod) { finish(p, "begin "+p.Spec.Containers[0].Env[0].Value+"\nkernel 1\nend \n") }),
			[]string{"^unable pod: .*not of this run"}},
		"no image": {"pod edge", all(func(p *core.Pod) {
			p.Status.ContainerStatuses = []core.ContainerStatus{{State: core.ContainerState{Waiting: &core.ContainerStateWaiting{Reason: "ImagePullBackOff"}}}}
		}), []string{"^unable pod: .*--image", "^passed edge: example.com from here", "^unable edge: example.com from a pod",
			"^unable edge: example.com in DNS"}},
		"an image without nc": {"pod", func(b *fixture) {
			b.prelude = `command() { [ "$2" != nc ]; }` + "\n"
		}, []string{"^unable pod: the image lacks nc"}},
		"no name":            {"dns", func(b *fixture) { clear(b.records) }, []string{"^failed dns: .*got no address", "^failed dns of a tenant"}},
		"a dead Service":     {"service", func(b *fixture) { b.deadService = true }, []string{"^failed service: .*refused"}},
		"a read-only volume": {"volume", func(b *fixture) { b.prelude = "cat() { :; }\n" }, []string{"^failed volume:"}},
		"a volume that stays": {"volume", func(b *fixture) {
			b.keepsVolume = true
		}, []string{"^passed volume", "^failed clean-up: .*has not deleted the volume ID"}},
		"no driver": {"volume", func(b *fixture) {
			delete(b.objects, "/apis/storage.k8s.io/v1/csinodes/test-w-1")
		}, []string{"^unable volume: .*no node"}},
		"an unknown authority": {"edge", func(b *fixture) { b.estate.Edge.ACME.Authorities = "" },
			[]string{"^failed .* from here: .*unknown authority", "^failed .* from a pod: .*unknown authority", "^passed .* in DNS"}},
		"another host's certificate": {"edge", func(b *fixture) { b.estate.Edge.Hosts[0].Name = "app.example.test" },
			[]string{"^failed .* from here: .*not app.example.test", "^failed .* from a pod: .*not app.example.test", "^failed .* in DNS: .*no address"}},
		"a stranger in DNS": {"edge", func(b *fixture) {
			b.records[host+"."] += " " + b.network + unused
		}, []string{"^passed .* from a pod", `^failed .* in DNS: .*\.8,`}},
		"a host that is down": {"edge", func(b *fixture) { b.hostState = edge.Down }, []string{"^failed .* from here: no route"}},
		"a dead edge": {"edge", func(b *fixture) {
			_ = b.listeners[edgeAddress].Close()
		}, []string{"^failed .* from here: .*refused", "^failed .* from a pod: .*no answer"}},
		"no exec": {"edge tenants", func(b *fixture) {
			b.noExec = true
		}, []string{"!^failed", "^unable .* from a pod: .*no kubelet", "^unable tenant acme: .*Cilium.*no kubelet"}},
		"the node's kernel": {"sandbox", func(b *fixture) { b.sandbox = nodeKernel }, []string{"^failed sandbox: .*has the kernel of test-w-1"}},
		"no admission": {"tenants", func(b *fixture) {
			b.policies.admission.Off = []policies.Off{{Policy: "a", Evidence: "admits this"}, {Policy: "b", Evidence: "admits that"}}
		}, []string{"^failed tenant acme: admission: open: a admits this; b admits that; `bastide up env` restores"}},
		"an open database": {"tenants", func(b *fixture) {
			b.opens = []string{b.network + databaseAddress}
		}, []string{`^failed tenant acme: .*reached [0-9.]+\.5:`, "!^unable"}},
		"an open node": {"tenants", func(b *fixture) {
			b.opens = []string{b.network + workerAddress}
		}, []string{`^failed a new tenant: .*reached [0-9.]+\.3:`}},
		"an allowed database": {"tenants", func(b *fixture) {
			b.opens, b.estate.Tenants.Allow = []string{b.network + databaseAddress}, []estate.Allow{{To: estate.ToDatabase}}
		}, []string{"!^(failed|unable)", `!\.5:`}},
		"a database that is down": {"tenants", func(b *fixture) { _ = b.listeners[databaseAddress].Close() },
			[]string{`^unable tenant acme: .*\.5:\d+ does not answer an ordinary pod either`, `!^passed .*\.5:`, "!^failed"}},
		"a sandbox without a network": {"tenants", func(b *fixture) { b.offline = true },
			[]string{"^unable tenant acme: .*its own namespace either", "!^passed .*ordinary pod", "!^passed .*answers only"}},
		"only the label": {"tenants", func(b *fixture) {
			b.estate.Tenants.Namespaces = nil
		}, []string{"!^(failed|unable)", "^passed a new tenant: .*answers only its own namespace"}},
		"open metadata": {"tenants", func(b *fixture) { b.cilium["policy"] = `[{"Key": {"Prefixlen": 40, "TrafficDirection": 1}}]` },
			[]string{"^failed tenant acme: .*would pass a packet to 169.254.42.42:80"}},
		"Cilium only audits": {"tenants", func(b *fixture) {
			b.cilium["get"] = strings.Replace(b.cilium["get"], "both", "audit-both", 1)
		}, []string{"^failed .*only audits"}},
		"another form of table": {"tenants", func(b *fixture) {
			b.cilium["policy"] = `[{"key2": {}}]`
		}, []string{"^unable .*does not understand", "!^passed .*Cilium on"}},
	} {
		t.Run(name, func(t *testing.T) {
			b := newFixture(t)
			c.harm(b)
			b.wants(b.verdict(b.newRun(strings.Fields(c.checks)...)), c.want...)
			if left := b.left(); len(left) > 0 && !b.keepsVolume {
				t.Errorf("left: %v", left)
			}
		})
	}
}

func TestAPodThatDoesNotStartFails(t *testing.T) {
	b := newFixture(t)
	b.fakeStatus = func(p *core.Pod) bool {
		p.Status = core.PodStatus{Phase: core.PodPending, Conditions: []core.PodCondition{
			{Type: core.PodScheduled, Status: core.ConditionFalse, Reason: core.PodReasonUnschedulable, Message: "no node has room"}}}
		return true
	}
	r := b.newRun("pod", "dns")
	r.Wait = time.Second
	b.wants(b.verdict(r), "^failed pod: after 1s, .*no node has room", "^unable dns:")
}

// hold keeps the pods with a word in their names from starting, and tells of each.
func (b *fixture) hold(word string) <-chan struct{} {
	held := make(chan struct{}, 16)
	b.fakeStatus = func(p *core.Pod) bool {
		if !strings.Contains(p.Name, word) {
			return false
		}
		held <- struct{}{}
		return true
	}
	return held
}

func TestARunOutlivesAnotherAndCleansUpAfterCtrlC(t *testing.T) {
	b := newFixture(t)
	held := b.hold("reach")
	ctx, interrupt := context.WithCancel(t.Context())
	first := b.newRun("volume", "tenants")
	var running sync.WaitGroup
	running.Go(func() {
		if _, err := first.verify(ctx, must(first.choose(b.estate))); !errors.Is(err, context.Canceled) {
			t.Errorf("after Ctrl-C: %v", err)
		}
	})
	<-held
	<-held
	b.wants(b.verdict(b.newRun("pod", "volume")), "!^(failed|unable)")
	b.wants(strings.Join(b.left(), "\n"), "/acme/pods/bastide-verify-.*-reach", "^pvc-")
	interrupt()
	running.Wait()
	if left := b.left(); len(left) > 0 {
		t.Errorf("left: %v", left)
	}
}

func TestTheNextRunRemovesWhatAKilledOneLeft(t *testing.T) {
	b := newFixture(t)
	killed := b.newRun()
	killed.id = "killed"
	if err := killed.createNamespace(t.Context(), killed.namespace(), map[string]string{}); err != nil {
		t.Fatal(err)
	}
	killed.runChecks(t.Context(), must(killed.choose(b.estate))[:1])
	killed.nodes = []core.Node{{ObjectMeta: meta.ObjectMeta{Name: "test-w-1"}}}
	killed.volume(t.Context())
	must(killed.serve(t.Context(), killed.tenantPods("acme", 0)))
	theirs := meta.ObjectMeta{Name: "shop", Labels: map[string]string{runLabel: "killed"}}
	b.mu.Lock()
	b.put("/api/v1/namespaces/shop", core.Namespace{ObjectMeta: theirs})
	b.put(kube.Pods.In("acme").Named("shop"), core.Pod{ObjectMeta: theirs})
	b.mu.Unlock()
	b.wants(strings.Join(b.left(), "\n"), "/acme/pods/", "^pvc-")

	next := b.newRun("pod")
	next.pace.abandoned = 100 * time.Millisecond
	b.wants(b.verdict(next), "!^(failed|unable)")
	b.wants(strings.Join(b.notices, "\n"), "removing bastide-verify-killed, which a killed run has left")
	if left := b.left(); len(left) > 0 || b.objects["/api/v1/namespaces/shop"] == nil || b.objects[kube.Pods.In("acme").Named("shop")] == nil {
		t.Errorf("left: %v; or it has deleted what has only its label", left)
	}
}

func TestTheEdgeGetsTimeForAYoungOrder(t *testing.T) {
	b := newFixture(t)
	order := func(issuing meta.ConditionStatus) {
		b.mu.Lock()
		defer b.mu.Unlock()
		b.put("/apis/cert-manager.io/v1/namespaces/bastide-edge/certificates/"+host,
			map[string]map[string][]meta.Condition{"status": {"conditions": {{Type: "Issuing", Status: issuing, LastTransitionTime: meta.Now()}}}})
	}
	for issuing, want := range map[meta.ConditionStatus]bool{meta.ConditionTrue: true, meta.ConditionFalse: false} {
		order(issuing)
		r := b.newRun("edge")
		waited := false
		r.notice = func(text string) {
			if strings.Contains(text, "waiting for the edge's certificates") {
				waited = true
				order(meta.ConditionFalse)
			}
		}
		b.wants(b.verdict(r), "^passed edge: example.com from here")
		if waited != want {
			t.Errorf("with Issuing %s, it waited: %t", issuing, waited)
		}
	}
}
