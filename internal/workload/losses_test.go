package workload

import (
	"errors"
	"slices"
	"strings"
	"testing"

	core "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"bastide/internal/kube"
	"bastide/internal/talos/config"
)

//nolint:lll // it has long lines of data
const inUse = `
node:
  metadata:
    name: web-1
    labels: {kubernetes.io/hostname: web-1, topology.kubernetes.io/zone: fr-par-1, disk: fast, tier: web, node-role.kubernetes.io/worker: ""}
    annotations: {talos.dev/owned-labels: '["tier"]'}
    managedFields: [{manager: kubectl-annotate, fieldsV1: {"f:metadata": {"f:annotations": {".": {}, "f:rack": {}}}}}]
  spec: {taints: [{key: gpu, effect: NoSchedule}, {key: node.kubernetes.io/not-ready, effect: NoExecute}]}
pods:
  - metadata: {name: web, namespace: shop, ownerReferences: [{kind: ReplicaSet, controller: true}]}
    spec:
      restartPolicy: Always
      volumes: [{name: cache, emptyDir: {}}, {name: work, ephemeral: {}}, {name: a, hostPath: {path: /var/uploads}}, {name: b, hostPath: {path: /var/mnt/big/x}}]
  - metadata: {name: agent, namespace: shop, ownerReferences: [{kind: DaemonSet, controller: true}]}
    spec: {restartPolicy: Always, volumes: [{name: queue, emptyDir: {}}, {name: a, hostPath: {path: /proc}}, {name: b, hostPath: {path: /var/lib/agent}}]}
  - metadata: {name: db-0, namespace: shop, ownerReferences: [{kind: StatefulSet, controller: true}]}
    spec: {restartPolicy: Always, volumes: [{name: a, persistentVolumeClaim: {claimName: db}}, {name: b, persistentVolumeClaim: {claimName: floating}}]}
  - metadata: {name: scaleway-csi-controller, namespace: kube-system, ownerReferences: [{kind: ReplicaSet, controller: true}]}
    spec: {restartPolicy: Always, volumes: [{name: socket, emptyDir: {}}]}
  - metadata: {name: import, namespace: shop, ownerReferences: [{kind: Job, controller: true}]}
    spec: {restartPolicy: Never}
  - metadata: {name: once, namespace: shop}
    status: {phase: Succeeded}
volumes:
  - metadata: {name: by-name}
    spec: {local: {path: /var/db}, claimRef: {namespace: shop, name: db}, nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [web-1]}]}]}}}
  - metadata: {name: by-label}
    spec: {local: {path: /var/mnt/big/y}, nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: disk, operator: Exists}]}]}}}
  - metadata: {name: by-driver}
    spec: {csi: {driver: topolvm.io}, nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: topology.topolvm.io/node, operator: In, values: [web-1]}]}]}}}
  - metadata: {name: by-pod}
    spec: {hostPath: {path: /var/floating}, claimRef: {namespace: shop, name: floating}}
  - metadata: {name: of-web-2}
    spec: {local: {path: /var/db}, nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [web-2]}]}]}}}
  - metadata: {name: block-storage}
    spec: {csi: {driver: csi.scaleway.com}, nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: topology.kubernetes.io/zone, operator: In, values: [fr-par-1]}]}]}}}
`

const userVolumes = `
apiVersion: v1alpha1
kind: UserVolumeConfig
name: big
provisioning: {diskSelector: {match: system_disk}, maxSize: 10GB}
---
apiVersion: v1alpha1
kind: UserVolumeConfig
name: folder
volumeType: directory
`

//nolint:lll // it has long lines of data
func TestWhatANodeLoses(t *testing.T) {
	var has struct {
		Node    core.Node
		Pods    []pod
		Volumes []core.PersistentVolume
	}
	if err := yaml.Unmarshal([]byte(inUse), &has); err != nil {
		t.Fatal(err)
	}
	for i := range has.Pods {
		has.Pods[i].Spec.NodeName = has.Node.Name
	}
	disks, err := config.StorageOf([]byte(userVolumes))
	if err != nil {
		t.Fatal(err)
	}
	h := Contents{Evicts: true, Node: kube.NodeOf(has.Node), pods: has.Pods,
		Labelling: Labelling{OwnedLabels: "talos.dev/owned-labels"},
		Disks:     Disks{System: disks.System, Directories: disks.Directories, Partitions: disks.Partitions, MountPoint: "/var/mnt"},
		volumes:   slices.DeleteFunc(has.Volumes, func(v core.PersistentVolume) bool { return !isLocal(v, has.Node, has.Pods) })}
	const ofPods = `
lost: the data in ephemeral volumes of shop/web (work)
lost with their logs, because they have no controller: the pods shop/once
interrupted before their work is done: the pods shop/import
no other node can run the pods shop/db-0`
	for f, want := range map[Impact]string{
		Drained: `
lost: the data in emptyDir volumes of shop/web (cache)` + ofPods,
		Wiped: `
lost: all data in the partitions EPHEMERAL
lost: the data in the user volumes folder
lost: the data in the local PersistentVolumes by-driver (unless its driver has another disk), by-name (claim shop/db, /var/db), by-pod (claim shop/floating, /var/floating)
lost: the data in hostPath volumes of shop/agent (/var/lib/agent), shop/web (/var/uploads)
lost: the data in emptyDir volumes of shop/agent (queue), shop/web (cache)` + ofPods,
		Deleted: `
lost: the data in the user volumes big, folder
lost: the data in the local PersistentVolumes by-driver, by-label (/var/mnt/big/y), by-name (claim shop/db, /var/db), by-pod (claim shop/floating, /var/floating)
lost: the data in hostPath volumes of shop/agent (/var/lib/agent), shop/web (/var/uploads, /var/mnt/big/x)
lost: the data in emptyDir volumes of shop/agent (queue), shop/web (cache)` + ofPods + `
lost, because the file does not set it: annotation rack, label disk=fast, label node-role.kubernetes.io/worker=, taint gpu:NoSchedule`,
	} {
		h.Impact = f
		if "\n"+strings.Join(h.Losses().Detail.Texts(), "\n") != want {
			t.Errorf("got\n%s\nwant%s", strings.Join(h.Losses().Detail.Texts(), "\n"), want)
		}
	}
}

func TestLossesThatCannotBeReadSaySo(t *testing.T) {
	h := Contents{Impact: Deleted, nodeErr: errors.New("a"), PodsErr: errors.New("b"), VolumesErr: errors.New("c"), DisksErr: errors.New("d")}
	wantWords(t, strings.Join(h.Losses().Detail.Texts(), "\n"),
		"this list is not complete", "taints: a", "listed: b", "PersistentVolumes: c", "user volumes: d")
}
