package observer

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"strings"

	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

// state is what exists at one moment.
type state struct {
	cluster     client
	jobsVersion string

	objects   map[types.UID]object
	addOns    map[ref]string    // the add-on whose inventory lists an object
	volumes   map[string]string // the names of those at Scaleway, by ID
	addresses map[string]string // see Observer
}

// ref is an entry of an inventory.
type ref struct{ APIVersion, Kind, Namespace, Name string }

// String names an object as a plan does.
func (r ref) String() string {
	if r.Namespace == "" {
		return r.Kind + " " + r.Name
	}
	return r.Kind + " " + r.Namespace + "/" + r.Name
}

// object has the fields of all kinds that matter here.
type object struct {
	Kind     string
	Metadata metav1.ObjectMeta
	Spec     map[string]any
	Status   struct {
		Conditions []struct{ Type, Status string }
		NodeInfo   core.NodeSystemInfo

		ObservedGeneration                                    int64
		Replicas, UpdatedReplicas                             int
		DesiredNumberScheduled, UpdatedNumberScheduled, Ready int
	}
	custom bool
}

func (o object) name() string { return ref{"", o.Kind, o.Metadata.Namespace, o.Metadata.Name}.String() }

func (o object) is(condition string) bool {
	return slices.Contains(o.Status.Conditions, struct{ Type, Status string }{condition, "True"})
}

// kinds are the built-in kinds that are read, with their paths.
var kinds = map[string]string{
	"Node": "/api/v1/nodes", "Pod": "/api/v1/pods", "PersistentVolumeClaim": "/api/v1/persistentvolumeclaims",
	"PersistentVolume": "/api/v1/persistentvolumes", "Deployment": "/apis/apps/v1/deployments",
	"ReplicaSet": "/apis/apps/v1/replicasets", "StatefulSet": "/apis/apps/v1/statefulsets",
	"DaemonSet": "/apis/apps/v1/daemonsets", "Job": "/apis/batch/v1/jobs",
	"HorizontalPodAutoscaler": "/apis/autoscaling/v2/horizontalpodautoscalers",
}

func (o *Observer) read(ctx context.Context) (*state, error) {
	s := &state{objects: map[types.UID]object{}, addOns: map[ref]string{}, volumes: map[string]string{},
		addresses: map[string]string{}}
	var err error
	if s.cluster, err = connect(ctx, o.Region); err != nil {
		return nil, err
	}
	region := client{&http.Client{Transport: &http.Transport{DisableKeepAlives: true}}, o.URL}
	if err := s.readRegion(ctx, region); err != nil {
		return nil, err
	}

	for kind, path := range kinds {
		all, err := get[list[object]](ctx, s.cluster, path)
		if err != nil {
			return nil, errors.Join(ErrNoCluster, err)
		}
		for _, item := range all.Items {
			item.Kind = kind
			s.objects[item.Metadata.UID] = item
		}
		if kind == "Job" {
			s.jobsVersion = all.Metadata.ResourceVersion
		}
	}
	if err := s.readAddOns(ctx); err != nil {
		return nil, errors.Join(ErrNoCluster, err)
	}
	return s, nil
}

func (s *state) readRegion(ctx context.Context, region client) error {
	faults, err := get[struct{ Events []struct{} }](ctx, region, "/sim/faults")
	if err != nil {
		return err
	}
	if len(faults.Events) > 0 {
		return ErrDisturbed
	}

	type resource struct{ ID, Name string }
	all, err := get[struct {
		Products map[string]map[string][]resource
		Owned    map[string][]resource
	}](ctx, region, "/sim/state")
	if err != nil {
		return err
	}
	for _, volume := range all.Products["block"]["volume"] {
		s.volumes[volume.ID] = volume.Name
	}
	for tag, owned := range all.Owned {
		if _, step, is := strings.Cut(tag, ":step="); is && strings.Contains(step, "-ip/") {
			s.addresses[step] = owned[0].ID
		}
	}
	return nil
}

// readAddOns reads the inventories, and the objects of the kinds that add-ons define.
func (s *state) readAddOns(ctx context.Context) error {
	maps, err := get[list[core.ConfigMap]](ctx, s.cluster,
		"/api/v1/namespaces/kube-system/configmaps?labelSelector=app.kubernetes.io/managed-by%3Dbastide")
	if err != nil {
		return err
	}
	for _, m := range maps.Items {
		name, isInventory := strings.CutPrefix(m.Name, "bastide-addon-")
		if !isInventory {
			continue
		}
		var listed []ref
		if err := json.Unmarshal([]byte(m.Data["objects"]), &listed); err != nil {
			return err
		}
		for _, r := range listed {
			s.addOns[r] = name
			if r.Kind == "CustomResourceDefinition" {
				err = errors.Join(err, s.readCustom(ctx, r.Name))
			}
		}
	}
	return err
}

func (s *state) readCustom(ctx context.Context, definition string) error {
	plural, group, _ := strings.Cut(definition, ".")
	served, err := get[metav1.APIGroup](ctx, s.cluster, "/apis/"+group)
	var all list[struct {
		Kind     string
		Metadata metav1.ObjectMeta
		Spec     map[string]any
	}]
	if err == nil {
		err = into(ctx, s.cluster, "/apis/"+served.PreferredVersion.GroupVersion+"/"+plural, &all)
	}
	if errors.Is(err, errNotFound) {
		return nil
	}
	for _, item := range all.Items {
		s.objects[item.Metadata.UID] = object{Kind: item.Kind, Metadata: item.Metadata, Spec: item.Spec, custom: true}
	}
	return err
}

func into[T any](ctx context.Context, c client, path string, value *T) (err error) {
	*value, err = get[T](ctx, c, path)
	return err
}

// addOnOf is empty for an object that no inventory lists.
func (s *state) addOnOf(o object) string {
	for r, name := range s.addOns {
		if r.String() == o.name() {
			return name
		}
	}
	return ""
}

// owners returns the controller of an object, then the controller of that, and so on.
func (s *state) owners(o object) (chain []object) {
	controller := metav1.GetControllerOfNoCopy
	for owner := controller(&o.Metadata); owner != nil; owner = controller(&o.Metadata) {
		var known bool
		if o, known = s.objects[owner.UID]; !known {
			o = object{Kind: owner.Kind, Metadata: metav1.ObjectMeta{Name: owner.Name}}
		}
		chain = append(chain, o)
	}
	return chain
}

func (r ref) meta() metav1.ObjectMeta { return metav1.ObjectMeta{Namespace: r.Namespace, Name: r.Name} }
