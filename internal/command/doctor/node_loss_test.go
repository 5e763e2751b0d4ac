package doctor

import (
	"io"
	"net/http"
	"net/http/httptest"
	"path"
	"strings"
	"testing"
	"time"

	core "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/ui"
)

// crowdedShop has the items of each resource of a cluster whose host has one pod, which fits only the larger worker.
var crowdedShop = map[string]string{
	"nodes": `{"metadata": {"name": "web-1"}, "status": {"allocatable": {"cpu": "4", "memory": "8Gi"},
		"conditions": [{"type": "Ready", "status": "True"}]}},
		{"metadata": {"name": "web-2"}, "status": {"allocatable": {"cpu": "2", "memory": "4Gi"},
		"conditions": [{"type": "Ready", "status": "True"}]}}`,
	"pods": `{"metadata": {"namespace": "shop", "name": "site-7-x", "labels": {"app": "site", "pod-template-hash": "7"},
		"ownerReferences": [{"kind": "ReplicaSet", "name": "site-7", "controller": true}]},
		"spec": {"nodeName": "web-1", "restartPolicy": "Always",
		"containers": [{"resources": {"requests": {"cpu": "500m", "memory": "5Gi"}}}]}}`,
	"ingresses": `{"metadata": {"namespace": "shop"}, "spec": {"ingressClassName": "bastide-edge", "rules": [{"host":
		"app.example.org", "http": {"paths": [{"backend": {"service": {"name": "site", "port": {"number": 80}}}}]}}]}}`,
	"services": `{"metadata": {"namespace": "shop", "name": "site"},
		"spec": {"selector": {"app": "site", "version": "1"}, "ports": [{"port": 80}]}}`,
	"endpointslices": `{"metadata": {"namespace": "shop", "labels": {"kubernetes.io/service-name": "site"}},
		"ports": [{}], "endpoints": [{"targetRef": {"kind": "Pod", "name": "site-7-x"}}]}`,
}

// lossOfShop runs the checks on crowdedShop, whose API refuses to list one resource if that is named.
func lossOfShop(t *testing.T, refused string) []ui.Examined {
	api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		if path.Base(r.URL.Path) == refused {
			w.WriteHeader(http.StatusForbidden)
			return
		}
		_, _ = io.WriteString(w, `{"items": [`+crowdedShop[path.Base(r.URL.Path)]+`]}`)
	}))
	defer api.Close()

	connect := func() (*kube.Client, error) { return kube.New(api.URL, api.Client().Transport, time.Hour) }
	hosts := []estate.EdgeHost{{Name: "app.example.org"}}
	return nodeLoss(t.Context(), connect, &estate.Estate{Edge: estate.Edge{Ingress: true, Hosts: hosts}})
}

func TestWhatALostNodeWouldCost(t *testing.T) {
	all := lossOfShop(t, "")
	for i, want := range []string{
		"host app.example.org: the only ready pod of the Service shop/site is on web-1",
		"node web-1: if it is lost, the other nodes have no room for 1 pod with requests of 500m CPU and 5GiB of memory",
	} {
		if found := all[i].Findings; len(found) != 1 || !strings.HasPrefix(found[0].What+": "+found[0].Why, want) {
			t.Errorf("got %+v, want %s", all[i], want)
		}
	}
}

func TestTheAdvisedSpreadRuleCanBePasted(t *testing.T) {
	fix := lossOfShop(t, "")[0].Findings[0].Advice.Text
	sentence, rule, _ := strings.Cut(fix, "\n")
	var spec core.PodSpec
	if err := yaml.UnmarshalStrict([]byte(rule), &spec); err != nil {
		t.Fatal(err)
	}

	c := spec.TopologySpreadConstraints[0]
	labels := c.LabelSelector.MatchLabels
	selectsThePods := len(labels) == 2 && labels["version"] == "1"
	if !strings.Contains(sentence, "Deployment shop/site") || *c.MinDomains != 2 || !selectsThePods {
		t.Error(fix)
	}
}

func TestALossThatCouldNotBeJudgedIsNoPass(t *testing.T) {
	for refused, want := range map[string]string{"pods": "unread unread", "endpointslices": "unread found"} {
		if all := lossOfShop(t, refused); all[0].State+" "+all[1].State != want {
			t.Errorf("without %s: got %+v, want %s", refused, all, want)
		}
	}
}
