package addons

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"bastide/internal/kube"
	"bastide/internal/outcome/advice"
)

// UnfinishedDestroy is the add-on that an interrupted destroy leaves. A restore deletes it too, and never holds it.
const UnfinishedDestroy = unfinished

// The ConfigMap of that add-on, and its key. Both are stored.
const (
	destroyRecordName = "bastide-destroy"
	destroyRecordKey  = "record"
)

// destroyRecord says what destroy deletes in the cluster, for a user who keeps the cluster after all.
type destroyRecord struct {
	Services []string     `json:"services,omitempty"` // NAMESPACE/NAME
	Snapshot LastSnapshot `json:"snapshot"`           // contains those Services
}

// LastSnapshot says where destroy has saved etcd. Either place may be empty.
type LastSnapshot struct {
	ID   string `json:"id,omitempty"` // in the estate's bucket
	File string `json:"file,omitempty"`
}

// restore returns the command that restores a namespace from the snapshot. It prefers the bucket, which another
// checkout can read too.
func (s LastSnapshot) restore(namespace string) advice.Command {
	command := advice.Bastide("restore", advice.Env, "--namespace", namespace)
	switch {
	case s.ID != "":
		return command.With("--snapshot", s.ID)
	case s.File != "":
		return command.With("--file", s.File)
	}
	return command
}

// readDestroyRecord returns an empty record if there is none, as after the destroy of an older release.
func readDestroyRecord(ctx context.Context, api *kube.Client) (r destroyRecord, err error) {
	found, err := api.List[core.ConfigMap](ctx, kube.In(metav1.NamespaceSystem),
		kube.WithFields("metadata.name="+destroyRecordName))
	if err != nil {
		return r, err
	}

	i := slices.IndexFunc(found, func(c core.ConfigMap) bool { return c.Name == destroyRecordName })
	if i >= 0 && json.Unmarshal([]byte(found[i].Data[destroyRecordKey]), &r) != nil {
		return destroyRecord{}, nil // a damaged record must not stop destroy
	}
	return r, nil
}

// nextDestroyRecord returns the ConfigMap for this run of destroy. It keeps the etcd snapshot of an earlier run,
// because the later one lacks the Services that were deleted then.
func nextDestroyRecord(ctx context.Context, api *kube.Client, last LastSnapshot) (*kube.Object, error) {
	r, err := readDestroyRecord(ctx, api)
	if err != nil {
		return nil, err
	}
	services, err := ListServices(ctx, api)
	if err != nil {
		return nil, err
	}

	if len(r.Services) == 0 {
		r.Snapshot = last
	}
	for _, s := range services {
		r.Services = append(r.Services, s.Namespace+"/"+s.Name)
	}
	r.Services = slices.Compact(slices.Sorted(slices.Values(r.Services)))

	text, err := json.Marshal(r)
	if err != nil {
		return nil, err
	}

	o := new(kube.Object)
	o.SetAPIVersion("v1")
	o.SetKind("ConfigMap")
	o.SetNamespace(metav1.NamespaceSystem)
	o.SetName(destroyRecordName)
	return o, unstructured.SetNestedField(o.Object, string(text), "data", destroyRecordKey)
}

// afterUnfinishedDestroy returns a line for each namespace in which an interrupted destroy has deleted Services, with
// the command that brings them back. It leaves out the Services of the file, which up creates again.
func (l *Layer) afterUnfinishedDestroy(
	ctx context.Context, api *kube.Client, known inventories, all []addOn,
) (lines []string) {
	if _, interrupted := known[unfinished]; !interrupted || l.Reader {
		return nil
	}

	r, err := readDestroyRecord(ctx, api)
	var present []core.Service
	if err == nil {
		present, err = api.List[core.Service](ctx)
	}
	if err != nil {
		return []string{"a destroy was interrupted, and bastide could not read which Services it deleted: " + err.Error()}
	}

	deleted := map[string][]string{} // by namespace
	for _, service := range r.Services {
		namespace, name, _ := strings.Cut(service, "/")
		exists := slices.ContainsFunc(present, func(s core.Service) bool {
			return s.Namespace == namespace && s.Name == name && s.DeletionTimestamp == nil
		})
		if !exists && !hasService(all, namespace, name) {
			deleted[namespace] = append(deleted[namespace], service)
		}
	}

	for _, namespace := range slices.Sorted(maps.Keys(deleted)) {
		lines = append(lines, advice.Sayf("an interrupted destroy deleted the Service %s; after `%s`, "+
			"bring it back with `%s`",
			strings.Join(deleted[namespace], " and "), advice.Up(), r.Snapshot.restore(namespace)).Text)
	}
	return lines
}

func hasService(all []addOn, namespace, name string) bool {
	return slices.ContainsFunc(all, func(a addOn) bool {
		return slices.ContainsFunc(a.objects, func(o *kube.Object) bool {
			return o.GetKind() == "Service" && o.GetNamespace() == namespace && o.GetName() == name
		})
	})
}
