package status

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"bastide/internal/edge"
	"bastide/internal/estate"
	"bastide/internal/outcome/problem"
	"bastide/internal/talos/diagnosis"
)

func items(objects ...string) string { return `{"items": [` + strings.Join(objects, ",") + `]}` }

func siteSlice(generation int, age time.Duration, endpoints string) string {
	return items(fmt.Sprintf(`{"metadata": {"namespace": "web", "labels": {"kubernetes.io/service-name": "site"}, "generation": %d,
		"managedFields": [{"time": %q}]}, "ports": [{}], "endpoints": [%s]}`, generation, time.Now().Add(-age).Format(time.RFC3339), endpoints))
}

const (
	siteObject = `{"metadata": {"namespace": "web", "name": "site"}, "spec": {"selector": {"app": "site"}, "ports": [{"port": 80}]}}`
	siteRoute  = `{"metadata": {"namespace": "web"}, "spec": {"parentRefs": [{"name": "edge", "namespace": "bastide-edge"}],
		"hostnames": ["*.example.org"], "rules": [{"backendRefs": [{"name": "site", "port": 80}]}]}}`
	siteIngress = `{"metadata": {"namespace": "web", "labels": {"plain": ""}}, "spec": {"ingressClassName": "bastide-edge",
		"rules": [{"host": "app.example.org", "http": {"paths": [{"backend": {"service": {"name": "site", "port": {"number": 80}}}}]}}]}}`
)

// worldWithSite has a host whose Deployment was deleted an hour ago, unless the answers differ.
func worldWithSite(t *testing.T, service string, differs answers) world {
	host := estate.EdgeHost{Name: "app.example.org", Service: service}
	api := answers{"services": items(siteObject), "httproutes": items(siteRoute), "pods": items(), "endpointslices": siteSlice(2, time.Hour, ""),
		"namespaces": items(),
		"gateways": items(fmt.Sprintf(`{"metadata": {"name": "edge"}, "spec": {"listeners": [{"name": "app.example.org",
			"allowedRoutes": {"namespaces": {"selector": {"matchLabels": {"kubernetes.io/metadata.name": %q}}}}}]}}`, host.RouteNamespace()))}
	maps.Copy(api, differs)
	w := newWorld(t)
	var err error
	e := &estate.Estate{Edge: estate.Edge{Ingress: true, Hosts: []estate.EdgeHost{host}}}
	w.Edge, err = edge.CheckHosts(t.Context(), api.serve(t), edge.Check{External: edge.External{Estate: e}})
	w.Fail(hostsProbe, err)
	return w
}

func TestAHostThatLostItsPodsIsAProblem(t *testing.T) {
	edited := func(object, from, to string) string { return items(strings.Replace(object, from, to, 1)) }
	const noRoute, unserved = "no HTTPRoute or Ingress", "does not serve its Ingress"
	for name, c := range map[string]struct {
		differs                answers
		service, problem, note string
	}{
		"served":             {differs: answers{"endpointslices": siteSlice(2, time.Hour, "{}")}},
		"a redirect":         {differs: answers{"httproutes": edited(siteRoute, "backendRefs", "filters")}},
		"deleted Deployment": {problem: "web/site has no pod"},
		"pod does not run":   {differs: answers{"pods": items("{}")}, service: "web/site:80", problem: "has no ready pod"},
		"rollout":            {differs: answers{"endpointslices": siteSlice(2, 0, "")}, note: "if it lasts"},
		"no pod yet":         {differs: answers{"endpointslices": siteSlice(1, time.Hour, "")}, note: "has no application"},
		"no Service yet":     {differs: answers{"services": items()}, note: "no Service web/site"},
		"deleted Service":    {differs: answers{"services": items(), "deployments": items(siteObject)}, problem: "no Service web/site"},
		"deleted namespace":  {differs: answers{"services": items(), "httproutes": ""}, service: "web/site:80", problem: "was deleted"},
		"before up":          {differs: answers{"services": items(), "httproutes": "", "gateways": ""}, service: "web/site:80", note: "not applied"},
		"another host":       {differs: answers{"httproutes": edited(siteRoute, "*", "api")}, note: noRoute},
		"a tenant's route":   {differs: answers{"namespaces": items(`{"metadata": {"name": "web"}}`)}, note: noRoute},
		"Ingress":            {differs: answers{"httproutes": "", "ingresses": items(siteIngress)}, problem: "has no pod"},
		"unserved Ingress":   {differs: answers{"httproutes": "", "ingresses": edited(siteIngress, "plain", "bastide/unserved")}, note: unserved},
		"another class":      {differs: answers{"httproutes": "", "ingresses": edited(siteIngress, "bastide-edge", "nginx")}, note: unserved},
	} {
		t.Run(name, func(t *testing.T) {
			got := worldWithSite(t, c.service, c.differs).judge()
			if got.Healthy != (c.problem == "") || !strings.Contains(fmt.Sprint(got.Problems), c.problem) ||
				!strings.Contains(fmt.Sprint(got.Pending, got.Hosts), c.note) || got.Healthy == slices.ContainsFunc(got.Causes, OfApplication) {
				t.Error(printed(got, false))
			}
			if served := c.problem+c.note == ""; served != (len(got.Gaps) == 0) {
				t.Errorf("these alerts stay open: %v", got.Gaps)
			}
		})
	}
}

func TestItsNodeOrAnUpgradeExplainsAHost(t *testing.T) {
	workers := newWorld(t).nodesWith(estate.RoleWorker)
	pod := answers{"pods": items(fmt.Sprintf(`{"spec": {"nodeName": %q}}`, workers[0]))}
	w := worldWithSite(t, "", pod)
	down := w.wantCauses("host-unserved").Causes[0]
	upgrade := Excuse{Nodes: workers[:1]}
	if !upgrade.Covers(w.Status, down) || (Excuse{}).Covers(w.Status, down) || upgrade.Covers(worldWithSite(t, "", nil).Status, down) {
		t.Error("an upgrade should excuse a pod that is not ready, and no deleted Deployment")
	}
	w.lose(workers[0], diagnosis.Off)
	if !concerns(w.wantCauses("node-off"), down.Subject) {
		t.Error("the host is no consequence of its node")
	}
	grouped := w.judge()
	if grouped.Causes[0].Severity() != problem.Critical || !strings.Contains(printed(grouped, false), "app.example.org is down") {
		t.Errorf("the node's problem hides the host:\n%s", printed(grouped, false))
	}
	w = worldWithSite(t, "", pod)
	w.lose(workers[1], diagnosis.Off)
	w.wantCauses("node-off", "host-unserved")
}
