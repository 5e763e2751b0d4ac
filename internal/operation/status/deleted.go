package status

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"bastide/internal/addons"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/session"
	"bastide/internal/talos"
	"bastide/internal/ui"
)

// Uses asks Kubernetes what it counts on at Scaleway.
func Uses(ctx context.Context, c *talos.Cluster) ([]addons.Use, error) {
	api, err := c.Kubernetes()
	if err != nil {
		return nil, err
	}
	defer api.Close()
	return addons.ListUses(ctx, api)
}

// Deleted finds Services, PersistentVolumes and snapshots whose resource at Scaleway is gone. No controller
// notices that by itself. With an error, it also returns what it found until then.
func Deleted(ctx context.Context, v *session.Survey, uses []addons.Use, env string) (out []ui.Problem, err error) {
	for _, u := range uses {
		gone, err := v.Cloud.Deleted(ctx, v.Inventory, u.Kind, u.Handle)
		if err != nil {
			return out, err
		}
		if !gone {
			continue
		}
		zone, id, _ := strings.Cut(u.Handle, "/")
		switch u.Kind {
		case blueprint.KindClusterBalancer:
			reserved, err := stillReserved(ctx, v, zone, u.Reserved)
			if err != nil {
				return out, err
			}
			out = append(out, deletedBalancer(u, id, reserved, v.Inventory.Lookalikes, env).Problem)
		case blueprint.KindClusterVolume:
			out = append(out, deletedVolume(u, id, env).Problem)
		default:
			subject := "the VolumeSnapshotContent " + u.Name
			out = append(out, newProblem(rankRest, causeSnapshotDeleted, subject, subject+" cannot be restored: Scaleway has no snapshot "+id).
				run(door(env, "kubectl", "get", "volumesnapshotcontent", u.Name), "names the VolumeSnapshot to delete").Problem)
		}
	}
	return out, nil
}

// stillReserved are those of a Service's reserved addresses that exist.
func stillReserved(ctx context.Context, v *session.Survey, zone string, ids []string) (out []string, err error) {
	for _, id := range ids {
		gone, err := v.Cloud.Deleted(ctx, v.Inventory, blueprint.KindClusterAddress, zone+"/"+id)
		if err != nil {
			return nil, err
		}
		if !gone {
			out = append(out, id)
		}
	}
	return out, nil
}

// deletedBalancer says how a Service gets another load balancer, if possible at its old address. The cloud
// controller looks at a Service again when an annotation changes.
func deletedBalancer(u addons.Use, id string, reserved []string, idle []scaleway.Lookalike, env string) *problem {
	subject := "the Service " + u.Namespace + "/" + u.Name
	p := newProblem(rankRest, causeBalancerDeleted, subject, subject+" gets no traffic: Scaleway has no load balancer "+id)
	keep := slices.Clone(reserved)
	for _, l := range idle {
		if len(u.Reserved) == 0 && l.Kind == blueprint.KindClusterAddress && (slices.Contains(u.Addresses, l.Name) || l.Name == u.Fixed) {
			keep = append(keep, l.ID)
		}
	}
	if u.External {
		return p.run(door(env, "kubectl", "edit", "service", "--namespace", u.Namespace, u.Name), "lets you write the ID of another one into its annotation")
	}
	annotate := []string{"kubectl", "annotate", "service", "--namespace", u.Namespace, u.Name, "--overwrite", "bastide/deleted-load-balancer=" + id}
	switch {
	case len(keep) > 0:
		return p.run(door(env, append(annotate, addons.ReservedAddresses+"="+strings.Join(keep, ","))...), "gets it a new one at the old address")
	case len(u.Reserved) > 0:
		annotate = append(annotate, addons.ReservedAddresses+"-")
	}
	p.run(door(env, annotate...), "gets it a new one; its address may change")
	if u.Fixed != "" {
		p.Advice += ", so remove spec.loadBalancerIP if that address is gone"
	}
	return p
}

func deletedVolume(u addons.Use, id, env string) *problem {
	subject := "the PersistentVolume " + u.Name
	p := newProblem(rankRest, causeVolumeDeleted, subject, subject+" has lost its data: Scaleway has no volume "+id)
	if u.Claim == "" {
		return p.run(door(env, "kubectl", "delete", "persistentvolume", u.Name), "removes it from Kubernetes")
	}
	p.Text = fmt.Sprintf("the claim %s/%s has lost its data: Scaleway has no volume %s (PersistentVolume %s)", u.Namespace, u.Claim, id, u.Name)
	return p.run(door(env, "kubectl", "delete", "persistentvolumeclaim", "--namespace", u.Namespace, u.Claim, "--wait=false"),
		"deletes the claim once its pods are deleted; then create it again, empty or from a backup")
}
