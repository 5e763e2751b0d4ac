package restore

import (
	"strings"
	"testing"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/talos/snapshot"
)

const nodeObjects = `
{apiVersion: v1, kind: Node, spec: {providerID: "scaleway://instance/fr-par-1/old-id", podCIDR: 10.244.7.0/24}, metadata: {name: web-1,
  annotations: {csi.volume.kubernetes.io/nodeid: fr-par-1/old-id}, labels: {node.kubernetes.io/instance-type: SMALL}}}
---
{apiVersion: storage.k8s.io/v1, kind: CSINode, metadata: {name: web-1}, spec: {drivers: [{name: csi.scaleway.com, nodeID: fr-par-1/old-id}]}}
---
{apiVersion: storage.k8s.io/v1, kind: VolumeAttachment, metadata: {name: data}, spec: {attacher: csi.scaleway.com, nodeName: web-1},
  status: {attached: true}}
---
{apiVersion: v1, kind: Pod, metadata: {namespace: shop, name: store-0, ownerReferences: [{controller: true}]}, spec: {nodeName: web-1}}`

func TestEtcdStartsWithThePresentServerOfEachNode(t *testing.T) {
	for server, words := range map[string][]string{
		"fr-par-1/old-id": {"old-id", "SMALL", `"attached":true`, "store-0"},
		"fr-par-1/new-id": {"!old-id", "instance/fr-par-1/new-id", `"nodeID":"fr-par-1/new-id"`, "LARGE", "10.244.7.0", `"attached":false`, "store-0"},
		"fr-par-2/new-id": {`!"Node"`, `!"CSINode"`, "!store-0"},
	} {
		values := storedValues(t, nodeObjects)
		values["minions/web-1"] = values["nodes/web-1"]
		delete(values, "nodes/web-1")
		d := databaseWith(t, values)
		zone, id, _ := strings.Cut(server, "/")
		must(t, nameNewServers(d, snapshot.Keys{}, plan.Live{Steps: map[string]plan.Observed{
			blueprint.ID(blueprint.KindServer, "web-1"): {Zone: zone, CloudID: id, Spec: blueprint.Server{Type: "LARGE"}}}}))
		wantWords(t, objectsBelow(t, d, ""), words...)
	}
}
