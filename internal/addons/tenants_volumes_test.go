//go:build cluster || soak

package addons

import (
	"fmt"
	"net/http"
	"strings"

	"bastide/internal/addons/profile"
	"bastide/internal/estate"
	"bastide/internal/kube"
)

// guardsLocalVolumes keeps a namespace that is no tenant's from the local volume of another one.
func (c tenancy) guardsLocalVolumes() {
	e := *c.estate
	e.Pools = []estate.Pool{
		{Name: "edge", Count: 1, Type: "EM-A116X-SSD",
			Metal: &estate.Metal{Volumes: []estate.LocalVolume{{Name: "acme", Size: estate.GB, Namespace: "acme"}}}},
	}
	for _, o := range must(profile.Objects(&e, estate.LocalVolumesName, profile.Facts{}))(c.t) {
		must(c.api.Apply(c.t.Context(), o, kube.Applying{}))(c.t)
	}
	c.settle()
	const (
		claims = "/api/v1/namespaces/plain/persistentvolumeclaims"
		bound  = "annotations: {pv.kubernetes.io/bind-completed: 'yes'}"
		binder = "system:serviceaccount:kube-system:persistent-volume-binder"
	)
	volume := "volumeName: " + e.NodeName("edge", 1) + ".acme"
	claim := func(name, metadata, spec string) string {
		return fmt.Sprintf("{metadata: {name: %s, %s}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1M}}, %s}}", name,
			metadata, spec)
	}
	c.admit("eve", http.MethodPost, claims, claim("named", "", volume)) // Kubernetes compares the class of this one
	c.create(claims, claim("lost", bound, ""))
	for _, w := range [][3]string{
		{http.MethodPost, "", claim("new", bound, volume)},
		{http.MethodPatch, "/named", "{metadata: {" + bound + "}}"},
		{http.MethodPatch, "/named/status", "{metadata: {" + bound + "}}"},
		{http.MethodPatch, "/lost", "{spec: {" + volume + "}}"},
	} {
		if answer, admitted := c.send("eve", w[0], claims+w[1]+dry, w[2]); admitted || !strings.Contains(answer, "only Kubernetes binds") {
			c.t.Errorf("%v: %s", w, answer)
		}
	}
	c.admit("eve", http.MethodPost, claims, claim("own", "", "storageClassName: "+estate.LocalClass))
	c.create("/apis/rbac.authorization.k8s.io/v1/namespaces/plain/rolebindings", // it sends PUT, and this test PATCH
		"{metadata: {name: binder}, subjects: [{kind: User, name: '"+binder+"'}], roleRef: {kind: ClusterRole, name: cluster-admin}}")
	c.until(func() bool {
		_, admitted := c.send(binder, http.MethodPatch, claims+"/own"+dry, "{}")
		return admitted
	})
	c.admit(binder, http.MethodPatch, claims+"/own", "{metadata: {"+bound+"}, spec: {volumeName: other}}")
	c.admit("eve", http.MethodPatch, claims+"/own", "{metadata: {labels: {a: b}}}")
}
