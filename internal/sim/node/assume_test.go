//go:build cluster || soak

package node_test

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"
	"sigs.k8s.io/yaml"
)

// applier applies objects in YAML at their paths.
type applier struct {
	*region
	k *kubernetes.Clientset
}

func (a applier) try(ctx context.Context, at, object string) error {
	var o unstructured.Unstructured
	if err := yaml.Unmarshal([]byte(strings.ReplaceAll(object, "\t", " ")), &o.Object); err != nil {
		a.t.Fatal(err)
	}
	o.SetName(path.Base(at))
	body, err := o.MarshalJSON()
	if err == nil {
		err = a.k.RESTClient().Patch(types.ApplyPatchType).AbsPath(at).Param("fieldManager", "test").Body(body).Do(ctx).Error()
	}
	if apierrors.IsInvalid(err) || apierrors.IsBadRequest(err) {
		a.t.Fatal(err)
	}
	return err
}

// apply waits until an object is taken, or until it is refused with the words.
func (a applier) apply(at, object, refusal string) {
	a.t.Helper()
	a.until(at+" "+refusal, func(ctx context.Context) error {
		err := a.try(ctx, at, object)
		if refusal == "" {
			return err
		}
		if err == nil || !strings.Contains(err.Error(), refusal) {
			return fmt.Errorf("the answer is: %w", err)
		}
		return nil
	})
}

const made = "/api/v1/namespaces/made/"

// pod creates a pod that mounts a volume, given by its source.
func (a applier) pod(name, volume, more string) {
	a.t.Helper()
	a.apply(made+"pods/"+name, fmt.Sprintf(`{apiVersion: v1, kind: Pod, metadata: {labels: {app: %s}}, spec: {%s volumes: [{name: v, %s}],
		containers: [{name: c, image: "example.org/c:1", volumeMounts: [{name: v, mountPath: /v}]}]}}`, name, more, volume), "")
}

// shows waits for a phase of a pod, and for an event with the words.
func (a applier) shows(pod, phase, event string) {
	a.t.Helper()
	a.until(pod+" "+phase+" "+event, func(ctx context.Context) error {
		p, err := a.k.CoreV1().Pods("made").Get(ctx, pod, metav1.GetOptions{})
		if err != nil {
			return err
		}
		events, err := a.k.CoreV1().Events("made").List(ctx, metav1.ListOptions{FieldSelector: "reason=FailedMount,involvedObject.name=" + pod})
		if err == nil && (string(p.Status.Phase) != phase || (event != "" && (len(events.Items) == 0 || events.Items[0].Message != event))) {
			err = fmt.Errorf("%s, with %+v", p.Status.Phase, events.Items)
		}
		return err
	})
}

func (a applier) define(plural, kind, group, more string) {
	a.t.Helper()
	const schema = "served: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}"
	a.apply("/apis/apiextensions.k8s.io/v1/customresourcedefinitions/"+plural+"."+group, fmt.Sprintf(`{apiVersion: apiextensions.k8s.io/v1,
		kind: CustomResourceDefinition, metadata: {annotations: {cert-manager.io/inject-ca-from: made/hook}}, spec: {%s group: %s, scope: Namespaced,
		names: {kind: %s, plural: %s}, versions: [{name: v1, storage: true, %[5]s}, {name: v2, storage: false, %[5]s}]}}`, more, group, kind,
		plural, schema), "")
}

// assumptions shows what the region assumes about programs that it does not run, and what it does not.
func (r *region) assumptions(k *kubernetes.Clientset) {
	a := applier{r, k}
	a.apply("/api/v1/namespaces/made", "{apiVersion: v1, kind: Namespace}", "")
	a.missingSecrets()
	a.webhooks()
	a.aggregatedAPI()
	var got []string
	for _, n := range r.farm.Assumed.Notes() {
		got = append(got, n.What)
	}
	want := []string{"the Secret made/issued", "the Secret made/own", "the Secret made/plain", "the admission webhook made/hook",
		"the aggregated API made/metrics", "the conversion webhook made/convert"}
	if !slices.Equal(got, want) {
		r.t.Errorf("the region has assumed %q, want %q", got, want)
	}
}

func (a applier) missingSecrets() {
	const rbac, failed = "/apis/rbac.authorization.k8s.io/v1/namespaces/made/", `MountVolume.SetUp failed for volume "v" : `
	a.apply(made+"serviceaccounts/maker", "{apiVersion: v1, kind: ServiceAccount}", "")
	a.apply(rbac+"roles/maker",
		`{apiVersion: rbac.authorization.k8s.io/v1, kind: Role, rules: [{apiGroups: [""], resources: [secrets], verbs: [create]}]}`, "")
	a.apply(rbac+"rolebindings/maker", `{apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding, subjects: [{kind: ServiceAccount, name: maker}],
		roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: maker}}`, "")
	a.apply(made+"configmaps/settings", "{apiVersion: v1, kind: ConfigMap, data: {a: b}}", "")
	a.define("certificates", "Certificate", "cert-manager.io", "")
	a.pod("plain", "secret: {secretName: plain}", "")
	a.pod("own", "secret: {secretName: own}", "serviceAccountName: maker,") // it cannot create what it needs to start
	a.pod("issued", "projected: {sources: [{secret: {name: issued}}]}", "")
	a.pod("key", "configMap: {name: settings, items: [{key: c, path: c}]}", "")
	a.pod("optional", "secret: {secretName: plain, optional: true}", "")
	a.shows("optional", "Running", "")
	a.shows("key", "Pending", failed+"configmap references non-existent config key: c")
	for _, name := range []string{"plain", "own", "issued"} {
		a.shows(name, "Pending", failed+`secret "`+name+`" not found`)
	}
	a.apply("/apis/cert-manager.io/v1/namespaces/made/certificates/c",
		"{apiVersion: cert-manager.io/v1, kind: Certificate, spec: {secretName: issued}}", "")
	a.shows("issued", "Running", "")
	a.shows("plain", "Pending", "")

	a.pod("job", "emptyDir: {}", "serviceAccountName: maker, restartPolicy: Never,")
	a.shows("job", "Succeeded", "")
	if err := a.k.RbacV1().RoleBindings("made").Delete(a.t.Context(), "maker", metav1.DeleteOptions{}); err != nil { // as a chart deletes its hooks
		a.t.Fatal(err)
	}
	a.shows("plain", "Running", "")
	a.shows("own", "Running", "")
	a.shows("key", "Pending", "")
}

func (a applier) webhooks() {
	for _, name := range []string{"hook", "convert"} {
		a.apply(made+"services/"+name, "{apiVersion: v1, kind: Service, spec: {selector: {app: hook}, ports: [{port: 443, targetPort: 10250}]}}", "")
	}
	configure := func(annotations, bundle string) {
		a.apply("/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations/hook", fmt.Sprintf(`{apiVersion: admissionregistration.k8s.io/v1,
			kind: ValidatingWebhookConfiguration, metadata: {annotations: {%s}}, webhooks: [{name: hook.example.org, sideEffects: None,
			admissionReviewVersions: [v1], objectSelector: {matchLabels: {judged: "yes"}}, clientConfig: {%s service: {namespace: made, name: hook}},
			rules: [{apiGroups: [""], apiVersions: [v1], operations: ["*"], resources: [configmaps]}]}]}`, annotations, bundle), "")
	}
	judge := func(refusal string) {
		a.t.Helper()
		a.apply(made+"configmaps/judged", `{apiVersion: v1, kind: ConfigMap, metadata: {labels: {judged: "yes"}}}`, refusal)
	}
	configure("", "")
	judge("connection refused")
	a.pod("hook", "emptyDir: {}", "")
	judge("unknown authority") // nothing would inject the caBundle
	configure("cert-manager.io/inject-ca-from: made/hook", "")
	judge("")
	certificate, key := a.selfSigned("hook.made.svc")
	configure("", "caBundle: "+certificate+",")
	judge("unknown authority")
	a.apply(made+"secrets/hook", fmt.Sprintf("{apiVersion: v1, kind: Secret, data: {cert: %s, key: %s}}", certificate, key), "")
	judge("")

	a.define("things", "Thing", "example.org",
		"conversion: {strategy: Webhook, webhook: {conversionReviewVersions: [v1], clientConfig: {service: {namespace: made, name: convert}}}},")
	a.apply("/apis/example.org/v2/namespaces/made/things/one", "{apiVersion: example.org/v2, kind: Thing, spec: {a: b}}", "")
}

// aggregatedAPI shows that an API like that of metrics-server does not block the deletion of a namespace.
func (a applier) aggregatedAPI() {
	const registration = "/apis/apiregistration.k8s.io/v1/apiservices/v1.metrics.example.org"
	a.apply(made+"services/metrics", "{apiVersion: v1, kind: Service, spec: {selector: {app: hook}, ports: [{port: 443}]}}", "")
	a.apply(registration, `{apiVersion: apiregistration.k8s.io/v1, kind: APIService, spec: {group: metrics.example.org, version: v1,
		groupPriorityMinimum: 100, versionPriority: 100, insecureSkipTLSVerify: true, service: {namespace: made, name: metrics}}}`, "")
	a.awaitRefusal("/apis/metrics.example.org/v1/pods", "this API has no objects")

	const namespace = "/api/v1/namespaces/doomed"
	a.apply(namespace, "{apiVersion: v1, kind: Namespace}", "")
	for _, at := range []string{namespace, registration} {
		if err := a.k.RESTClient().Delete().AbsPath(at).Do(a.t.Context()).Error(); err != nil {
			a.t.Fatal(err)
		}
		a.awaitRefusal(at, "not found")
	}
}

// awaitRefusal waits until reading a path fails with the words.
func (a applier) awaitRefusal(at, words string) {
	a.t.Helper()
	a.until(at+" "+words, func(ctx context.Context) error {
		body, err := a.k.RESTClient().Get().AbsPath(at).DoRaw(ctx)
		if err == nil || !strings.Contains(string(body), words) {
			return fmt.Errorf("the answer is: %s", body)
		}
		return nil
	})
}

// selfSigned returns a certificate and its key, as a Secret holds them.
func (a applier) selfSigned(host string) (certificate, key string) {
	public, private, err := ed25519.GenerateKey(nil)
	if err != nil {
		a.t.Fatal(err)
	}
	template := &x509.Certificate{DNSNames: []string{host}, NotAfter: time.Now().Add(time.Hour)}
	encode := func(kind string, der []byte, err error) string {
		if err != nil {
			a.t.Fatal(err)
		}
		return base64.StdEncoding.EncodeToString(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}))
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	certificate = encode("CERTIFICATE", der, err)
	der, err = x509.MarshalPKCS8PrivateKey(private)
	return certificate, encode("PRIVATE KEY", der, err)
}
