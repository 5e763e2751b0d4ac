package model

import (
	"context"
	"encoding/base64"
	"errors"
	"io"
	"net/http"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strings"

	jsonpatch "gopkg.in/evanphx/json-patch.v4"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/json"
)

// kinds are those that the API server has, by their group. One with a star has no namespace.
var kinds = map[string]string{
	"v1": "*Namespace *Node *PersistentVolume PersistentVolumeClaim ConfigMap Secret ServiceAccount Service Pod " +
		"ResourceQuota LimitRange Event",
	"apps/v1":                         "Deployment DaemonSet StatefulSet ReplicaSet",
	"talos.dev/v1alpha1":              "ServiceAccount",
	"batch/v1":                        "CronJob Job",
	"policy/v1":                       "PodDisruptionBudget",
	"coordination.k8s.io/v1":          "Lease",
	"discovery.k8s.io/v1":             "EndpointSlice",
	"networking.k8s.io/v1":            "NetworkPolicy Ingress *IngressClass",
	"storage.k8s.io/v1":               "*StorageClass *CSIDriver *CSINode *VolumeAttachment",
	"rbac.authorization.k8s.io/v1":    "Role RoleBinding *ClusterRole *ClusterRoleBinding",
	"admissionregistration.k8s.io/v1": "*ValidatingAdmissionPolicy *ValidatingAdmissionPolicyBinding",
}

func resourceOf(kind string) string {
	plural, _ := meta.UnsafeGuessKindToResource(schema.GroupVersionKind{Kind: kind})
	return plural.Resource
}

func resourcesOf(group string) (all []metav1.APIResource) {
	for word := range strings.FieldsSeq(kinds[group]) {
		kind, global := strings.CutPrefix(word, "*")
		all = append(all, metav1.APIResource{Name: resourceOf(kind), Kind: kind, Namespaced: !global})
	}
	return all
}

var route = regexp.MustCompile(`^/(?:api/|apis/([^/]+/))([^/]+)(?:/(?:namespaces/([^/]+)/)?([^/]+)(?:/([^/]+))?)?$`)

// withEtcd first lets the controllers do their work.
func (c *Cluster) withEtcd(ctx context.Context, use func(*etcd) error) error {
	c.etcdMu.Lock()
	defer c.etcdMu.Unlock()
	if c.etcd == nil || !c.running(true).on {
		return errNoEtcd
	}
	controllers{c, c.etcd}.settle(context.WithoutCancel(ctx))
	return use(c.etcd)
}

// serveCommand lets a kill strike at the changes of PersistentVolumes, which decide whether data stays.
func (c *Cluster) serveCommand(w http.ResponseWriter, r *http.Request) {
	marksVolume := r.Method == http.MethodPatch && strings.HasPrefix(r.URL.Path, "/api/v1/persistentvolumes/")
	mayBeRepair := c.FailsOver && r.Method != http.MethodGet
	if !marksVolume && !mayBeRepair {
		c.ServeHTTP(w, r)
		return
	}
	if killed := c.Change(r.URL.Path, func() { c.ServeHTTP(w, r) }); killed != nil {
		panic(http.ErrAbortHandler)
	}
}

// ServeHTTP is the Kubernetes API. It lets everybody in, and takes a server-side apply for a merge.
func (c *Cluster) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err == nil {
		err = c.withEtcd(r.Context(), func(e *etcd) (err error) {
			body, err = c.answer(e, r, body)
			return err
		})
	}
	w.Header().Set("Content-Type", "application/json")
	if err != nil {
		failure, known := errors.AsType[*apierrors.StatusError](err)
		if !known {
			failure = apierrors.NewInternalError(err)
		}
		failure.ErrStatus.TypeMeta = metav1.TypeMeta{APIVersion: "v1", Kind: "Status"}
		w.WriteHeader(int(failure.ErrStatus.Code))
		body, _ = json.Marshal(failure.ErrStatus) // it has only plain values
	}
	_, _ = w.Write(body)
}

func (c *Cluster) answer(e *etcd, r *http.Request, body []byte) ([]byte, error) {
	if r.URL.Path == "/version" {
		return json.Marshal(map[string]string{"gitVersion": c.running(true).kubernetes()})
	}
	if strings.HasSuffix(r.URL.Path, "/proxy/stats/summary") {
		return []byte(`{"pods": []}`), nil // no pod runs
	}
	if pod, evicts := strings.CutSuffix(r.URL.Path, "/eviction"); evicts && c.RunsPinnedPods {
		return e.evict(pod, r.URL.Query(), body)
	}
	notFound := apierrors.NewNotFound(schema.GroupResource{}, r.URL.Path)
	at := route.FindStringSubmatch(r.URL.Path)
	if at == nil {
		return nil, notFound
	}
	resources := resourcesOf(at[1] + at[2])
	i := slices.IndexFunc(resources, func(r metav1.APIResource) bool { return r.Name == at[4] })
	key := path.Join(customGroup(at[1]), at[4], at[3], at[5])
	have := e.objects[key]
	switch {
	case at[4] == "":
		return json.Marshal(metav1.APIResourceList{APIResources: resources})
	case i < 0:
		return nil, notFound
	case r.Method == http.MethodGet && at[5] == "":
		return listed(e.list(key), r.URL.Query())
	case have == nil && (r.Method == http.MethodPost || strings.Contains(r.Header.Get("Content-Type"), "apply")):
		have = object(`{"apiVersion": %q, "kind": %q}`, at[1]+at[2], resources[i].Kind)
		have.SetNamespace(at[3])
	case have == nil:
		return nil, notFound
	case r.Method == http.MethodDelete:
		e.remove(have)
		return have.MarshalJSON()
	case r.Method == http.MethodGet:
		return have.MarshalJSON()
	}
	return e.write(have, body, r.URL.Query())
}

func listed(all []item, query url.Values) ([]byte, error) {
	selector, err := labels.Parse(query.Get("labelSelector"))
	if err != nil {
		return nil, err
	}
	byField, err := fields.ParseSelector(query.Get("fieldSelector"))
	if err != nil {
		return nil, err
	}

	all = slices.DeleteFunc(all, func(o item) bool {
		return !selector.Matches(labels.Set(o.GetLabels())) || !hasFields(o, byField)
	})
	return json.Marshal(map[string][]item{"items": all})
}

// hasFields reports whether an object matches a field selector.
func hasFields(o item, selector fields.Selector) bool {
	values := fields.Set{}
	for _, wanted := range selector.Requirements() {
		values[wanted.Field] = field(o, strings.Split(wanted.Field, ".")...)
	}
	return selector.Matches(values)
}

func merged(o item, change []byte) (item, error) {
	text, err := o.MarshalJSON()
	if err == nil {
		text, err = jsonpatch.MergePatch(text, change)
	}
	if err != nil {
		return nil, err
	}
	return decode(text)
}

// Of the policy that limits the maintenance pod's right to patch Nodes, the model plays only the refusal of its probe.
const (
	releasePolicy  = "bastide-maintain-nodes"
	policyBindings = "validatingadmissionpolicybindings/"
)

func (e *etcd) write(have item, change []byte, query url.Values) ([]byte, error) {
	o, err := merged(have, change)
	switch {
	case err != nil:
		return nil, err
	case have.GetUID() == "" && e.objects[keyOf(o)] != nil:
		return nil, apierrors.NewAlreadyExists(schema.GroupResource{}, keyOf(o))
	case o.GetResourceVersion() != have.GetResourceVersion():
		return nil, apierrors.NewConflict(schema.GroupResource{}, keyOf(o), errors.New("it has changed"))
	case keyOf(o) == "configmaps"+system+releasePolicy && e.objects[policyBindings+releasePolicy] != nil:
		return nil, apierrors.NewForbidden(schema.GroupResource{}, keyOf(o),
			errors.New("ValidatingAdmissionPolicy '"+releasePolicy+"' denied request"))
	case have.GetUID() == "":
		o.SetManagedFields([]metav1.ManagedFieldsEntry{{Manager: query.Get("fieldManager")}})
	}
	plain, _, _ := unstructured.NestedStringMap(o.Object, "stringData")
	delete(o.Object, "stringData")
	for key, value := range plain {
		_ = unstructured.SetNestedField(o.Object, base64.StdEncoding.EncodeToString([]byte(value)), "data", key)
	}
	if !query.Has("dryRun") {
		e.put(o)
	}
	return o.MarshalJSON()
}
