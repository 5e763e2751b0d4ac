package edge

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	core "k8s.io/api/core/v1"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

func TestWrongSettingOfTheProxyStaysOnOneNode(t *testing.T) {
	e := newPublicEdge(t, "web-1", "web-2", "web-3")
	slices.Reverse(e.pods) // the order of the API's list does not count
	e.revise(2, false)
	for range 2 {
		err := e.router(instant).RollProxy(t.Context(), e.say)
		wantWords(t, fmt.Sprint(err), "web-1: it has no ready pod of the proxy", "correct that")
		if fmt.Sprint(e.deleted, e.listed) != "[edge-web-1] [192.0.2.2 192.0.2.3]" {
			t.Fatalf("deleted %v, in DNS %v", e.deleted, e.listed)
		}
	}
	e.revise(3, true)
	e.deleted = nil
	err := e.router(endless).RollProxy(t.Context(), e.say)
	if err != nil || fmt.Sprint(e.deleted) != "[edge-web-1 edge-web-2 edge-web-3]" || len(e.listed) != 3 {
		t.Errorf("after the correction: error %v, deleted %v, in DNS %v", err, e.deleted, e.listed)
	}
}

func TestProxyChangesWithoutADeadWorker(t *testing.T) {
	e := newPublicEdge(t, "web-1", "web-2", "web-3")
	e.pods[0].Status.Conditions = nil
	e.revise(2, true)
	for _, run := range []struct{ dead, replaced string }{{"web-1", "[edge-web-2 edge-web-3]"}, {"", "[edge-web-1]"}} {
		e.dead, e.deleted = run.dead, nil
		if err := e.router(endless).RollProxy(t.Context(), e.say); err != nil || fmt.Sprint(e.deleted) != run.replaced {
			t.Errorf("with %q dead: error %v, deleted %v", run.dead, err, e.deleted)
		}
	}
}

func TestFailedReadLetsNoSecondNodeLeave(t *testing.T) {
	e := newPublicEdge(t, "web-1", "web-2")
	r := e.router(instant)
	first, err := r.Leave(t.Context(), "web-1", e.say)
	if err != nil {
		t.Fatal(err)
	}
	const nodes = "/api/v1/nodes"
	refusal := `{"kind":"Status","apiVersion":"v1","status":"Failure","code":403,"reason":"Forbidden"}`
	e.answers[nodes] = refusal
	_, err = r.Leave(t.Context(), "web-2", e.say)
	wantWords(t, fmt.Sprint(err), "web-2 is left alone", "web-1 is not back yet")

	delete(e.answers, nodes)
	if err := first.Return(t.Context()); err != nil {
		t.Fatal(err)
	}
	e.answers[nodes] = refusal // the change of the second node may repair the API
	if _, err := r.Leave(t.Context(), "web-2", e.say); err != nil || fmt.Sprint(e.listed) != "[192.0.2.1]" {
		t.Errorf("error %v, in DNS %v", err, e.listed)
	}
}

func TestANodeReturnsToDNSOnlyWithItsCilium(t *testing.T) {
	e := newPublicEdge(t, "web-1", "web-2")
	agent := readyPod("cilium", "web-1")
	resume := func(patience time.Duration) error {
		e.answers["/api/v1/namespaces/kube-system/pods"] = asJSON(t, core.PodList{Items: []core.Pod{agent}})
		r := e.router(patience)
		r.Estate.Addons.Cilium.Enabled = new(true)
		return r.Resume(t.Context(), "web-1", e.say)
	}
	ready := agent.Status.Conditions
	agent.Status.Conditions = nil
	e.listed = e.listed[1:]
	wantWords(t, fmt.Sprint(resume(instant)), "its agent of Cilium is not ready")
	if len(e.listed) != 1 {
		t.Errorf("in DNS: %v", e.listed)
	}
	agent.Status.Conditions = ready
	if err := resume(endless); err != nil || len(e.listed) != 2 {
		t.Errorf("error %v, in DNS %v", err, e.listed)
	}
}

func TestANodeIsDisturbedOnlyAfterClientsHaveForgottenItsAddress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := newPublicEdge(t, "web-1", "web-2")
		e.ttl = time.Minute
		e.revise(2, true)
		done := make(chan error)
		go func() { done <- e.router(endless).RollProxy(t.Context(), e.say) }()

		time.Sleep(e.ttl) // the clock of synctest is simulated
		synctest.Wait()
		if len(e.deleted) > 0 || fmt.Sprint(e.listed) != "[192.0.2.2]" {
			t.Errorf("while clients have the address: deleted %v, in DNS %v", e.deleted, e.listed)
		}
		if err := <-done; err != nil || len(e.deleted) != 2 || len(e.listed) != 2 {
			t.Errorf("error %v, deleted %v, in DNS %v", err, e.deleted, e.listed)
		}
	})
}

// A killed run has taken the address out of DNS, and the node's pool has left the file.
func TestANodeThatLeftWithItsPoolStillWaitsForClients(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := newPublicEdge(t, "cp-1", "web-1")
		e.ttl = time.Minute

		r := e.router(endless)
		record := blueprint.DNSRecord{Nodes: []string{"cp-1"}, Values: []string{e.addresses["cp-1"].String()}}
		r.Records[0].Spec = record
		r.Cluster.Surveyed = func() plan.Live {
			return plan.Live{Steps: map[string]plan.Observed{"record": {Spec: record}}}
		}
		leaving := kube.Node{Name: "web-1", Ready: true}
		leaving.Object.Labels = map[string]string{estate.EdgeLabel: "true"}
		r.Cluster.Observed = func() []kube.Node { return []kube.Node{leaving} }

		began := time.Now()
		_, err := r.Leave(t.Context(), "web-1", e.say)
		if waited := time.Since(began); err != nil || waited < e.ttl {
			t.Errorf("it waited %s: %v", waited, err)
		}
	})
}
