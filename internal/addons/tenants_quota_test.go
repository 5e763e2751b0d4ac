//go:build cluster || soak

package addons

import (
	"fmt"
	"net/http"
	"slices"
	"strings"

	core "k8s.io/api/core/v1"
	rbac "k8s.io/api/rbac/v1"

	"bastide/internal/addons/tenants"
	"bastide/internal/estate"
	"bastide/internal/estate/tenant"
)

func claimOf(metadata, size, spec string) string {
	return fmt.Sprintf("{metadata: {%s}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: %s}}, %s}}", metadata, size, spec)
}

func podSpecOf(resources, more string) string {
	return "{containers: [{name: app, image: i, resources: {" + resources + "}}], " + more + "}"
}

// workloadOf is a Deployment or a StatefulSet.
func workloadOf(podSpec, more string) string {
	return "{metadata: {name: x}, spec: {selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b}}, spec: " + podSpec + "}, " + more + "}}"
}

func (c quotaCluster) givesOnlyListedStorage() {
	const claims, retain, advice = acmeCore + "persistentvolumeclaims", "storageClassName: scw-bssd-retain", "write storageClassName: scw-bssd"
	for _, claim := range []string{
		claimOf("name: x", "9000G", retain),
		claimOf("name: x", "1G", "storageClassName: created-later"),
		claimOf("name: x", "1G", "storageClassName: ''"),
		claimOf("name: x, annotations: {volume.beta.kubernetes.io/storage-class: scw-bssd-retain}", "1G", ""),
	} {
		c.refuses(http.MethodPost, claims, claim, tenant.StoragePolicy, advice)
	}
	c.refuses(http.MethodPost, claims, claimOf("name: x", "21Gi", ""), "exceeded quota")
	c.refuses(http.MethodPost, claims, claimOf("name: x", "1G", "volumeAttributesClassName: fast"), "remove volumeAttributesClassName")

	ephemeral := podSpecOf("", "volumes: [{name: v, ephemeral: {volumeClaimTemplate: "+claimOf("", "1G", retain)+"}}]")
	c.refuses(http.MethodPost, acmeCore+"pods", "{metadata: {name: x}, spec: "+ephemeral+"}", advice)
	c.refuses(http.MethodPost, acmeApps+"deployments", workloadOf(ephemeral, ""), advice)
	set := func(replicas, spec string) string {
		return workloadOf(podSpecOf("", ""), "replicas: "+replicas+", volumeClaimTemplates: ["+claimOf("name: v", "8Gi", spec)+"]")
	}
	c.refuses(http.MethodPost, acmeApps+"statefulsets", set("1", retain), advice)
	c.refuses(http.MethodPost, acmeApps+"statefulsets", set("3", ""), "more storage than the quota has, 20Gi")

	team := c.as("acme-team")
	team.create(acmeApps+"statefulsets"+dry, set("2", ""))
	team.create(claims, claimOf("name: data", "20Gi", ""))
	team.admit("", http.MethodPatch, claims+"/data", "{metadata: {labels: {a: b}}}")
	c.refuses(http.MethodPost, claims, claimOf("name: more", "1G", "storageClassName: scw-bssd"), "exceeded quota")

	// Without its finalizer, a claim would leave the quota while a pod still uses its volume.
	const unprotect = "{metadata: {finalizers: null}}"
	c.refuses(http.MethodPatch, claims+"/data", unprotect, "delete the pods that use it")
	c.admit("", http.MethodPatch, claims+"/data"+dry, unprotect)
	const controller = "system:serviceaccount:kube-system:pvc-protection-controller" // it has no right to patch
	c.admit(controller, http.MethodPut, claims+"/data"+dry, claimOf("name: data", "20Gi", "storageClassName: scw-bssd"))
}

func (c quotaCluster) limitsPods() {
	pod := func(name, resources string) string {
		return "{metadata: {name: " + name + "}, spec: " + podSpecOf(resources, "") + "}"
	}
	team := c.as("acme-team")
	limits := team.pod("acme", "", pod("plain", "")).Spec.Containers[0].Resources.Limits
	c.says(fmt.Sprint(limits.Cpu(), limits.Memory(), limits.StorageEphemeral()), "250m 256Mi 512Mi")
	c.refuses(http.MethodPost, acmeCore+"pods", pod("x", "limits: {memory: 3Gi}"), "exceeded quota", "limits.memory")
	c.refuses(http.MethodPost, acmeCore+"pods", pod("x", "limits: {cpu: 2}"), "exceeded quota", "limits.cpu")
	c.refuses(http.MethodPost, acmeCore+"pods", pod("x", "limits: {memory: 0}"), "minimum memory")
	for _, request := range []string{"cpu: 2", "memory: 3Gi"} { // the scheduler reserves what the pod as a whole asks for
		spec := podSpecOf("limits: {cpu: 1m, memory: 1Mi}", "resources: {requests: {"+request+"}}")
		c.refuses(http.MethodPost, acmeCore+"pods"+dry, "{metadata: {name: x}, spec: "+spec+"}", "exceeded quota", "requests.")
	}

	const deployments = acmeApps + "deployments"
	for _, w := range []struct{ refused, words, advised string }{
		{"requests: {memory: 1Gi}", "the container app requests memory: 1Gi, which is more than", "requests: {memory: 1Gi}, limits: {memory: 1Gi}"},
		{"requests: {cpu: 0}", "write at least 1m", "requests: {cpu: 1m}"},
		{"limits: {cpu: 1001m}", "more cpu than the quota has, 2;", "limits: {cpu: 1}"},
	} {
		c.refuses(http.MethodPost, deployments, workloadOf(podSpecOf(w.refused, ""), "replicas: 2"), tenant.LimitsPolicy, w.words)
		team.create(deployments+dry, workloadOf(podSpecOf(w.advised, ""), "replicas: 2"))
		team.pod("acme", dry, pod("x", w.advised))
	}
	const wholePod = "resources: {limits: {memory: 100Mi}}"
	c.refuses(http.MethodPost, deployments, workloadOf(podSpecOf("", wholePod), ""), tenant.LimitsPolicy, "its own resources.limits")
	advised := podSpecOf("limits: {memory: 100Mi}", wholePod)
	team.create(deployments+dry, workloadOf(advised, ""))
	team.pod("acme", dry, "{metadata: {name: x}, spec: "+advised+"}")
	job := "{template: {spec: " + podSpecOf("requests: {cpu: 1}", "restartPolicy: Never") + "}}"
	c.refuses(http.MethodPost, "/apis/batch/v1/namespaces/acme/cronjobs",
		"{metadata: {name: x}, spec: {schedule: '@daily', jobTemplate: {spec: "+job+"}}}", "requests cpu: 1")
}

// countsEveryKind compares the quota with what the members may create.
func (c quotaCluster) countsEveryKind() {
	var role rbac.ClusterRole
	succeed(c.t, c.api.Get(c.t.Context(), "/apis/rbac.authorization.k8s.io/v1/clusterroles/bastide:tenant:acme", &role))
	var quota core.ResourceQuota
	succeed(c.t, c.api.Get(c.t.Context(), acmeCore+"resourcequotas/"+tenant.OwnName, &quota))
	for _, rule := range role.Rules {
		for _, group := range rule.APIGroups {
			for _, plural := range rule.Resources {
				stored := group != "extensions" && group != "authorization.k8s.io" && !strings.Contains(plural, "/")
				refused := plural == "events" || strings.HasSuffix(group, "cert-manager.io")
				_, counted := quota.Status.Used[core.ResourceName(strings.TrimSuffix("count/"+plural+"."+group, "."))]
				if slices.Contains(rule.Verbs, "create") && stored && !counted && !refused {
					c.t.Errorf("no quota counts %s in the group %q", plural, group)
				}
			}
		}
	}
	const event = "{metadata: {name: x}, involvedObject: {kind: Pod, namespace: acme, name: plain}}"
	c.refuses(http.MethodPost, acmeCore+"events", event, tenant.EventsPolicy)
	c.admit("system:kube-scheduler", http.MethodPost, acmeCore+"events", event)

	c.estate.Tenants.Namespaces[0].Quota = &estate.Quota{Objects: map[string]int{"configmaps": 1}}
	c.upTenants()
	c.as("acme-team").create(acmeCore+"configmaps", "{metadata: {name: first}}")
	c.refuses(http.MethodPost, acmeCore+"configmaps", "{metadata: {name: second}}", "exceeded quota", "count/configmaps=1")
}

func (c quotaCluster) findsNamespaceWithoutQuota() {
	c.create("/api/v1/namespaces", "{metadata: {name: hand, labels: {bastide/tenant: x}}}")
	found := must(tenants.FindWithoutQuota(c.t.Context(), c.api, c.estate))(c.t)
	c.says(fmt.Sprint(found), "Namespace hand", "render tenant", "!acme", "!plain")
	c.edit("admin", "/api/v1/namespaces/hand", `{"metadata":{"annotations":{"bastide/managed":"yes"}}}`)
	c.estate.Tenants.Namespaces = append(c.estate.Tenants.Namespaces, estate.Tenant{Name: "hand"})
	c.upTenants()
	if c.find("/api/v1/namespaces/hand/resourcequotas/"+tenant.OwnName) == nil {
		c.t.Error("the advice brought no quota")
	}
}

func (c quotaCluster) limitsSizes() {
	const sets = acmeApps + "replicasets"
	setWith := func(letter string, n int) string {
		return workloadOf("{containers: [{name: c, image: i, args: ["+strings.Repeat(letter, n)+"]}]}", "replicas: 0")
	}
	team := c.as("acme-team")
	team.create(sets+dry, setWith("x", 120_000))
	c.refuses(http.MethodPost, sets, setWith("x", 1_400_000), tenant.SizePolicy, "its kind is 128KiB", "quota.objectSize")
	c.refuses(http.MethodPost, sets, setWith("€", 50_000), tenant.SizePolicy)
	secretOf := func(n int) string {
		return "{metadata: {name: x}, stringData: {release: " + strings.Repeat("x", n) + "}}"
	}
	team.create(acmeCore+"secrets"+dry, secretOf(750<<10))
	c.refuses(http.MethodPost, acmeCore+"secrets", secretOf(800<<10), "its kind is 1024KiB")

	// An object that is too large already may shrink and go, but not grow.
	large := setWith("x", 200_000)
	c.admit("system:serviceaccount:kube-system:deployment-controller", http.MethodPost, sets, large)
	c.refuses(http.MethodPatch, sets+"/x", "{metadata: {labels: {more: text}}}", tenant.SizePolicy)
	team.admit("", http.MethodPatch, sets+"/x/scale", "{spec: {replicas: 1}}")
	team.admit("", http.MethodPatch, sets+"/x", setWith("x", 150_000))
	team.admit("", http.MethodDelete, sets+"/x", "{}")

	c.estate.Tenants.Namespaces[1].Quota = &estate.Quota{ObjectSize: 256 * estate.KiB}
	c.upTenants()
	c.settle()
	c.as("rival-team").create("/apis/apps/v1/namespaces/rival/replicasets"+dry, large)
	c.refuses(http.MethodPost, sets, large, tenant.SizePolicy)
	c.estate.Tenants.Namespaces[1].Quota = nil
}

// restartsLargeWorkload needs the operator that ignoresRolesOfCharts has bound.
func (c quotaCluster) restartsLargeWorkload() {
	const uri = acmeApps + "deployments/x"
	const system = "system:serviceaccount:kube-system:installer"
	c.create(acmeBindings, "{metadata: {name: installer}, roleRef: {kind: ClusterRole, name: edit}, subjects: [{kind: User, name: '"+system+"'}]}")
	c.until(func() bool {
		_, admitted := c.send(system, http.MethodGet, acmeApps+"deployments", "")
		return admitted
	})
	c.admit(system, http.MethodPost, acmeApps+"deployments",
		workloadOf("{containers: [{name: c, image: i, args: ["+strings.Repeat("x", 900_000)+"]}]}", ""))
	restart := func(at string) string {
		return "{spec: {template: {metadata: {annotations: {kubectl.kubernetes.io/restartedAt: " + at + "}}}}}"
	}
	c.admit("", http.MethodPatch, uri+dry, restart("now"))
	c.refuses(http.MethodPatch, uri, restart("now"), tenant.SizePolicy)
	for _, growth := range []string{restart(strings.Repeat("x", 2000)), "{metadata: {labels: {more: text}}}"} {
		answer, _ := c.send("", http.MethodPatch, uri, growth)
		c.says(answer, "its kind is 128KiB")
	}
	if said, done := c.kubectlAs(estate.Person{Name: "ben", AgeKey: "2"}, "rollout", "restart", "deployment/x", "--namespace=acme"); !done {
		c.t.Error(said)
	}
	c.admit("", http.MethodDelete, uri, "{}")
	c.admit("", http.MethodDelete, acmeBindings+"/installer", "{}")
}

func (c quotaCluster) judgesLongJobs() {
	const batch = "/apis/batch/v1/namespaces/acme/"
	spec := func(fields string) string {
		return "spec: {template: {spec: " + podSpecOf("", "restartPolicy: Never") + "}, " + fields + "}"
	}
	job := func(fields string) string { return "{metadata: {name: x}, " + spec(fields) + "}" }
	c.refuses(http.MethodPost, batch+"jobs", job("completions: 60, parallelism: 6"), "room for 50 pods", "split its completions")
	team := c.as("acme-team")
	for fields, words := range map[string]string{
		"": "!" + tenant.EndedPodsPolicy,
		"completions: 20, ttlSecondsAfterFinished: 0": "!" + tenant.EndedPodsPolicy,
		"completions: 45":   "can leave 51 ended pods, and beyond 30",
		"backoffLimit: 100": "can leave 101 ended pods",
		"completions: 20, completionMode: Indexed, backoffLimitPerIndex: 1": "can leave 40 ended pods",
	} {
		c.says(team.create(batch+"jobs"+dry, job(fields)), words)
	}
	cron := func(fields string) string {
		return "{metadata: {name: x}, spec: {schedule: '@daily', jobTemplate: {" + spec(fields) + "}}}"
	}
	c.says(team.create(batch+"cronjobs", cron("")), "!"+tenant.EndedPodsPolicy)
	team.admit("", http.MethodPatch, batch+"cronjobs/x", "{spec: {suspend: true}}")
	c.refuses(http.MethodPatch, batch+"cronjobs/x", cron("completions: 60"), tenant.JobsPolicy)

	c.estate.Tenants.Namespaces[0].Quota = &estate.Quota{Objects: map[string]int{"pods": 1000}}
	c.upTenants()
	c.says(team.create(batch+"jobs"+dry, job("completions: 60")), "!"+tenant.EndedPodsPolicy)
}
