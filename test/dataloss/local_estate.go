package dataloss

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"time"

	"bastide/test/dataloss/ledger"
	"bastide/test/dataloss/script"
)

const (
	localPods    = "/api/v1/namespaces/default/pods"
	metalServers = "/baremetal/v1/zones/fr-par-1/servers"
)

func dataNode(number int) string { return fmt.Sprint(estateName, "-data-", number) }

// localPools returns a patch of the file whose pool data has a number of nodes.
func localPools(count int, metal, volumes bool) string {
	kind := "type: PLAY2-MICRO"
	switch {
	case count == 0:
		return "pools: [{name: web, count: 1, type: PLAY2-MICRO}]\n"
	case metal && volumes:
		kind = "type: EM-A116X-SSD, metal: {disk: {position: 1}, volumes: [{name: data, size: 600GB}]}"
	case metal:
		kind = "type: EM-A116X-SSD, metal: {disk: {position: 1}}"
	}
	return fmt.Sprintf("pools: [{name: web, count: 1, type: PLAY2-MICRO}, {name: data, count: %d, %s}]\n", count, kind)
}

const hostPathPod = `{"nodeSelector": {"kubernetes.io/hostname": %[1]q}, %[2]s
	"containers": [{"name": "app", "volumeMounts": [{"name": "data", "mountPath": "/d"}]}],
	"volumes": [{"name": "data", "hostPath": {"path": "/var/uploads"}}]}`

// localVolumeManifest only prefers a node, so that the pod can go on with the volume of the other one.
const localVolumeManifest = `apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: files, namespace: default}
spec: {storageClassName: bastide-local, accessModes: [ReadWriteOnce], resources: {requests: {storage: 50G}}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: files, namespace: default}
spec:
  selector: {matchLabels: {app: files}}
  template:
    metadata: {labels: {app: files}}
    spec:
      terminationGracePeriodSeconds: 1
      affinity: {nodeAffinity: {preferredDuringSchedulingIgnoredDuringExecution: [
        {weight: 100, preference: {matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [%s]}]}}]}}
      containers: [{name: app, image: "example.org/app:1", volumeMounts: [{name: data, mountPath: /d}]}]
      volumes: [{name: data, persistentVolumeClaim: {claimName: files}}]
`

// begin starts the application in an estate that is up, and waits until its pod has written.
func (p *LocalPlayer) begin(ctx context.Context, step script.Step) (err error) {
	p.node = dataNode(max(1, step.Number("node")))
	if p.metal {
		err = p.deployLocalVolume(ctx)
	} else {
		err = p.deployHostPath(ctx, step.Number("bare") > 0)
	}
	if err != nil {
		return err
	}
	if !p.awaitPod(ctx, true) {
		return errors.New("the first pod does not start")
	}
	if err := p.judge(ctx, ledger.LocalStep{}); err != nil || p.ledger.Disk == "" {
		return errors.Join(err, errors.New("the region shows no disk under the first pod"))
	}
	return nil
}

func (p *LocalPlayer) deployLocalVolume(ctx context.Context) error {
	manifest := fmt.Appendf(nil, localVolumeManifest, p.node)
	err := errors.Join(os.WriteFile(filepath.Join(p.Env, "files.yaml"), manifest, 0o600),
		patchFile(p.Env, "addons: {manifests: [{name: files, files: [files.yaml]}]}"))
	if err == nil {
		_, err = p.command(ctx, []string{"up", p.Env}, script.Fault{})
	}
	return err
}

// deployHostPath also creates a claim of Block Storage, because maintain releases only a worker that has one.
func (p *LocalPlayer) deployHostPath(ctx context.Context, bare bool) error {
	if err := (stores{World: p.World}).deploy(ctx); err != nil {
		return err
	}
	if bare {
		return expect(p.Kubernetes(ctx, http.MethodPost, localPods, fmt.Sprintf(
			`{"metadata": {"name": "files", "labels": {"app": "files"}}, "spec": `+hostPathPod+`,
			"status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}}`,
			p.node, fmt.Sprintf(`"nodeName": %q,`, p.node))))
	}
	return expect(p.Kubernetes(ctx, http.MethodPost, "/apis/apps/v1/namespaces/default/deployments", fmt.Sprintf(
		`{"metadata": {"name": "files"}, "spec": {"replicas": 1, "selector": {"matchLabels": {"app": "files"}},
		"template": {"metadata": {"labels": {"app": "files"}}, "spec": `+hostPathPod+`}}}`, p.node, "")))
}

// podsNode returns the node on which the application's pod is ready. It is empty if there is none.
func (p *LocalPlayer) podsNode(ctx context.Context) string {
	type condition struct{ Type, Status string }
	var pods struct {
		Items []struct {
			Metadata struct{ DeletionTimestamp string }
			Spec     struct{ NodeName string }
			Status   struct{ Conditions []condition }
		}
	}
	_, answer := p.Kubernetes(ctx, http.MethodGet, localPods+"?labelSelector=app%3Dfiles", "")
	_ = json.Unmarshal(answer, &pods) // a cluster that is destroyed has none
	for _, pod := range pods.Items {
		if pod.Metadata.DeletionTimestamp == "" && slices.Contains(pod.Status.Conditions, condition{"Ready", "True"}) {
			return pod.Spec.NodeName
		}
	}
	return ""
}

// soon reports whether something comes true within the time that Kubernetes needs on a busy machine.
func soon(ctx context.Context, done func() bool) bool {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Minute)
	defer cancel()
	return until(ctx, done) == nil
}

func (p *LocalPlayer) awaitPod(ctx context.Context, runs bool) bool {
	return soon(ctx, func() bool { return (p.podsNode(ctx) != "") == runs })
}

// serverOf returns the server of a node in a list of the region. Its ID is empty if there is none.
func serverOf(ctx context.Context, w World, list, node string) server {
	if found := decode(w.Region(ctx, http.MethodGet, list+"?name="+node, "")).Servers; len(found) > 0 {
		return found[0]
	}
	return server{}
}

// lose returns when an accident of the data's node has had its effects.
func (p *LocalPlayer) lose(ctx context.Context, what string) (err error) {
	if p.metal == (what == "host") || p.ledger.Disk == "" || p.Disks.Under(ctx, p.node) != p.ledger.Disk {
		return errImpossible
	}

	happened := true
	switch what {
	case "host":
		p.Hosts.BreakHost(serverOf(ctx, p, servers, p.node).ID)
		err = p.Wait(ctx, 15*time.Minute)
	case "server":
		err = expect(p.Region(ctx, http.MethodDelete, metalServers+"/"+serverOf(ctx, p, metalServers, p.node).ID, ""))
		happened = soon(ctx, func() bool { return serverOf(ctx, p, metalServers, p.node).ID == "" }) &&
			p.awaitPod(ctx, false)
	case "disk":
		event := "events: [{node: " + p.node + ", event: data-disk-fails}]"
		err = expect(p.Region(ctx, http.MethodPost, "/sim/faults", event))
		// A pod that starts on an empty disk is the ledger's business.
		happened = soon(ctx, func() bool { return p.Disks.Under(ctx, p.node) != p.ledger.Disk }) &&
			soon(ctx, func() bool { return p.podsNode(ctx) == "" || p.Disks.Under(ctx, p.node) != "" })
	}
	if !happened {
		return errors.Join(err, errors.New("the accident has had no effect"))
	}
	return errors.Join(err, p.judge(ctx, ledger.LocalStep{}))
}
