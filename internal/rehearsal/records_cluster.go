package rehearsal

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"path"
	"slices"
	"strings"
	"time"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/poll"
)

const (
	recordsNamespace = "rehearsal-records"
	forRecordsPod    = 5 * time.Minute
)

var recordsConfigMap = kube.ConfigMaps.In(recordsNamespace).Named("records")

// configMapRecords are in etcd. This store also creates the namespace of the volumes.
type configMapRecords struct{}

func (configMapRecords) String() string { return "a ConfigMap" }

func (configMapRecords) create(ctx context.Context, d openDoor) error {
	if err := createRecordsNamespace(ctx, d); err != nil {
		return err
	}
	return d.send(ctx, http.MethodPost, kube.ConfigMaps.In(recordsNamespace).Path(), `{"metadata": {"name": "records"}}`)
}

func createRecordsNamespace(ctx context.Context, d openDoor) error {
	return d.send(ctx, http.MethodPost, kube.Namespaces.Path(), `{"metadata": {"name": "`+recordsNamespace+`"}}`)
}

func (configMapRecords) write(ctx context.Context, d openDoor, records []string) error {
	return d.send(ctx, http.MethodPatch, recordsConfigMap, `{"data": {"records": "`+strings.Join(records, " ")+`"}}`)
}

func (configMapRecords) read(ctx context.Context, d openDoor) ([]string, error) {
	var object struct{ Data struct{ Records string } }
	err := d.get(ctx, recordsConfigMap, &object)
	return strings.Fields(object.Data.Records), err
}

func (configMapRecords) damage(ctx context.Context, d openDoor) error {
	return d.send(ctx, http.MethodDelete, recordsConfigMap, "")
}

func whyNoVolumes(e *estate.Estate) (why, do string) {
	mounts := func(n estate.Node) bool { return n.Metal == nil && !n.KeepsPodsAway() }
	switch {
	case !e.Addons.Storage.On():
		return "the file has no storage driver", "if pods need volumes, write addons.storage.enabled: true"
	case e.Backup == nil || !e.Backup.Volumes:
		return "the file's restore points have no volumes", "write backup.volumes: true"
	case !slices.ContainsFunc(e.ApplicationNodes(), mounts):
		return "no worker is an Instance without taints, so the rehearsal's pods can mount no volume",
			"rehearse a copy of the file that has such a pool"
	}
	return "", ""
}

// volumeRecords are in the volume of the StatefulSet with this name. The content begins with the name, so that a volume
// which comes back under the other claim fails the check.
type volumeRecords string

const recordsWorkload = `{"metadata": {"name": %[1]q}, "spec": {
	"selector": {"matchLabels": {"app": %[1]q}},
	"template": {"metadata": {"labels": {"app": %[1]q}}, "spec": {
		"affinity": {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [
			{"matchExpressions": [%[2]s]}]}}},
		"securityContext": {"runAsNonRoot": true, "seccompProfile": {"type": "RuntimeDefault"}},
		"containers": [{"name": "records", "image": "registry.k8s.io/pause:3.10.1",
			"securityContext": {"allowPrivilegeEscalation": false, "capabilities": {"drop": ["ALL"]}},
			"volumeMounts": [{"name": "data", "mountPath": "/data"}]}]}},
	"volumeClaimTemplates": [{"metadata": {"name": "data"}, "spec": {"storageClassName": "scw-bssd",
		"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "5Gi"}}}}]}}`

func (v volumeRecords) String() string { return "the " + string(v) + " volume" }

func (v volumeRecords) create(ctx context.Context, d openDoor) error {
	return v.createOn(ctx, d, `{"key": "topology.csi.scaleway.com/zone", "operator": "Exists"}`)
}

// createOn creates the StatefulSet for the nodes that an expression of a node affinity selects.
func (v volumeRecords) createOn(ctx context.Context, d openDoor, nodes string) error {
	return d.send(ctx, http.MethodPost, kube.StatefulSets.In(recordsNamespace).Path(),
		fmt.Sprintf(recordsWorkload, string(v), nodes))
}

// readyOn names the node of the pod. It is empty while the pod is not ready.
func (v volumeRecords) readyOn(ctx context.Context, d openDoor) (node string, _ error) {
	var pod struct {
		Spec   struct{ NodeName string }
		Status struct{ Conditions []condition }
	}
	if err := d.get(ctx, kube.Pods.In(recordsNamespace).Named(string(v)+"-0"), &pod); err != nil {
		return "", err
	}

	if !slices.Contains(pod.Status.Conditions, condition{"Ready", "True"}) {
		return "", nil
	}
	return pod.Spec.NodeName, nil
}

func (v volumeRecords) write(ctx context.Context, d openDoor, records []string) error {
	_, err := v.content(ctx, d, http.MethodPut, string(v)+" "+strings.Join(records, " "))
	return err
}

func (v volumeRecords) read(ctx context.Context, d openDoor) ([]string, error) {
	text, err := v.content(ctx, d, http.MethodGet, "")
	return strings.Fields(strings.TrimPrefix(text, string(v))), err
}

func (v volumeRecords) damage(ctx context.Context, d openDoor) error {
	_, err := v.content(ctx, d, http.MethodPut, "overwritten")
	return err
}

// content calls the region's page for the data of the volume.
func (v volumeRecords) content(ctx context.Context, d openDoor, method, body string) (string, error) {
	id, err := v.volumeID(ctx, d)
	if err != nil {
		return "", err
	}
	page := d.play.Access.URL + "/sim/volumes/" + id + "/content"
	req, err := http.NewRequestWithContext(ctx, method, page, strings.NewReader(body))
	if err != nil {
		return "", err
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return "", err
	}
	defer func() { _ = resp.Body.Close() }()
	text, err := io.ReadAll(resp.Body)
	if resp.StatusCode >= http.StatusBadRequest {
		return "", fmt.Errorf("the region answers %s: %s", resp.Status, strings.TrimSpace(string(text)))
	}
	return string(text), err
}

func (v volumeRecords) volumeID(ctx context.Context, d openDoor) (string, error) {
	if err := v.awaitPod(ctx, d); err != nil {
		return "", err
	}
	var claim struct{ Spec struct{ VolumeName string } }
	if err := d.get(ctx, kube.PersistentVolumeClaims.In(recordsNamespace).Named("data-"+string(v)+"-0"),
		&claim); err != nil {
		return "", err
	}
	var volume struct {
		Spec struct{ CSI struct{ VolumeHandle string } }
	}
	err := d.get(ctx, kube.PersistentVolumes.Named(claim.Spec.VolumeName), &volume)
	return path.Base(volume.Spec.CSI.VolumeHandle), err
}

func (v volumeRecords) awaitPod(ctx context.Context, d openDoor) error {
	for begun := time.Now(); time.Since(begun) < forRecordsPod; {
		var set struct{ Status struct{ ReadyReplicas int } }
		if err := d.get(ctx, kube.StatefulSets.In(recordsNamespace).Named(string(v)), &set); err != nil ||
			set.Status.ReadyReplicas > 0 {
			return err
		}
		if err := poll.Sleep(ctx, look); err != nil {
			return err
		}
	}
	return fmt.Errorf("its pod in the namespace %s is not ready after %s; add --keep to look at it", recordsNamespace,
		forRecordsPod)
}
