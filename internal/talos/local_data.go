package talos

import (
	"cmp"
	"context"
	"errors"
	"net/netip"
	"os"
	"slices"
	"time"

	apps "k8s.io/api/apps/v1"
	batch "k8s.io/api/batch/v1"
	core "k8s.io/api/core/v1"

	"bastide/internal/estate"
	"bastide/internal/talos/config"
	"bastide/internal/talos/reach"
	"bastide/internal/talos/snapshot"
	"bastide/internal/workload"
)

// NodesWithLocalData names the nodes with claimed local PersistentVolumes, hostPath data or user volumes. It takes the
// objects from an etcd snapshot, so it needs no Kubernetes API.
func NodesWithLocalData(ctx context.Context, c *Cluster, database *os.File, keys snapshot.Keys) ([]string, error) {
	var t workload.Traces
	var errs [6]error
	t.Deployments, errs[0] = snapshot.Typed[apps.Deployment](database, keys, "deployments/")
	t.StatefulSets, errs[1] = snapshot.Typed[apps.StatefulSet](database, keys, "statefulsets/")
	t.DaemonSets, errs[2] = snapshot.Typed[apps.DaemonSet](database, keys, "daemonsets/")
	t.Jobs, errs[3] = snapshot.Typed[batch.Job](database, keys, "jobs/")
	t.CronJobs, errs[4] = snapshot.Typed[batch.CronJob](database, keys, "cronjobs/")
	t.Pods, errs[5] = snapshot.Typed[core.Pod](database, keys, "pods/")
	repairs, repairsErr := snapshot.Typed[core.ConfigMap](database, keys,
		"configmaps/kube-system/"+workload.RepairsConfigMap)
	if repairsErr == nil && len(repairs) > 0 {
		t.Repairs = repairs[0].Data
	}
	nodes, nodesErr := snapshot.Typed[core.Node](database, keys, "minions/")
	volumes, volumesErr := snapshot.Typed[core.PersistentVolume](database, keys, "persistentvolumes/")

	// What could be read counts even after an error, because it can only name more nodes.
	return c.holdingData(ctx, nodes, volumes, t), errors.Join(append(errs[:], repairsErr, nodesErr, volumesErr)...)
}

// ErrNoKubernetes means that the Kubernetes API has not answered at all.
var ErrNoKubernetes = errors.New("the Kubernetes API does not answer")

// AskForLocalData is NodesWithLocalData with the objects of the Kubernetes API. patience limits its first answer.
func AskForLocalData(ctx context.Context, c *Cluster, patience time.Duration) ([]string, error) {
	api, err := c.Reach.Kubernetes()
	if err != nil {
		return nil, errors.Join(ErrNoKubernetes, err)
	}
	defer api.Close()

	first, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	var nodes []core.Node
	_ = c.Reach.Until(first, c.Reach.Limits.Patience, func(ctx context.Context) (bool, error) { // err has the last failure
		if nodes, err = api.List[core.Node](ctx); err == nil {
			return true, nil
		}
		return false, nil
	}, func(time.Duration) error { return nil })
	if err != nil {
		return nil, errors.Join(ErrNoKubernetes, err)
	}

	volumes, volumesErr := api.List[core.PersistentVolume](ctx)
	t, tracesErr := workload.ReadTraces(ctx, api)
	pods, podsErr := api.List[core.Pod](ctx)
	if err := cmp.Or(volumesErr, tracesErr, podsErr); err != nil {
		return nil, err
	}
	t.Pods = pods
	return c.holdingData(ctx, nodes, volumes, t), nil
}

func (c *Cluster) holdingData(
	ctx context.Context, nodes []core.Node, volumes []core.PersistentVolume, t workload.Traces,
) []string {
	names := make([]string, len(nodes))
	// Each node has its own place, so no lock is needed.
	reach.Each(len(nodes), reach.AtOnce, func(i int) {
		if workload.MayHoldData(nodes[i], volumes, t) || mayRunUserVolumes(ctx, c, nodes[i]) {
			names[i] = nodes[i].Name
		}
	})
	return slices.DeleteFunc(names, func(name string) bool { return name == "" })
}

// mayRunUserVolumes leaves a silent node to its annotation and to the file, unless the file no longer describes
// its pool.
func mayRunUserVolumes(ctx context.Context, c *Cluster, node core.Node) bool {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()

	i := slices.IndexFunc(node.Status.Addresses, func(a core.NodeAddress) bool { return a.Type == core.NodeInternalIP })
	if i >= 0 {
		if text, err := configurationAt(ctx, c, node.Status.Addresses[i].Address); err == nil {
			return hasUserVolumes(text)
		}
	}
	pool, _, _ := c.estate.ParseName(node.Name)
	return node.Annotations[config.UserVolumesAnnotation] != "" ||
		!slices.ContainsFunc(c.estate.PossibleNodes(), func(n estate.Node) bool { return n.Pool == pool })
}

// configurationAt reads the active configuration of a node by its address, so that the file need not have the node.
func configurationAt(ctx context.Context, c *Cluster, ip string) ([]byte, error) {
	address, err := netip.ParseAddr(ip)
	if err != nil {
		return nil, err
	}
	s, err := c.Reach.Admit(address, nil)
	if err != nil {
		return nil, err
	}
	defer s.Close()
	have, err := s.Configurations(ctx)
	return have.Active, err
}
