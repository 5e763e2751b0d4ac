package workload

import (
	"cmp"
	"fmt"
	"net/http"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/outcome/problem"
)

const (
	dbPod      = "/api/v1/namespaces/shop/pods/db-0"
	dbEviction = dbPod + "/eviction"
)

// withTenant is a run in which the namespace shop is a tenant's. timeout is that of the file.
func (k *fakeKube) withTenant(timeout string, patience time.Duration) (*Drainer, *kube.Client) {
	k.answers["/api/v1/namespaces"] = `{"items":[{"metadata":{"name":"shop"}}]}`
	c, api := k.run(patience, workers...)
	c.Tenants = &estate.Tenants{}
	c.Tenants.DrainTimeout = timeout
	c.Limits.Shutdown = instant
	c.Warn = k.say
	return c, api
}

func (k *fakeKube) emptyFirst(c *Drainer, api *kube.Client) error {
	return c.empty(k.t.Context(), api, kube.NodeOf(k.nodes[0]), k.say)
}

// deletions records the grace periods of the deletions of pods.
func (k *fakeKube) deletions() *[]int64 {
	var seconds []int64
	k.before = func(r *http.Request) {
		if r.Method != http.MethodDelete || path.Base(path.Dir(r.URL.Path)) != "pods" {
			return
		}
		body, err := r.GetBody()
		if err != nil {
			k.t.Fatal(err)
		}
		seconds = append(seconds, *bodyOf[metav1.DeleteOptions](k.t, &http.Request{Body: body}).GracePeriodSeconds)
	}
	return &seconds
}

func terminating(p *core.Pod, grace int64) {
	p.DeletionTimestamp = new(metav1.Now())
	p.DeletionGracePeriodSeconds = &grace
}

// Each of these stops the drain of a file without tenants.drainTimeout, and only delays that of a file with it.
func TestATenantOnlyDelaysADrain(t *testing.T) {
	const year = 365 * 24 * 3600
	for name, c := range map[string]struct {
		prepare func(*fakeKube)
		atOnce  bool   // it does not even delay the drain
		says    string // optional
	}{
		"a pod without a controller": {atOnce: true, prepare: func(k *fakeKube) { k.pods[0].OwnerReferences = nil }},
		"a finalizer": {atOnce: true, prepare: func(k *fakeKube) {
			k.pods[0].Finalizers = []string{"example.org/keep"}
			terminating(&k.pods[0], 0)
		}},
		"a budget that never opens": {prepare: func(k *fakeKube) { k.answers[dbEviction] = budget }},
		"two budgets": {prepare: func(k *fakeKube) {
			k.answers[dbEviction] = failure(http.StatusInternalServerError, "", "This pod has more than one PodDisruptionBudget", "")
		}},
		"a grace period of a year": {prepare: func(k *fakeKube) { terminating(&k.pods[0], year) }},
		"a pod that never ends": {prepare: func(k *fakeKube) {
			terminating(&k.pods[0], year)
			k.answers[dbPod] = "{}"
		}},
		"a pod that cannot be deleted": {says: "shop/db-0 could not be deleted, and may stop with web-1: denied", prepare: func(k *fakeKube) {
			k.answers[dbEviction] = budget
			k.answers[dbPod] = failure(http.StatusForbidden, "Forbidden", "denied", "")
		}},
	} {
		t.Run(name, func(t *testing.T) {
			k := newKube(t, readyPod("db-0", "StatefulSet", "web-1"))
			c.prepare(k)
			deleted := k.deletions()
			err := k.emptyFirst(k.withTenant("", instant))
			if err == nil || len(*deleted) > 0 {
				t.Fatalf("without the field: error %v, deletions %v", err, *deleted)
			}
			wantWords(t, err.Error(), "set tenants.drainTimeout")

			timeout := 5 * instant // longer than the limit of the drain, which must not end it
			if c.atOnce {
				timeout = endless
			}
			begun := time.Now()
			if err := k.emptyFirst(k.withTenant(timeout.String(), instant)); err != nil {
				t.Fatal(err)
			}
			if c.atOnce {
				if len(*deleted) > 0 {
					t.Errorf("it deleted a pod: %v", k.said)
				}
				return
			}
			if took := time.Since(begun); took < timeout {
				t.Errorf("the tenant got only %s", took)
			}
			wantGracefulDeletion(t, *deleted)
			const usual = "deleted the pods of tenants that had not left web-1 after 100ms (tenants.drainTimeout): shop/db-0"
			wantWords(t, strings.Join(k.said, "\n"), cmp.Or(c.says, usual))
		})
	}
}

func wantGracefulDeletion(t *testing.T, gracePeriods []int64) {
	t.Helper()
	if len(gracePeriods) == 0 || slices.Contains(gracePeriods, 0) {
		t.Errorf("want a deletion that is not forced; the grace periods were %v", gracePeriods)
	}
}

func TestATenantsBudgetIsHonouredInItsTime(t *testing.T) {
	k := newKube(t, readyPod("db-0", "StatefulSet", "web-1"))
	k.answers[dbEviction] = budget
	asked := 0
	k.before = func(r *http.Request) {
		if r.Method == http.MethodDelete {
			t.Errorf("it deleted %s", r.URL.Path)
		}
		if r.URL.Path == dbEviction {
			asked++
		}
		if asked == 9 { // longer than the limit of the drain
			delete(k.answers, dbEviction)
		}
	}
	if err := k.emptyFirst(k.withTenant("1h", instant)); err != nil || fmt.Sprint(k.evicted) != "[db-0]" {
		t.Fatalf("error %v, evicted %v", err, k.evicted)
	}
}

// The owner's pods keep all their protection beside a tenant's, and their time counts once that has left.
func TestOwnPodsBesideATenant(t *testing.T) {
	const ownEviction = "/api/v1/namespaces/storage/pods/engine-0/eviction"
	for _, opens := range []bool{true, false} {
		own := readyPod("engine-0", "StatefulSet", "web-1")
		own.Namespace = "storage"
		k := newKube(t, readyPod("db-0", "StatefulSet", "web-1"), own)
		k.answers[dbEviction] = budget
		k.answers[ownEviction] = budget
		k.before = func(*http.Request) {
			if opens && len(k.evicted) > 0 {
				delete(k.answers, ownEviction)
			}
		}
		c, api := k.withTenant("2s", time.Second)
		if !opens {
			c, api = k.withTenant("50ms", instant)
		}
		err := k.emptyFirst(c, api)
		switch {
		case opens && (err != nil || fmt.Sprint(k.evicted) != "[db-0 engine-0]"):
			t.Errorf("a budget that waits for the tenant: error %v, gone %v", err, k.evicted)
		case !opens && (err == nil || fmt.Sprint(k.evicted) != "[db-0]" || strings.Contains(err.Error(), "nothing of it was deleted")):
			t.Errorf("a budget that stays shut: error %v, gone %v", err, k.evicted)
		}
	}
}

func TestNobodyWaitsLongForATenantsWorkload(t *testing.T) {
	for name, c := range map[string]struct {
		timeout  string
		patience time.Duration
		unread   bool
		fails    bool
	}{
		"without the field":          {patience: instant, fails: true},
		"its time ends first":        {timeout: "50ms", patience: endless},
		"the run's limit ends first": {timeout: "1h", patience: instant},
		"its owner cannot be read":   {timeout: "50ms", patience: endless, unread: true},
	} {
		t.Run(name, func(t *testing.T) {
			k := newKube(t, readyPod("db-0", "StatefulSet", "web-1"))
			k.killedAfterDrain()
			if c.unread {
				k.answers["/apis/apps/v1/namespaces/shop/statefulsets/db"] = failure(http.StatusInternalServerError, "", "broken", "")
			}
			run, api := k.withTenant(c.timeout, c.patience)
			err := run.awaitTurn(t.Context(), api, kube.NodeOf(k.nodes[1]), k.say)
			if (err != nil) != c.fails {
				t.Fatalf("error %v", err)
			}
			if c.fails {
				wantWords(t, err.Error(), "set tenants.drainTimeout")
				return
			}
			wantWords(t, strings.Join(k.said, "\n"), "StatefulSet shop/db")
		})
	}
}

func TestChecksBeforeADrainAndTenants(t *testing.T) {
	bare := readyPod("shell", "", "web-1")
	bare.OwnerReferences = nil
	k := newKube(t, bare, readyPod("db-0", "StatefulSet", "web-1"))
	k.answers["/apis/policy/v1/poddisruptionbudgets"] = `{"items":[{"metadata":{"namespace":"shop","name":"all"},"spec":{"selector":{}},
		"status":{"expectedPods":2,"desiredHealthy":2}}]}`
	k.answers["/apis/apps/v1/statefulsets"] = `{"items":[{"kind":"StatefulSet","metadata":{"namespace":"shop","name":"db"},"status":{"ready":0}}]}`
	k.answers["/apis/apps/v1/namespaces/shop/statefulsets"] = k.answers["/apis/apps/v1/statefulsets"]
	check := estate.HealthCheck{APIVersion: "apps/v1", Kind: "StatefulSet", Expr: "status.ready > 0"}
	ask := func(timeout string) (problems []problem.Problem, plan Contents, refusal error) {
		c, api := k.withTenant(timeout, instant)
		c.HealthChecks = []estate.HealthCheck{check}
		state, err := c.readBudgets(t.Context(), api)
		if err != nil {
			t.Fatal(err)
		}
		plan = Contents{Impact: Drained, Evicts: true, pods: []pod{{k.pods[0]}, {k.pods[1]}}, tenants: state.tenants}
		return c.stuckBudgets(state), plan, c.drainable(t.Context(), api, c.Nodes, "nothing is done")
	}

	problems, _, refusal := ask("")
	if outcome.CodeOf(refusal) != outcome.Refused || len(problems) != 1 {
		t.Fatalf("without the field: %v, doctor %v", refusal, problems)
	}
	wantWords(t, refusal.Error(), "no controller would start shop/shell", "shop/all would hold up the drain of web-1", "false for shop/db")
	wantWords(t, problems[0].Advice.Text, "set tenants.drainTimeout")
	if n := strings.Count(refusal.Error(), "set tenants.drainTimeout"); n != 3 {
		t.Errorf("%d of 3 obstacles advise the field: %v", n, refusal)
	}

	problems, plan, refusal := ask("5m")
	if refusal != nil || len(problems) > 0 {
		t.Errorf("with the field: %v, doctor %v", refusal, problems)
	}
	wantWords(t, strings.Join(plan.Losses().Detail.Texts(), "\n"), "no controller: the pods shop/shell",
		"get 5m0s to leave, and are then deleted whatever their budgets say: shop")

	check.Namespace = "shop"
	if _, _, refusal := ask("5m"); outcome.CodeOf(refusal) != outcome.Refused {
		t.Errorf("a check that names the tenant's namespace does not count: %v", refusal)
	}
}
