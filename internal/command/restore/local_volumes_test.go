package restore

import (
	"testing"

	"bastide/internal/estate"
	"bastide/internal/talos/snapshot"
)

func TestEtcdStartsWithoutTheLabelsOfLocalVolumes(t *testing.T) {
	values := storedValues(t, `{apiVersion: v1, kind: Node, metadata: {name: edge-1, labels: {volumes.bastide/data: "true", team: shop}}}`)
	values["minions/edge-1"] = values["nodes/edge-1"]
	delete(values, "nodes/edge-1")
	d := databaseWith(t, values)

	e := &estate.Estate{Pools: []estate.Pool{{Metal: &estate.Metal{Volumes: []estate.LocalVolume{{Name: "data"}}}}}}
	must(t, withholdLocalVolumes(e, d, snapshot.Keys{}))
	wantWords(t, objectsBelow(t, d, ""), "shop", "!volumes.bastide")
}
