//go:build linux && soak

package e2e

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/labels"

	"bastide/internal/estate"
	"bastide/internal/sim/metal"
	"bastide/internal/workload/spread"
)

// BenchmarkDeadNode measures what visitors and pods lose when a node loses its power, at real speed. Talos, Cilium,
// CoreDNS and Traefik are the real programs. With retries, it fails if it misses a target. Run it with -benchtime 1x.
func BenchmarkDeadNode(b *testing.B) {
	b.Run("private", func(b *testing.B) {
		s := newLossScene(b, "../../examples/private", func(text []byte) []byte {
			text = bytes.Replace(text, []byte("majority when one is lost\n  count: 1"), []byte("\n  count: 3"), 1)
			return regexp.MustCompile(`(?m)^(  - name: sandbox.*\n(    .*\n)*|(tenants|services):.*\n(  .*\n)*)`).
				ReplaceAll(text, nil)
		})

		s.run(b, "worker without retries", func(s lossScene) { s.lose(estate.RoleWorker) })
		s.switchRetriesOn()
		s.run(b, "worker", func(s lossScene) { s.meetsPrivateTargets(s.lose(estate.RoleWorker), time.Minute) })
		s.run(b, "control plane node", func(s lossScene) {
			s.meetsPrivateTargets(s.lose(estate.RoleControlPlane), afterLeaderLoss)
		})
	})

	b.Run("public", func(b *testing.B) {
		s := newLossScene(b, "../../examples/public", func(text []byte) []byte {
			return regexp.MustCompile(`count: 1\n    type: EM-.*\n    metal:\n.*`).
				ReplaceAll(text, []byte("count: 2\n    type: PLAY2-MICRO"))
		})

		s.run(b, "worker without retries", func(s lossScene) { s.lose(estate.RoleWorker) })
		s.switchRetriesOn()
		s.run(b, "worker", func(s lossScene) { s.meetsPublicTargets(s.lose(estate.RoleWorker)) })
	})
}

// keepAliveSite is an application with a pod on each of two nodes. It keeps connections open, as most servers do, and
// logs each request. Traefik's ping handler does both, and is at hand.
const keepAliveSite = `
apiVersion: apps/v1
kind: Deployment
metadata: {name: site, namespace: web}
spec:
  replicas: 2
  selector: {matchLabels: {app: site}}
  template:
    metadata: {labels: {app: site}}
    spec:
      securityContext: {runAsNonRoot: true, runAsUser: 65534, seccompProfile: {type: RuntimeDefault}}
      topologySpreadConstraints:
        - {maxSkew: 1, minDomains: 2, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: DoNotSchedule,
           nodeTaintsPolicy: Honor, matchLabelKeys: [pod-template-hash], labelSelector: {matchLabels: {app: site}}}
      containers:
        - name: server
          image: docker.io/library/traefik:v3.7.23
          args: [--ping=true, --accesslog=true, --accesslog.addinternals=true, --global.checknewversion=false,
                 "--entrypoints.traefik.address=:8080"]
          readinessProbe: {httpGet: {path: /ping, port: 8080}, periodSeconds: 2, timeoutSeconds: 5}
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
---
apiVersion: v1
kind: Service
metadata: {name: site, namespace: web}
spec: {selector: {app: site}, ports: [{name: http, port: 80, targetPort: 8080}]}
`

// The times of one loss. Requests go on until the proxy's pod has left the dead node.
const (
	beforeLoss      = 10 * time.Second
	afterLoss       = 2 * time.Minute
	afterLeaderLoss = 100 * time.Second // the controller manager may have to elect a leader before it notices
)

// lossScene is an estate that serves keepAliveSite, and whose workers ask the cluster's DNS.
type lossScene struct {
	*real
	estate *estate.Estate
}

// newLossScene creates an example without retries, and with socketLB.
func newLossScene(b *testing.B, example string, change func([]byte) []byte) lossScene {
	dir := changed(b, forRealNodes(b, example), func(text []byte) []byte {
		return change([]byte(strings.NewReplacer("\n  hosts:", "\n  traefik: {retry: false}\n  hosts:",
			"cilium: {", "cilium: {socketLB: true, ",
			"web/site:80", "web/site:80, healthPath: /ping").Replace(string(text))))
	})
	succeeds(b, os.WriteFile(filepath.Join(dir, "manifests", "site.yaml"), []byte(keepAliveSite), 0o600))

	r, e := withRealCiliumAt(b, dir, 1, metal.EdgePrograms...)
	r.waitForCertificate(e.Edge.Hosts[0].Name)
	r.apply(nameAskers)
	return lossScene{r, e}
}

func (s lossScene) run(b *testing.B, name string, play func(lossScene)) {
	b.Run(name, func(b *testing.B) { play(lossScene{&real{s.Play, b, s.nodes}, s.estate}) })
}

func (s lossScene) switchRetriesOn() {
	s.edit("retry: false", "retry: true")
	s.bastide(0, "up", s.Stage.Env, "--yes")
}

// nodeLoss is what one loss has cost.
type nodeLoss struct {
	requests, queries attempts
	duplicates        int
	apartAfter        time.Duration // from the node's return until all replicated pods are on different nodes
}

// lose cuts the power of a node under load, gives it back, and reports what that has cost.
func (s lossScene) lose(role estate.Role) nodeLoss {
	s.awaitApart()
	s.kubectl("rollout", "status", "daemonset/names", "--timeout=20m")
	s.kubectl("rollout", "status", "--namespace=web", "deployment/site", "--timeout=20m")
	s.visit("https://" + s.estate.Edge.Hosts[0].Name + "/ping")
	if nodes := s.servingNodes(spread.Component{Namespace: "web", Labels: map[string]string{"app": "site"}}); len(nodes) < 2 {
		s.t.Fatalf("the application runs only on %v", nodes)
	}
	node := s.victim(role)

	crowd := s.startCrowd(s.estate)
	<-time.After(beforeLoss)
	lost := time.Now()
	s.power(node, "power-loss")
	<-time.After(afterLoss)
	loss := nodeLoss{requests: crowd.stop().since(lost), queries: s.queries(node).since(lost)}
	s.t.Logf("requests failed in the seconds %v, and DNS queries in %v", loss.requests.failedSeconds(),
		loss.queries.failedSeconds())
	s.t.Logf("the power was lost at %s, and Kubernetes noticed it at %s", lost.UTC().Format(time.RFC3339),
		s.field("node/"+node, `{.status.conditions[?(@.type=="Ready")].lastTransitionTime}`))

	s.power(node, "power-on")
	s.awaitReady(node)
	returned := time.Now()
	s.awaitApart()
	loss.apartAfter = time.Since(returned)

	s.kubectl("rollout", "status", "--namespace=web", "deployment/site", "--timeout=20m")
	loss.duplicates = s.duplicates(crowd.prefix, len(loss.requests)-loss.requests.failures())
	loss.report(s.t.(*testing.B), node)
	return loss
}

func (s lossScene) power(node, event string) {
	succeeds(s.t, s.Break(s.t.Context(), fmt.Sprintf("events: [{node: %s, event: %s}]", node, event)))
}

// victim returns a node of a role, if possible one with a DNS pod.
func (s lossScene) victim(role estate.Role) string {
	nodes := slices.DeleteFunc(s.estate.Nodes(), func(n estate.Node) bool { return n.Role != role })
	withDNS := s.servingNodes(spread.DNS)
	chosen := nodes[max(0, slices.IndexFunc(nodes, func(n estate.Node) bool { return slices.Contains(withDNS, n.Name) }))]

	s.t.Logf("%s loses its power; DNS runs on %v", chosen.Name, withDNS)
	return chosen.Name
}

// servingNodes returns the nodes on which a component has a ready pod.
func (s lossScene) servingNodes(c spread.Component) (nodes []string) {
	const eachPod = `{range .items[*]}{.spec.nodeName}={.status.conditions[?(@.type=="Ready")].status} {end}`
	pods := s.field("pods", eachPod, "--namespace", c.Namespace, "--selector", labels.Set(c.Labels).String())
	for pod := range strings.FieldsSeq(pods) {
		if node, ready := strings.CutSuffix(pod, "=True"); ready {
			nodes = append(nodes, node)
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(nodes)))
}

// awaitApart waits until each replicated component serves from two nodes. It runs no command that changes the estate.
func (s lossScene) awaitApart() {
	for _, c := range spread.Components(s.estate) {
		for len(s.servingNodes(c)) < 2 {
			<-time.After(time.Second)
		}
	}
}

func (s lossScene) awaitReady(node string) {
	s.kubectl("wait", "--for=condition=Ready", "node/"+node, "--timeout=20m")
}

// duplicates counts the requests that the application has logged more than once. The logs must have most of those that
// were answered; a pod that loses its power can lose its last lines.
func (s lossScene) duplicates(prefix string, answered int) int {
	var logs strings.Builder
	const eachPod = `{range .items[*]}{.metadata.name}={.status.containerStatuses[0].restartCount} {end}`
	for pod := range strings.FieldsSeq(s.field("pods", eachPod, "--namespace=web", "--selector=app=site")) {
		name, restarts, _ := strings.Cut(pod, "=")
		logs.WriteString(s.kubectl("logs", "--namespace=web", name))
		if restarts != "0" {
			logs.WriteString(s.kubectl("logs", "--namespace=web", name, "--previous"))
		}
	}

	arrived := regexp.MustCompile(regexp.QuoteMeta(prefix)+`\d+ `).FindAllString(logs.String(), -1)
	if len(arrived) < answered*9/10 {
		s.t.Errorf("the application has logged %d of %d answered requests", len(arrived), answered)
	}
	return len(arrived) - len(slices.Compact(slices.Sorted(slices.Values(arrived))))
}

func (l nodeLoss) report(b *testing.B, node string) {
	first := l.requests.before(time.Minute)
	b.Logf("%s: %d of %d requests and %d of %d DNS queries of the first minute failed", node, first.failures(), len(first),
		l.queries.before(time.Minute).failures(), len(l.queries.before(time.Minute)))

	figures := []struct {
		value float64
		unit  string
	}{
		{first.failedPercent(), "%failed-in-first-minute"},
		{l.requests.lastFailure().Seconds(), "s-last-failure"},
		{l.requests.longestFailing().Seconds(), "s-longest-failing"},
		{first.percentile99().Seconds(), "s-p99"},
		{float64(l.duplicates), "duplicates"},
		{l.queries.before(time.Minute).failedPercent(), "%DNS-failed-in-first-minute"},
		{l.queries.lastFailure().Seconds(), "s-last-DNS-failure"},
		{l.apartAfter.Seconds(), "s-until-apart"},
	}
	var line []string
	for _, f := range figures {
		line = append(line, fmt.Sprintf("%.1f %s", f.value, f.unit))
		b.ReportMetric(f.value, f.unit)
	}
	b.Log(strings.Join(line, ", ")) // a benchmark that fails prints no metrics
}

// meetsPrivateTargets fails the benchmark for each missed target. Nothing may fail once recovered has passed.
func (s lossScene) meetsPrivateTargets(l nodeLoss, recovered time.Duration) {
	first := l.requests.before(time.Minute)
	s.meets(map[string]bool{
		"at most 2 % of the requests of the first minute fail": first.failedPercent() <= 2,
		"99 % of the others take at most 8 s":                  first.percentile99() <= 8*time.Second,
		"no run of failures lasts 5 s":                         l.requests.longestFailing() < 5*time.Second,
		"no request fails after " + recovered.String():         l.requests.lastFailure() <= recovered,
		"no DNS query fails after " + recovered.String():       l.queries.lastFailure() <= recovered,
		"no request arrives twice":                             l.duplicates == 0,
		"the pods are apart within a minute of the return":     l.apartAfter <= time.Minute,
	})
}

func (s lossScene) meetsPublicTargets(l nodeLoss) {
	s.meets(map[string]bool{
		"no request fails after 75 s":                      l.requests.lastFailure() <= 75*time.Second,
		"no DNS query fails after a minute":                l.queries.lastFailure() <= time.Minute,
		"no request arrives twice":                         l.duplicates == 0,
		"the pods are apart within a minute of the return": l.apartAfter <= time.Minute,
	})
}

func (s lossScene) meets(targets map[string]bool) {
	for target, met := range targets {
		if !met {
			s.t.Errorf("missed: %s", target)
		}
	}
}
