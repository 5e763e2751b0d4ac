//go:build cluster || soak

package addons

import (
	"fmt"

	"bastide/internal/addons/object"
	"bastide/internal/addons/tenants"
)

// warnsOfGains has a free volume, and a chart that extends the role to which acme has bound a ServiceAccount.
func (c quotaCluster) warnsOfGains() {
	for name, spec := range map[string]string{"spare": "scw-bssd", "ours": "other", "held": "scw-bssd, claimRef: {namespace: plain, name: a}"} {
		c.create("/api/v1/persistentvolumes", fmt.Sprintf(
			"{metadata: {name: %s}, spec: {accessModes: [ReadWriteOnce], capacity: {storage: 1G}, hostPath: {path: /a}, storageClassName: %s}}",
			name, spec))
	}
	c.says(c.planWarnings(), "spare is free", "!ours is free", "!held is free")
	c.edit("admin", "/api/v1/persistentvolumes/spare", `{"spec":{"claimRef":{"namespace":"plain","name":"b"}}}`)
	c.says(c.planWarnings(), "!is free")

	extending := func(into string, exists bool) string {
		role := object.Ref{APIVersion: "rbac.authorization.k8s.io/v1", Kind: "ClusterRole", Name: "chart"}.Object()
		role.SetLabels(map[string]string{"rbac.authorization.k8s.io/aggregate-to-" + into: "true"})
		chart := tenants.Change{AddOn: "chart", Objects: []tenants.Compared{{Object: role, Exists: exists, Changes: !exists}}}
		return fmt.Sprint(chart.Warnings(c.t.Context(), c.api, c.estate))
	}
	c.says(extending("view", false), "acme/app")
	c.says(extending("view", true)+extending("admin", false), "!acme/app")
}
