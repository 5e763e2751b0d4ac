package node

import (
	"encoding/json"
	"fmt"
	"strings"

	k8sres "github.com/siderolabs/talos/pkg/machinery/resources/k8s"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// inClusterServer is the API server's address for pods of the host network.
func (n *node) inClusterServer() string {
	cfg := n.config()
	if p := cfg.K8sKubePrismConfig(); p != nil {
		return fmt.Sprintf("https://127.0.0.1:%d", p.Port())
	}
	return cfg.K8sClusterConfig().ClusterEndpoint().String()
}

// manifest is a group of objects that a Talos control plane creates, with Talos's name.
type manifest struct {
	id      string
	objects []object // none if it is switched off
}

// bootstrapManifests renders all of them. Pod templates have only what a client can see, because no
// container runs.
func (n *node) bootstrapManifests() []manifest {
	cfg := n.config()
	cl := cfg.Cluster()
	var dns, flannel, proxy, accounts []object
	if cfg.K8sCoreDNSConfig().Enabled() {
		dns = n.coreDNS()
	}
	if cfg.K8sFlannelCNIConfig() != nil {
		flannel = n.flannel()
	}
	if cfg.K8sProxyConfig().Enabled() {
		proxy = []object{
			daemonSet("kube-proxy", cfg.K8sProxyConfig().Image(), "kube-proxy", []any{hostVolume("lib-modules", "/usr/lib/modules"), configVolume("kubeconfig", "kubeconfig-in-cluster")}),
			account("kube-proxy"), binding("kube-proxy", "system:node-proxier", serviceAccount("kube-proxy")),
		}
	}
	if cfg.K8sTalosAPIAccessConfig() != nil {
		accounts = []object{serviceAccountCRD()}
	}
	return []manifest{
		{"00-kubelet-bootstrapping-token", []object{{"apiVersion": "v1", "kind": "Secret", "metadata": system("bootstrap-token-" + cl.Token().ID()), "type": "bootstrap.kubernetes.io/token", "stringData": object{
			"token-id": cl.Token().ID(), "token-secret": cl.Token().Secret(), "usage-bootstrap-authentication": "true", "auth-extra-groups": "system:bootstrappers:nodes",
		}}}},
		{"01-csr-node-bootstrap", []object{binding("system-bootstrap-node-bootstrapper", "system:node-bootstrapper", group("system:bootstrappers:nodes"), group("system:nodes"))}},
		{"01-csr-approver-role-binding", []object{binding("system-bootstrap-approve-node-client-csr", "system:certificates.k8s.io:certificatesigningrequests:nodeclient", group("system:bootstrappers:nodes"))}},
		{"01-csr-renewal-role-binding", []object{binding("system-bootstrap-node-renewal", "system:certificates.k8s.io:certificatesigningrequests:selfnodeclient", group("system:nodes"))}},
		{"11-kube-config-in-cluster", []object{{"apiVersion": "v1", "kind": "ConfigMap", "metadata": system("kubeconfig-in-cluster"), "data": object{"kubeconfig": n.inClusterKubeconfig()}}}},
		{"11-talos-node-rbac-template", []object{binding("system:talos-nodes", "system:talos-nodes", group("system:nodes")),
			clusterRole("system:talos-nodes", reads("discovery.k8s.io", "endpointslices"))}},
		{"11-core-dns", dns[:max(0, len(dns)-1)]}, {"11-core-dns-svc", dns[max(0, len(dns)-1):]},
		{"05-flannel", flannel}, {"10-kube-proxy", proxy}, {"13-talos-service-account-crd", accounts},
	}
}

// publishManifest publishes a group for Talos's clients, and returns its objects.
func (n *node) publishManifest(m manifest) ([]*unstructured.Unstructured, error) {
	if len(m.objects) == 0 {
		n.drop(k8sres.NewManifest(k8sres.ControlPlaneNamespaceName, m.id))
		return nil, nil
	}
	var out []*unstructured.Unstructured
	for _, o := range m.objects {
		raw, err := json.Marshal(o)
		if err != nil {
			return nil, err
		}
		u := &unstructured.Unstructured{}
		if err := u.UnmarshalJSON(raw); err != nil {
			return nil, err
		}
		out = append(out, u)
	}
	n.publishObjects(m.id, out)
	return out, nil
}

func (n *node) publishObjects(id string, objects []*unstructured.Unstructured) {
	r := k8sres.NewManifest(k8sres.ControlPlaneNamespaceName, id)
	for _, o := range objects {
		r.TypedSpec().Items = append(r.TypedSpec().Items, k8sres.SingleManifest{Object: o.DeepCopy().Object})
	}
	n.put(r)
}

func (n *node) inClusterKubeconfig() string {
	return fmt.Sprintf(`apiVersion: v1
kind: Config
clusters:
- name: local
  cluster:
    server: %s
    certificate-authority: /var/run/secrets/kubernetes.io/serviceaccount/ca.crt
users:
- name: service-account
  user:
    tokenFile: /var/run/secrets/kubernetes.io/serviceaccount/token
contexts:
- name: local
  context:
    cluster: local
    user: service-account
current-context: local
`, n.inClusterServer())
}

func (n *node) coreDNS() []object {
	image, _ := n.manifestImages()
	dns := k8sres.DNSServiceAddrs(n.ranges().ServiceCIDRs())[0].String()
	labels := object{"k8s-app": "kube-dns", "kubernetes.io/name": "CoreDNS"}
	service := system("kube-dns")
	service["labels"] = object{"k8s-app": "kube-dns", "kubernetes.io/cluster-service": "true", "kubernetes.io/name": "CoreDNS"}
	deployment := system("coredns")
	deployment["labels"] = labels
	port := func(name string, number int, protocol string) object {
		return object{"name": name, "port": number, "targetPort": number, "protocol": protocol}
	}
	return []object{
		account("coredns"),
		clusterRole("system:coredns", reads("", "endpoints", "services", "pods", "namespaces"), reads("discovery.k8s.io", "endpointslices")),
		binding("system:coredns", "system:coredns", serviceAccount("coredns")),
		{"apiVersion": "v1", "kind": "ConfigMap", "metadata": system("coredns"), "data": object{
			"Corefile": ".:53 {\n    errors\n    ready\n    kubernetes " + n.ranges().DNSDomain() + " in-addr.arpa ip6.arpa\n    forward . /etc/resolv.conf\n    cache 30\n}\n",
		}},
		{"apiVersion": "apps/v1", "kind": "Deployment", "metadata": deployment, "spec": object{
			"replicas": 2, "selector": object{"matchLabels": object{"k8s-app": "kube-dns"}},
			"strategy": object{"type": "RollingUpdate", "rollingUpdate": object{"maxUnavailable": 1}},
			"template": object{"metadata": object{"labels": object{"k8s-app": "kube-dns"}}, "spec": object{
				"serviceAccountName": "coredns", "priorityClassName": "system-cluster-critical", "dnsPolicy": "Default",
				"nodeSelector": object{"kubernetes.io/os": "linux"},
				"affinity":     dnsAffinity(n.documents()),
				"tolerations": []any{
					object{"key": controlPlaneLabel, "operator": "Exists", "effect": "NoSchedule"},
					object{"key": uninitialized, "operator": "Exists", "effect": "NoSchedule"},
				},
				"containers": []any{object{"name": "coredns", "image": image, "args": []any{"-conf", "/etc/coredns/Corefile"},
					"volumeMounts": []any{object{"name": "config-volume", "mountPath": "/etc/coredns", "readOnly": true}}}},
				"volumes": []any{configVolume("config-volume", "coredns")},
			}},
		}},
		{"apiVersion": "v1", "kind": "Service", "metadata": service, "spec": object{
			"clusterIP": dns, "selector": object{"k8s-app": "kube-dns"},
			"ports": []any{port("dns", 53, "UDP"), port("dns-tcp", 53, "TCP"), port("metrics", 9153, "TCP")},
		}},
	}
}

func (n *node) flannel() []object {
	_, image := n.manifestImages()
	net, _ := json.Marshal(object{"Network": strings.Join(texts(n.ranges().PodCIDRs()), ","), "Backend": object{"Type": "vxlan", "Port": 4789}})
	return []object{
		clusterRole("flannel", reads("", "pods", "nodes"), object{"apiGroups": []any{""}, "resources": []any{"nodes/status"}, "verbs": []any{"patch"}}),
		binding("flannel", "flannel", serviceAccount("flannel")), account("flannel"),
		{"apiVersion": "v1", "kind": "ConfigMap", "metadata": system("kube-flannel-cfg"), "data": object{"net-conf.json": string(net)}},
		daemonSet("kube-flannel", image, "flannel", []any{
			hostVolume("run", "/run/flannel"), hostVolume("cni", "/etc/cni/net.d"), configVolume("flannel-cfg", "kube-flannel-cfg"),
		}),
	}
}

// dnsAffinity lets CoreDNS prefer a node without its sibling. From Talos 1.14 on, it also requires a platform.
func dnsAffinity(since114 bool) object {
	in := func(key string, values ...any) object { return object{"key": key, "operator": "In", "values": values} }
	siblings := object{"matchExpressions": []any{in("k8s-app", "kube-dns")}}
	term := object{"labelSelector": siblings, "topologyKey": "kubernetes.io/hostname"}
	affinity := object{"podAntiAffinity": object{
		"preferredDuringSchedulingIgnoredDuringExecution": []any{object{"weight": 100, "podAffinityTerm": term}},
	}}

	if since114 {
		platforms := []any{in("kubernetes.io/os", "linux"), in("kubernetes.io/arch", "amd64", "arm64")}
		required := object{"nodeSelectorTerms": []any{object{"matchExpressions": platforms}}}
		affinity["nodeAffinity"] = object{"requiredDuringSchedulingIgnoredDuringExecution": required}
	}
	return affinity
}

func system(name string) object { return object{"name": name, "namespace": "kube-system"} }

func account(name string) object {
	return object{"apiVersion": "v1", "kind": "ServiceAccount", "metadata": system(name)}
}

func group(name string) object {
	return object{"kind": "Group", "name": name, "apiGroup": "rbac.authorization.k8s.io"}
}

func serviceAccount(name string) object {
	return object{"kind": "ServiceAccount", "name": name, "namespace": "kube-system"}
}

func binding(name, ref string, subjects ...object) object {
	return object{
		"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRoleBinding", "metadata": object{"name": name}, "subjects": subjects,
		"roleRef": object{"kind": "ClusterRole", "name": ref, "apiGroup": "rbac.authorization.k8s.io"},
	}
}

func clusterRole(name string, rules ...object) object {
	return object{"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRole", "metadata": object{"name": name}, "rules": rules}
}

func reads(group string, resources ...string) object {
	return object{"apiGroups": []any{group}, "resources": resources, "verbs": []any{"get", "list", "watch"}}
}

func hostVolume(name, path string) object {
	return object{"name": name, "hostPath": object{"path": path}}
}

func configVolume(name, configMap string) object {
	return object{"name": name, "configMap": object{"name": configMap}}
}

// daemonSet is a DaemonSet of the host network that runs on every node.
func daemonSet(name, image, app string, volumes []any) object {
	labels := object{"tier": "node", "k8s-app": app}
	md := system(name)
	md["labels"] = labels
	return object{"apiVersion": "apps/v1", "kind": "DaemonSet", "metadata": md, "spec": object{
		"selector": object{"matchLabels": labels},
		"template": object{"metadata": object{"labels": labels}, "spec": object{
			"hostNetwork": true, "serviceAccountName": app, "volumes": volumes, "priorityClassName": "system-node-critical",
			"tolerations": []any{object{"operator": "Exists", "effect": "NoSchedule"}, object{"operator": "Exists", "effect": "NoExecute"}},
			"containers":  []any{object{"name": name, "image": image}},
		}},
	}}
}

func serviceAccountCRD() object {
	return object{"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition", "metadata": object{"name": "serviceaccounts.talos.dev"}, "spec": object{
		"group": "talos.dev", "scope": "Namespaced",
		"names": object{"kind": "ServiceAccount", "listKind": "ServiceAccountList", "plural": "serviceaccounts", "singular": "serviceaccount", "shortNames": []any{"tsa"}},
		"versions": []any{object{"name": "v1alpha1", "served": true, "storage": true, "schema": object{"openAPIV3Schema": object{
			"type": "object", "properties": object{
				"spec":   object{"type": "object", "properties": object{"roles": object{"type": "array", "items": object{"type": "string"}}}},
				"status": object{"type": "object", "properties": object{"failureReason": object{"type": "string"}}},
			},
		}}}},
	}}
}
