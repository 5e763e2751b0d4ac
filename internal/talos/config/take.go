package config

import (
	"encoding/base64"
	"fmt"
	"strings"

	"github.com/siderolabs/talos/pkg/machinery/constants"
)

// take moves the settings of a document of Talos 1.14 to their older places. The rest has none.
func (t tree) take(doc tree) {
	kind, _ := doc["kind"].(string)
	for _, m := range moves {
		if value, set := doc[m.key]; set && m.kind == kind {
			t.set(m.old, value)
			delete(doc, m.key)
		}
	}
	switch kind {
	case "KubeAPIServerCAConfig":
		t.authority(doc, "cluster.ca")
	case "KubeAggregatorCAConfig":
		if issuing, has := doc["issuingCA"].(tree); has { // the older form has all certificates in one text
			for _, crt := range itemsOf(doc.pull("acceptedCAs")) {
				issuing["cert"] = fmt.Sprintf("%s\n%s", strings.TrimSpace(fmt.Sprint(issuing["cert"])), crt)
			}
		}
		t.authority(doc, "cluster.aggregatorCA")
	case "KubeServiceAccountConfig":
		issuer := doc.in("issuer")
		t.set("cluster.serviceAccount.key", encoded(issuer.pull("privateKey")))
		if issuer["issuerURL"] == t.in("cluster", "controlPlane")["endpoint"] {
			delete(issuer, "issuerURL")
		}
	case "KubeAdmissionControlConfig":
		t.add("cluster.apiServer.admissionControl", tree{"name": doc["name"], "configuration": doc.pull("configuration")})
	case "KubeAuthorizerConfig":
		if kind, webhook := doc.pull("type"), doc.pull("webhook"); kind != "Node" && kind != "RBAC" { // these two are always there
			t.add("cluster.apiServer.authorizationConfig", tree{"name": doc["name"], "type": kind, "webhook": webhook})
		}
	case "KubeAuthenticationConfig":
		flags, _ := flagsOf(doc.pull("configuration"))
		for flag, value := range flags {
			t.in("cluster", "apiServer", "extraArgs")[flag] = value
		}
	case "KubeInlineManifestConfig":
		t.add("cluster.inlineManifests", tree{"name": doc["name"], "contents": doc.pull("manifest")})
	case "KubeExternalManifestConfig":
		t.add("cluster.extraManifests", doc.pull("url"))
	case "KubeStaticPodConfig":
		t.add("machine.pods", doc.pull("pod"))
	case "KernelModuleConfig":
		t.add("machine.kernel.modules", tree{"name": doc["name"], "parameters": doc.pull("parameters")})
	case "KubeEtcdEncryptionConfig":
		t.encryption(doc)
	case "KubeFlannelCNIConfig":
		t.flannel(doc)
	case "KubePrismConfig":
		t.set("machine.features.kubePrism.enabled", true)
	case "KubeTalosAPIAccessConfig":
		t.set("machine.features.kubernetesTalosAPIAccess.enabled", true)
	case "KubeProxyConfig", "KubeCoreDNSConfig", "KubeControllerManagerConfig", "KubeSchedulerConfig":
		if doc.pull("enabled") == false {
			t.set(map[string]string{
				"KubeProxyConfig": "cluster.proxy.disabled", "KubeCoreDNSConfig": "cluster.coreDNS.disabled",
				"KubeControllerManagerConfig": "machine.controlPlane.controllerManager.disabled", "KubeSchedulerConfig": "machine.controlPlane.scheduler.disabled",
			}[kind], true)
		}
	}
}

func encoded(pem any) string {
	text, _ := pem.(string)
	return base64.StdEncoding.EncodeToString([]byte(text))
}

// authority moves a certificate authority. A worker has the certificate alone.
func (t tree) authority(doc tree, path string) {
	accepted, _ := doc.pull("acceptedCAs").([]any)
	if issuing, has := doc.pull("issuingCA").(tree); has {
		t.set(path, tree{"crt": encoded(issuing["cert"]), "key": encoded(issuing["key"])})
	} else if len(accepted) > 0 {
		t.set(path, tree{"crt": encoded(accepted[0]), "key": ""})
		accepted = accepted[1:]
	}
	for _, crt := range accepted {
		t.add("cluster.acceptedCAs", tree{"crt": encoded(crt)})
	}
}

func (t tree) flannel(doc tree) {
	t.set("cluster.network.cni.name", constants.FlannelCNI)
	for _, key := range []string{"extraArgs", "kubeNetworkPoliciesEnabled"} {
		if value := doc.pull(key); value != nil {
			t.set("cluster.network.cni.flannel."+key, value)
		}
	}
	if doc["backendType"] == constants.FlannelDefaultBackend && doc["backendPort"] == constants.FlannelDefaultBackendPort {
		delete(doc, "backendType")
		delete(doc, "backendPort")
	}
}

// complete adds what the older form has to say explicitly.
func (t tree) complete() {
	machine, cluster := t.in("machine"), t.in("cluster")
	if t.get(manifestsKey) == nil {
		t.set(manifestsKey, true)
	}
	if cluster["discovery"] == nil {
		cluster["discovery"] = noDiscovery()
	}
	if machine["type"] != "controlplane" {
		return
	}
	// In the older form this label and this taint are implied.
	delete(machine.in("nodeLabels"), constants.LabelNodeRoleControlPlane)
	taints := machine.in("nodeTaints")
	closed := taints[constants.LabelNodeRoleControlPlane] == constants.TaintEffectNoSchedule
	cluster["allowSchedulingOnControlPlanes"] = !closed
	if closed {
		delete(taints, constants.LabelNodeRoleControlPlane)
	}
	switch net := cluster.in("network"); {
	case net["cni"] == nil:
		net.set("cni.name", constants.NoneCNI)
	case len(net.in("cni")) == 1: // flannel alone
		delete(net, "cni")
	}
}
