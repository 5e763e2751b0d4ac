package addons

import (
	"strings"
	"testing"

	"bastide/internal/estate"
)

func dataClaim(spec string) string {
	return "{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data}, spec: {" + spec + "}}"
}

func TestValidateNamesWhatTheFileCannotSatisfy(t *testing.T) {
	object := func(version, kind, name, rest string) string {
		return "\n---\n{apiVersion: " + version + ", kind: " + kind + ", metadata: {name: " + name + "}, " + rest + "}"
	}
	pods := func(kind, spec string) string {
		return object("apps/v1", kind, "web", "spec: {template: {spec: {"+spec+"}}}")
	}
	scaler := func(metric string) string {
		return object("autoscaling/v2", "HorizontalPodAutoscaler", "web", "spec: {metrics: ["+metric+"]}")
	}
	service := func(name string) string { return object("apiregistration.k8s.io/v1", "APIService", name, "spec: {}") }
	const shared, metrics = "accessModes: [ReadWriteMany]", "`addons.metricsServer.enabled: true`"
	nfs := dataClaim(shared + ", storageClassName: nfs")

	for name, c := range map[string]struct {
		objects, want string
		change        func(*estate.Estate)
	}{
		"a shared claim": {objects: dataClaim(shared), want: "the add-on shop: PersistentVolumeClaim data asks for ReadWriteMany"},
		"a template":     {objects: object("apps/v1", "StatefulSet", "db", "spec: {volumeClaimTemplates: [{spec: {"+shared+"}}]}"), want: "db asks for"},
		"an ephemeral volume": {
			objects: pods("Deployment", "volumes: [{ephemeral: {volumeClaimTemplate: {spec: {"+shared+"}}}}]"), want: "web asks for",
		},
		"a small claim":      {objects: dataClaim("resources: {requests: {storage: 100Mi}}"), want: "less than 1 GB"},
		"the smallest claim": {objects: dataClaim("resources: {requests: {storage: 1G}}")},
		"an unknown class":   {objects: nfs, want: "unknown StorageClass nfs; add that class, or set storageClassName to scw-bssd or"},
		"another class":      {objects: nfs + object("storage.k8s.io/v1", "StorageClass", "nfs", "provisioner: nfs")},
		"another driver":     {objects: nfs + object("storage.k8s.io/v1", "CSIDriver", "nfs", "spec: {}")},
		"a static volume":    {objects: nfs + object("v1", "PersistentVolume", "a", "spec: {storageClassName: nfs}")},
		"a class in a text":  {objects: nfs + object("v1", "ConfigMap", "a", `data: {a: "kind: StorageClass"}`)},
		"a named volume":     {objects: dataClaim(shared + ", volumeName: a")},
		"no class":           {objects: dataClaim(shared + `, storageClassName: ""`)},

		"CPU":                  {objects: scaler("{resource: {name: cpu}}"), want: metrics},
		"the default metric":   {objects: scaler(""), want: metrics},
		"an external metric":   {objects: scaler("{external: {}}")},
		"own metrics":          {objects: scaler("") + service("v1beta1.metrics.k8s.io")},
		"only external values": {objects: scaler("") + service("v1beta1.external.metrics.k8s.io"), want: metrics},
		"metrics-server":       {objects: scaler(""), change: func(e *estate.Estate) { e.Addons.MetricsServer.Enabled = new(true) }},

		"no sandbox":     {objects: pods("Deployment", "runtimeClassName: gvisor"), want: "add siderolabs/gvisor"},
		"a sandbox":      {objects: pods("Deployment", "runtimeClassName: gvisor") + object("node.k8s.io/v1", "RuntimeClass", "gvisor", "handler: a")},
		"no such pool":   {objects: pods("Deployment", "nodeSelector: {tier: db}"), want: `select one of ["web"]`},
		"a pool":         {objects: pods("Deployment", "nodeSelector: {tier: web, kubernetes.io/os: linux}")},
		"an idle daemon": {objects: pods("DaemonSet", "nodeSelector: {tier: db}")},
	} {
		e := estateWith(t, map[string]string{"a.yaml": "---\n" + c.objects})
		e.Addons.Manifests = []estate.Manifests{{Name: "shop", Files: []string{"a.yaml"}}}
		e.Addons.Storage.Enabled = new(true)
		e.Scaleway.Zones = []string{"fr-par-1"}
		e.Pools = []estate.Pool{{Name: "web", Labels: map[string]string{"tier": "web"}}}
		if c.change != nil {
			c.change(e)
		}

		warnings, err := Check(e)
		got := strings.Join(warnings, "\n")
		if err != nil || (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("%s: %v, %q; want %q", name, err, got, c.want)
		}
	}
}
