//go:build linux && soak

package e2e

import (
	"fmt"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/estate/tenant"
)

// tenantPod does not ask for the sandbox. Its NetworkPolicy allows everything, and must open nothing.
const tenantPod = `
apiVersion: v1
kind: Pod
metadata: {name: app, namespace: %[1]s}
spec:
  terminationGracePeriodSeconds: 0
  containers:
    - name: app
      image: docker.io/library/busybox:1.37.0
      command: [httpd, -f, -p, "8080", -h, /tmp]
      readinessProbe: {tcpSocket: {port: 8080}, timeoutSeconds: 10}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: everything, namespace: %[1]s}
spec: {podSelector: {}, policyTypes: [Ingress, Egress], ingress: [{}], egress: [{}]}
`

// connects says whether a pod gets a TCP connection to HOST:PORT.
func (r *real) connects(pod, to string) bool {
	r.t.Helper()
	said := r.shell(pod, fmt.Sprintf("nc -w 5 %s -e true; echo ended with $?", strings.Replace(to, ":", " ", 1)))
	return strings.Contains(said, "ended with 0")
}

// tenants tries each closed way of acme. The same target must answer trusted, for which the file opens the way, or
// else an ordinary pod on the same node.
func (r *real) tenants(e *estate.Estate) {
	const acme, trusted, node = "acme/app", "trusted/app", "net-worker-1"
	for _, name := range []string{"acme", "trusted", "other"} {
		r.apply(fmt.Sprintf(tenantPod, name))
		r.kubectl("wait", "--namespace", name, "--for=condition=Ready", "pod/app", "--timeout=20m")
	}
	ordinary, near := r.webOn(node)
	ordinary = "default/" + ordinary
	if own := r.shell(acme, "uname -r"); own == r.shell(ordinary, "uname -r") {
		r.t.Errorf("a tenant has its node's kernel, %s", own)
	}
	r.says(r.shell(acme, "dmesg"), "gVisor")
	r.until(acme, "nslookup -type=a web.default.svc.cluster.local.", r.field("service/web", "{.spec.clusterIP}"))

	_, far := r.webOn("net-cp-1")
	podOf := func(namespace string) string {
		return r.field("pod/app", "{.status.podIP}:8080", "--namespace", namespace)
	}
	_, balancer, _ := strings.Cut(r.kubectl("get", "--raw", "/.well-known/openid-configuration"), `"issuer":"https://`)
	balancer, _, _ = strings.Cut(balancer, `"`)
	type target struct{ at, openTo string }
	targets := map[tenant.Way][]target{
		tenant.Nodes: {{r.addressOf(node).String() + ":10250", ordinary}, {r.addressOf("net-cp-1").String() + ":50000", ordinary},
			{r.addressOf(node).String() + ":30080", ordinary}},
		tenant.Kubernetes:     {{"kubernetes.default.svc.cluster.local.:443", trusted}, {r.addressOf("net-cp-1").String() + ":6443", trusted}},
		tenant.PrivateNetwork: {{balancer, trusted}},
		tenant.Database:       {{r.database().String(), trusted}},
		tenant.OtherPods:      {{near + ":8080", trusted}, {far + ":8080", trusted}, {"web.default.svc.cluster.local.:80", trusted}},
		tenant.OtherTenants:   {{podOf("other"), trusted}},
		tenant.Internet:       {{"1.1.1.1:443", trusted}}, // the region's registry, on the bridge of the private network
	}
	for _, way := range tenant.Closed(e, "acme") {
		if len(targets[way]) == 0 && way != tenant.Metadata { // verify asks Cilium about that one
			r.t.Errorf("nothing tries the way %s", way)
		}
		for _, to := range targets[way] {
			if r.connects(acme, to.at) {
				r.t.Errorf("%s: acme reaches %s", way, to.at)
			}
			if !r.connects(to.openTo, to.at) {
				r.t.Errorf("%s: %s does not reach %s", way, to.openTo, to.at)
			}
		}
	}
	for _, from := range []string{ordinary, trusted} {
		if r.connects(from, podOf("acme")) {
			r.t.Errorf("%s reaches acme", from)
		}
	}
	r.says(r.bastide(0, "verify", r.Stage.Env, "--check", "pod,dns,service,sandbox,tenants"), "would drop a packet to 169.254.42.42")
}
