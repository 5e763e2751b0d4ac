package talos

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	core "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// A PersistentVolume names its node and a label, and can change neither. A new server has the same name, and Talos
// gives it empty partitions. So the label is not in the node's configuration: bastide sets it only on a node that has
// the disk which the claim has used.

// nextPartition stands in a record for the partition that Talos creates next. With it, the user accepts a loss.
const nextPartition = "next"

// lost says that the disk of a claim's data is gone.
func (v localVolume) lost() bool {
	switch {
	case v.claim == nil || !v.inFile:
		return false
	case v.noServer:
		return true
	case v.recorded == localDisk{v.present.server, nextPartition}:
		return false
	case v.absent:
		return true
	case v.recorded.partition != "" && v.present.partition != "":
		return v.recorded.partition != v.present.partition
	}
	return v.recorded.server != "" && v.present.server != "" && v.recorded.server != v.present.server
}

// toRecord is the disk that the volume has to be on from now on.
func (v localVolume) toRecord() localDisk {
	noNews := v.present.server == "" || (v.present.server == v.recorded.server && v.present.partition == "")
	if v.lost() || noNews {
		return v.recorded
	}
	return v.present
}

// usable says whether pods may mount the volume. Nothing changes until Talos has shown the partition, and it is sealed.
func (v localVolume) usable() bool {
	return v.inFile && !v.lost() && !v.absent && (v.labelled || (v.ready && v.sealed == v.sealable))
}

// localChanges returns the records that are due, and the labels of a Node that are. nil takes a label away.
func localChanges(k kube.Node, all []localVolume) (records map[string]string, labels map[string]*string) {
	records = map[string]string{}
	labels = map[string]*string{}
	for key := range k.Object.Labels {
		if strings.HasPrefix(key, estate.LocalLabelPrefix) {
			labels[key] = nil
		}
	}
	for _, v := range all {
		if v.node != k.Name {
			continue
		}
		if v.toRecord() != v.recorded {
			records[v.name()] = v.toRecord().String()
		}
		if v.usable() && v.labelled {
			delete(labels, v.Label())
		} else if v.usable() {
			labels[v.Label()] = new("true")
		}
	}
	return records, labels
}

// observeLocalLabels adds those changes to the step that waits for the nodes.
func (c LocalVolumes) observeLocalLabels(live *plan.Live, known []kube.Node, all []localVolume) {
	o := live.Steps[c.stepOf(blueprint.KindKubernetesNodes)]
	spec, observed := o.Spec.(blueprint.KubernetesNodes)
	for _, k := range known {
		n, _ := c.Reach.Node(k.Name)
		if !observed || n.Metal == nil || c.Dead.Has(k.Name) || (all == nil && c.observed.local.err != nil) {
			continue
		}
		records, labels := localChanges(k, all)
		seals := sealChanges(k.Name, all)
		if len(records)+len(labels)+len(seals) == 0 {
			continue
		}
		for _, name := range slices.Sorted(maps.Keys(seals)) {
			text := "Talos creates the local volume %s.%s again, empty"
			if seals[name] {
				text = "the local volume %s.%s is sealed, so that Talos never replaces it with an empty one"
			}
			o.Detail.Note(fmt.Sprintf(text, k.Name, name))
		}
		for _, name := range slices.Sorted(maps.Keys(records)) {
			o.Detail.Note("the disk of the local volume " + name + " is recorded, and the volume gets its label")
		}
		for _, key := range slices.Sorted(maps.Keys(labels)) {
			sign := "+"
			if labels[key] == nil {
				sign = "-"
			}
			o.Detail.Note(sign + " label " + key + " on " + k.Name)
		}
		spec.Relabel = slices.Compact(slices.Sorted(slices.Values(append(spec.Relabel, k.Name))))
		o.Spec = spec
		o.Why = cmp.Or(o.Why, "the labels or the records of local volumes are out of date")
		live.Steps[o.Step] = o
	}
}

// labelLocalVolumes makes those changes for nodes that are ready. It gives their partitions some time to appear.
func (c LocalVolumes) labelLocalVolumes(ctx context.Context, names []string) error {
	concerns := func(name string) bool {
		n, _ := c.Reach.Node(name)
		return n.Metal != nil && slices.Contains(names, name)
	}
	if !slices.ContainsFunc(names, concerns) {
		return nil
	}

	var last error
	return c.Reach.Until(ctx, c.Reach.Limits.Patience, func(ctx context.Context) (bool, error) {
		var starting bool
		if starting, last = c.labelOnce(ctx, concerns); last == nil && !starting {
			return true, nil
		}
		return false, final(last)
	}, func(time.Duration) error {
		if last != nil {
			return fmt.Errorf("label the local volumes: %w", last)
		}
		return nil // the node's checks name a volume that is not ready
	})
}

func (c LocalVolumes) labelOnce(ctx context.Context, concerns func(node string) bool) (starting bool, err error) {
	known, err := c.Reach.KubernetesNodes(ctx)
	if err != nil {
		return false, err
	}
	all, err := c.readLocalVolumes(ctx, known)
	if err != nil {
		return false, err
	}
	if err := c.readPartitions(ctx, all, concerns); err != nil {
		return false, err
	}
	for _, k := range known {
		if !concerns(k.Name) {
			continue
		}
		records, labels := localChanges(k, all)
		failure := c.writeLocal(ctx, k.Name, records, labels)
		if seals := sealChanges(k.Name, all); failure == nil && len(seals) > 0 {
			failure = c.writeSeals(ctx, k.Name, seals)
			starting = true
		}
		err = errors.Join(err, failure)
	}
	// Talos may still show the error from before a volume was unsealed.
	return starting || slices.ContainsFunc(all, func(v localVolume) bool {
		return v.starting || (v.absent && v.sealable && !v.lost() && v.recorded.partition != "")
	}), err
}

// withholdLocalVolumes comes before the first configuration of a node. Its Node and its pods can be those of an
// earlier server or disk, and the kubelet would start them at once. A restore takes the labels out of its snapshot.
func (c LocalVolumes) withholdLocalVolumes(ctx context.Context, n estate.Node) error {
	if len(n.LocalVolumes()) == 0 || c.recovery != nil || !c.observed.health.Bootstrapped() {
		return nil
	}
	known, err := c.Reach.KubernetesNodes(ctx)
	if err != nil {
		return err
	}
	all, err := c.readLocalVolumes(ctx, known)
	if err != nil {
		return err
	}

	k, _ := nodeNamed(known, n.Name)
	records := map[string]string{}
	labels := map[string]*string{}
	for _, v := range all {
		if v.node != n.Name {
			continue
		}
		if v.labelled {
			labels[v.Label()] = nil
		}
		// A claim can be older than the records. Then only the Node can show that the server is the same.
		if v.claim != nil && v.recorded.server == "" {
			records[v.name()] = localDisk{server: cmp.Or(serverOf(k.Object.Spec.ProviderID), "unknown")}.String()
		}
	}
	return c.writeLocal(ctx, n.Name, records, labels)
}

// writeLocal writes the records first, so that no claim gets a disk that is not recorded.
func (c LocalVolumes) writeLocal(
	ctx context.Context, node string, records map[string]string, labels map[string]*string,
) error {
	api, err := c.Reach.Kubernetes()
	if err != nil {
		return err
	}
	defer api.Close()
	if len(records) > 0 {
		err = api.Patch(ctx, disksPath, map[string]map[string]string{"data": records})
	}
	if apierrors.IsNotFound(err) {
		err = api.Post(ctx, kube.ConfigMaps.In("kube-system").Path(), core.ConfigMap{
			TypeMeta:   metav1.TypeMeta{APIVersion: "v1", Kind: "ConfigMap"},
			ObjectMeta: metav1.ObjectMeta{Name: disksConfigMap}, Data: records})
	}
	if err != nil || len(labels) == 0 {
		return err
	}
	return api.Patch(ctx, kube.Nodes.Named(node), map[string]map[string]map[string]*string{"metadata": {"labels": labels}})
}
