package repair

import (
	"context"
	"encoding/json"
	"fmt"

	core "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/talos"
	"bastide/internal/workload"
)

// The ConfigMap has a Record in JSON for each node that was ever repaired.
const (
	recordName = workload.RepairsConfigMap
)

var recordPath = kube.ConfigMaps.In("kube-system").Named(recordName)

func readRecords(ctx context.Context, api *kube.Client) (map[string]Record, error) {
	var all core.ConfigMap
	if err := api.Get(ctx, recordPath, &all); err != nil && !apierrors.IsNotFound(err) {
		return nil, err
	}
	records := map[string]Record{}
	for node, text := range all.Data {
		var r Record
		if err := json.Unmarshal([]byte(text), &r); err != nil {
			return nil,
				fmt.Errorf("the key %s of the ConfigMap kube-system/%s is damaged, so remove it: %w", node, recordName, err)
		}
		records[node] = r
	}
	return records, nil
}

// write needs the lock.
func (r Record) write(ctx context.Context, c *talos.Cluster, node string) error {
	text, err := json.Marshal(r)
	if err != nil {
		return err
	}
	api, err := c.Reach.Kubernetes()
	if err != nil {
		return err
	}
	defer api.Close()
	change := core.ConfigMap{Name: recordName, Data: map[string]string{node: string(text)}}
	if err = api.Patch(ctx, recordPath, change); apierrors.IsNotFound(err) {
		if err = createRecords(ctx, api); err == nil {
			err = api.Patch(ctx, recordPath, change)
		}
	}
	if err != nil {
		return outcome.Fail("could not note the repair of "+node+" in the ConfigMap kube-system/"+recordName, "",
			"the next round tries again").Because(err)
	}
	return nil
}

// createRecords applies an empty ConfigMap. A role can allow that for one name, and a POST only for all.
func createRecords(ctx context.Context, api *kube.Client) error {
	empty := &kube.Object{}
	empty.SetGroupVersionKind(core.SchemeGroupVersion.WithKind("ConfigMap"))
	empty.SetNamespace(metav1.NamespaceSystem)
	empty.SetName(recordName)
	_, err := api.Apply(ctx, empty, kube.Applying{})
	return err
}
