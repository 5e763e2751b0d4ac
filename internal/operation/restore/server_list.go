package restore

import (
	"regexp"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"bastide/internal/addons/profile"
	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/operation/backup"
	"bastide/internal/plan/blueprint"
)

// serverInList is the part of an entry that names a node's server.
var serverInList = regexp.MustCompile(`"id":"[^"]*","location":\{"zone_id":"[^"]*"`)

// NameServers corrects the list from which the storage driver learns each node's server. The driver reads it once,
// before any add-on is applied, and with the ID of a deleted server it could attach no volume.
func (c cluster) NameServers(v *operation.Survey, d *Data) error {
	if _, on := v.Graph.Step(blueprint.ID(blueprint.KindAddOn, estate.StorageName)); !on {
		return nil
	}
	keys, err := backup.KeysOf(c.Session)
	if err != nil {
		return err
	}
	return keys.Rewrite(d.file, []string{"configmaps/kube-system/" + profile.ServerList}, func(o runtime.Object) bool {
		list, is := o.(*core.ConfigMap)
		if !is {
			return true
		}
		for node, entry := range list.Data {
			if server, there := v.Live.Get(blueprint.ID(blueprint.KindServer, node)); there {
				list.Data[node] = serverInList.ReplaceAllLiteralString(entry,
					`"id":"`+server.CloudID+`","location":{"zone_id":"`+server.Zone+`"`)
			}
		}
		return true
	})
}
