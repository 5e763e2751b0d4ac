package workload

import (
	"fmt"
	"strings"
	"testing"

	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"bastide/internal/estate"
	"bastide/internal/outcome"
)

func ownedBy(apiVersion, kind string) []metav1.OwnerReference {
	return []metav1.OwnerReference{{APIVersion: apiVersion, Kind: kind, Name: "db", UID: types.UID(kind), Controller: new(true)}}
}

// database has one pod on each of the nodes. The first is the primary.
func database(owner []metav1.OwnerReference, nodes ...string) (pods []core.Pod) {
	for i, node := range nodes {
		p := readyPod(fmt.Sprint("db-", i), "", node)
		p.OwnerReferences = owner
		p.Labels = map[string]string{"app": "db", "role": "replica", apps.StatefulSetPodNameLabel: p.Name}
		pods = append(pods, p)
	}
	pods[0].Labels["role"] = "primary"
	return pods
}

// shutBudget serves a budget that wants all of its pods.
func (k *fakeKube) shutBudget(owner []metav1.OwnerReference, key, value string) {
	b := disruptionBudget{Metadata: metav1.ObjectMeta{Namespace: "shop", Name: "db", OwnerReferences: owner}}
	b.Spec.Selector = &metav1.LabelSelector{MatchLabels: map[string]string{key: value}}
	for _, p := range k.pods {
		if b.covers(pod{p}) {
			b.Status.ExpectedPods++
			b.Status.DesiredHealthy++
		}
	}
	k.answers["/apis/policy/v1/poddisruptionbudgets"] = `{"items":[` + asJSON(k.t, b) + `]}`
	k.answers[dbEviction] = budget
}

func TestBudgetsThatAnOperatorOpens(t *testing.T) {
	cnpg := ownedBy("postgresql.cnpg.io/v1", "Cluster")
	set := ownedBy("apps/v1", "StatefulSet")
	const deletion, setting = "kubectl ENV delete poddisruptionbudget", "switch the budget off in the settings of the Cluster db"
	for name, c := range map[string]struct {
		pods       []core.Pod
		owner      []metav1.OwnerReference
		key, value string
		workers    []string
		advice     string // empty if the budget may open
	}{
		"CloudNativePG":      {database(cnpg, workers...), cnpg, "role", "primary", workers, ""},
		"Zalando's operator": {database(set, workers...), nil, "role", "primary", workers, ""},
		"Longhorn":           {database(ownedBy("longhorn.io/v1beta2", "InstanceManager"), "web-1"), nil, "app", "db", workers, ""},
		"Rook":               {database(ownedBy("apps/v1", "ReplicaSet"), "web-1"), ownedBy("ceph.rook.io/v1", "CephCluster"), "app", "db", workers, ""},
		"Strimzi": {database(ownedBy("core.strimzi.io/v1beta2", "StrimziPodSet"), workers...), ownedBy("kafka.strimzi.io/v1beta2", "Kafka"),
			"app", "db", workers, ""},
		"a replica on the control plane": {database(cnpg, "web-1", "cp-1"), cnpg, "role", "primary", workers[:1], ""},

		"CloudNativePG with one instance": {database(cnpg, "web-1"), cnpg, "role", "primary", workers, setting},
		"CloudNativePG with one worker":   {database(cnpg, "web-1", "web-1"), cnpg, "role", "primary", workers[:1], setting},
		"a primary without a replica":     {database(set, "web-1"), nil, "role", "primary", workers, deletion},
		"all pods of a StatefulSet":       {database(set, workers...), nil, "app", "db", workers, deletion},
		"one pod by its name":             {database(set, workers...), nil, apps.StatefulSetPodNameLabel, "db-0", workers, deletion},
	} {
		t.Run(name, func(t *testing.T) {
			k := newKube(t, c.pods...)
			k.shutBudget(c.owner, c.key, c.value)
			run, api := k.run(instant, c.workers...)
			run.Nodes = append(run.Nodes, estate.Node{Name: "cp-1", Role: estate.RoleControlPlane})
			run.Warn = k.say
			state, err := run.readBudgets(t.Context(), api)
			if err != nil {
				t.Fatal(err)
			}
			refusal := run.drainable(t.Context(), api, run.Nodes, "nothing is done")
			problems := run.stuckBudgets(state)
			if c.advice != "" {
				if outcome.CodeOf(refusal) != outcome.Refused || len(problems) != 1 {
					t.Fatalf("refusal %v, doctor %v", refusal, problems)
				}
				wantWords(t, refusal.Error(), c.advice)
				wantWords(t, problems[0].Advice.Text, c.advice)
				return
			}
			if refusal != nil || len(problems) > 0 {
				t.Fatalf("refusal %v, doctor %v", refusal, problems)
			}
			wantWords(t, strings.Join(k.said, "\n"), "shop/db lets no pod go now")

			// No operator runs here, so the drain ends with advice, and the pod stays.
			err = k.emptyFirst(run, api)
			if err == nil || strings.Contains(err.Error(), "more replicas") || k.pods[0].Name != "db-0" {
				t.Fatalf("error %v, evicted %v", err, k.evicted)
			}
			wantWords(t, err.Error(), "expected an operator", "switch over by hand", "web-1 takes pods again")
		})
	}
}

func TestWhatElseWouldStopALaterDrain(t *testing.T) {
	k := newKube(t, readyPod("db-0", "StatefulSet", "web-1"))
	k.killedAfterDrain()
	k.nodes[1].Spec.Unschedulable = true
	c, api := k.run(instant, workers...)
	c.Nodes[1].Role = estate.RoleControlPlane
	c.Candidates = c.Nodes[:1]
	err := c.drainable(t.Context(), api, c.Nodes, "nothing is done")
	if outcome.CodeOf(err) != outcome.Refused {
		t.Fatal(err)
	}
	wantWords(t, err.Error(), "bastide node uncordon ENV web-2", "since an earlier drain, StatefulSet shop/db has 0 of 1 pod ready")
}

func TestOnlyNodesThatRebootAreAsked(t *testing.T) {
	bare := readyPod("shell", "", "web-1")
	bare.OwnerReferences = nil
	c, api := newKube(t, bare).run(instant, workers...)
	if err := c.drainable(t.Context(), api, c.Nodes[1:], "nothing is done"); err != nil {
		t.Error(err)
	}
}
