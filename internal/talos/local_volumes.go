package talos

import (
	"context"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/siderolabs/talos/pkg/machinery/constants"
	"github.com/siderolabs/talos/pkg/machinery/resources/block"
	core "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/plan/blueprint"
	"bastide/internal/talos/config"
	"bastide/internal/talos/reach"
)

const (
	// disksConfigMap has the disk of each local volume, by the name of its PersistentVolume. It outlasts the Nodes, and
	// is written before the PersistentVolumes exist.
	disksConfigMap = "bastide-local-volumes"
)

// localDisk is where a local volume is. Either part is empty if it is not known.
type localDisk struct{ server, partition string }

func (d localDisk) String() string { return d.server + "/" + d.partition }

// localVolume is what the file, Kubernetes, Scaleway and Talos say about a local volume.
type localVolume struct {
	estate.LocalVolume
	node     string
	inFile   bool // the volume
	nodeLeft bool // the file does not have its node

	claim *core.ObjectReference // nil if it has never had one
	bound bool                  // that claim still exists

	joined, labelled bool // its Node

	recorded, present localDisk
	noServer          bool // Scaleway has said so
	ready             bool // Talos has the partition
	starting          bool // Talos may have it soon
	absent            bool // Talos has neither found nor created it
	leavesFolder      bool // this Talos then has an empty folder in its place

	sealable, sealed bool // see config.Seals; the first is false if bastide cannot tell, or may not change it
}

func (v localVolume) name() string { return v.node + "." + v.Name }

func (v localVolume) claimName() string { return v.claim.Namespace + "/" + v.claim.Name }

// LocalVolumes keeps each local volume with the disk that has its data.
type LocalVolumes struct{ *Cluster }

var disksPath = kube.ConfigMaps.In("kube-system").Named(disksConfigMap)

// readLocalVolumes returns those of the file, and those that are only in Kubernetes. It does not ask Talos.
func (c LocalVolumes) readLocalVolumes(ctx context.Context, known []kube.Node) ([]localVolume, error) {
	api, err := c.Reach.Kubernetes()
	if err != nil {
		return nil, err
	}
	defer api.Close()
	volumes, err := api.List[core.PersistentVolume](ctx)
	if err != nil {
		return nil, err
	}
	var disks core.ConfigMap
	if c.estate.HasLocalVolumes() {
		if err := api.Get(ctx, disksPath, &disks); err != nil && !apierrors.IsNotFound(err) {
			return nil, err
		}
	}

	byName := map[string]localVolume{}
	for _, n := range c.nodes {
		_, unread := c.Reach.LastCloud().Unreachable[blueprint.ID(blueprint.KindMetalServer, n.Name)]
		for _, local := range n.LocalVolumes() {
			v := localVolume{LocalVolume: local, node: n.Name, inFile: true}
			v.present.server = serverOf(c.Reach.At().Instances[n.Name])
			v.leavesFolder = config.Earlier(c.estate.Talos.Version, "v1.14.3")
			v.noServer = v.present.server == "" && !unread
			v.recorded.server, v.recorded.partition, _ = strings.Cut(disks.Data[v.name()], "/")
			byName[v.name()] = v
		}
	}
	for _, p := range volumes {
		if p.Spec.Local == nil || p.Spec.ClaimRef == nil || p.Spec.ClaimRef.UID == "" {
			continue
		}
		node, local, is := estate.LocalVolumeOf(p.Name, p.Spec.Local.Path)
		if !is {
			continue
		}
		v, inFile := byName[p.Name]
		if !inFile {
			_, stays := c.Reach.Node(node)
			v = localVolume{LocalVolume: local, node: node, nodeLeft: !stays}
		}
		v.claim = p.Spec.ClaimRef
		v.bound = p.Status.Phase != core.VolumeReleased
		byName[p.Name] = v
	}

	var all []localVolume
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		v := byName[name]
		k, joined := nodeNamed(known, v.node)
		v.joined = joined
		_, v.labelled = k.Object.Labels[v.Label()]
		all = append(all, v)
	}
	return all, nil
}

func serverOf(providerID string) string {
	_, id := path.Split(providerID)
	return id
}

// readPartitions asks the nodes that answer for the partitions of their volumes.
func (c LocalVolumes) readPartitions(ctx context.Context, all []localVolume, answers func(node string) bool) error {
	errs := make([]error, len(all))
	reach.Each(len(all), reach.AtOnce, func(i int) {
		v := &all[i]
		if !v.inFile || !answers(v.node) {
			return
		}
		statuses, err := asked(ctx, c.Cluster, v.node, reach.ResourcesOf[*block.VolumeStatus])
		if err != nil {
			errs[i] = fmt.Errorf("%s: %w", v.node, err)
			return
		}
		v.starting = true
		for status := range statuses.All() {
			if status.Metadata().ID() != constants.UserVolumePrefix+v.UserVolume() {
				continue
			}
			spec := status.TypedSpec()
			v.ready = spec.Phase == block.VolumePhaseReady
			v.starting = !v.ready && spec.ErrorMessage == ""
			v.absent = !v.ready && !v.starting && spec.PartitionUUID == ""
			v.present.partition = spec.PartitionUUID
		}
		if err := c.readSeal(ctx, v); err != nil {
			errs[i] = fmt.Errorf("%s: %w", v.node, err)
		}
	})
	for _, err := range errs {
		if err != nil {
			return err
		}
	}
	return nil
}
