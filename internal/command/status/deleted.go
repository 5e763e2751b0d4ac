package status

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"bastide/internal/addons"
	"bastide/internal/backup/loss/lossreport"
	"bastide/internal/estate"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/scaleway/api"
	"bastide/internal/session"
	"bastide/internal/talos"
)

// balancerID is the annotation in which a Service names its load balancer.
const balancerID = "service.beta.kubernetes.io/scw-loadbalancer-id"

// Uses lists the Scaleway resources that Kubernetes objects refer to.
func Uses(ctx context.Context, c *talos.Cluster) ([]addons.Use, error) {
	return withAPI(ctx, c.Reach.Kubernetes, addons.ListUses)
}

// Deleted finds Services, PersistentVolumes and snapshots whose resource at Scaleway is gone. No controller
// notices that by itself. With an error, it also returns what it found until then.
func Deleted(ctx context.Context, v *session.Survey, uses []addons.Use) ([]problem.Problem, error) {
	found, denied, err := findDeleted(ctx, v, uses) // what it found before an error still counts
	if v.Estate.TakesPoints() {
		doubtBackups(found)
	}
	if err == nil && len(denied) > 0 {
		err = denied[0].Err
	}
	return found, err
}

// checkUses records what is deleted. A resource that the API key is not allowed to read is only a note, because a
// cluster can use one of another project.
func (st *Status) checkUses(ctx context.Context, uses []addons.Use) {
	found, denied, err := findDeleted(ctx, st.Survey, uses) // what it found before an error still counts
	st.Deleted = found
	st.Fail(deletedProbe, err)

	for _, gap := range denied {
		st.Gaps.DoubtSubjects(gap.Name)
		st.Pending = append(st.Pending, "could not check "+gap.Name+
			": the API key is not allowed to read its resource at Scaleway, which might be in another project")
	}
}

// findDeleted returns a problem for each deleted resource. Its advice assumes that no backup contains a volume's data.
// It skips what the API key is not allowed to read, and stops at any other error, because each further call might take
// as long to fail.
func findDeleted(
	ctx context.Context, v *session.Survey, uses []addons.Use,
) (out []problem.Problem, denied problem.Gaps, _ error) {
	for _, u := range uses {
		found, err := checkUse(ctx, v, u, uses)
		switch {
		case api.Forbidden(err):
			denied = append(denied, problem.Gap{Name: subjectOfUse(u), Err: err})
		case err != nil:
			return out, denied, err
		case found != nil:
			out = append(out, found.Problem)
		}
	}
	return out, denied, nil
}

// checkUse returns a finding if the resource was deleted or a Service cannot get its address, and otherwise nil.
func checkUse(ctx context.Context, v *session.Survey, u addons.Use, all []addons.Use) (*finding, error) {
	gone, err := v.Cloud.Deleted(ctx, v.Inventory, u.Kind, string(u.Handle))
	if err != nil {
		return nil, err
	}
	if !gone {
		return checkWaiting(ctx, v, u, all)
	}

	zone, id, _ := u.Handle.Cut()
	switch u.Kind {
	case blueprint.KindClusterBalancer:
		return checkBalancer(ctx, v, u, all)
	case blueprint.KindClusterVolume:
		found := deletedVolume(u, id)
		if v.Estate.Lost(zone) {
			found.Problem = inLostZone(v.Estate, found.Problem, zone)
		}
		return found, nil
	default:
		subject := subjectOfUse(u)
		what := subject + " cannot be restored: Scaleway has no snapshot " + id
		return newFinding(rankRest, problem.SnapshotDeleted, subject, what).
			run(advice.Kubectl("get", "volumesnapshotcontent", u.Name), "names the VolumeSnapshot to delete"), nil
	}
}

func subjectOfUse(u addons.Use) string {
	switch u.Kind {
	case blueprint.KindClusterBalancer:
		return "the Service " + u.Namespace + "/" + u.Name
	case blueprint.KindClusterVolume:
		return lossreport.VolumeSubject(u.Name)
	default:
		return "the VolumeSnapshotContent " + u.Name
	}
}

// checkBalancer returns the finding for a Service whose load balancer was deleted.
func checkBalancer(ctx context.Context, v *session.Survey, u addons.Use, all []addons.Use) (*finding, error) {
	zone, id, _ := u.Handle.Cut()

	if reservesAddress(u) {
		balancers, err := scaleway.Attachments{Cloud: v.Cloud, Inventory: v.Inventory}.Balancers(ctx)
		if err != nil && !api.Forbidden(err) {
			return nil, err
		}
		if found := addressInUse(u, "Scaleway has no load balancer "+id, balancers, all); found != nil {
			return found, nil
		}
	}

	reserved, err := stillReserved(ctx, v, zone, u.Reserved)
	if err != nil {
		return nil, err
	}
	return deletedBalancer(u, id, reserved, v.Inventory.Lookalikes), nil
}

// addressInUse returns a finding if another load balancer has a reserved address of the Service, and otherwise nil.
// The cloud controller cannot create a new one at that address. state says which load balancer the Service has.
func addressInUse(u addons.Use, state string, balancers []scaleway.Balancer, all []addons.Use) *finding {
	at := slices.IndexFunc(balancers, func(b scaleway.Balancer) bool {
		return b.HasAny(u.Reserved, u.Fixed) || b.HasPrivate(u.Private)
	})
	if at < 0 {
		return nil
	}

	b := balancers[at]
	subject := subjectOfUse(u)
	f := newFinding(rankRest, problem.LoadBalancerDeleted, subject,
		subject+" gets no traffic: "+state+", and its address is in use by "+b.ID)

	taken := slices.ContainsFunc(all, func(other addons.Use) bool { return string(other.Handle) == b.Handle() })
	if taken || !b.Own || (reservesPublic(u) && !b.HasExactly(u.Reserved, u.Fixed)) {
		return f.run(advice.Command{"scw", "lb", "lb", "get", b.ID, "zone=" + b.Zone},
			"shows that load balancer; free the address, or give the Service another one")
	}
	return f.run(advice.Kubectl("annotate", "service", "--namespace", u.Namespace, u.Name, "--overwrite",
		balancerID+"="+b.Handle()), "gives it that load balancer")
}

// stillReserved returns those of a Service's reserved addresses that are not known to be deleted.
func stillReserved(ctx context.Context, v *session.Survey, zone string, ids []string) (out []string, err error) {
	for _, id := range ids {
		gone, err := v.Cloud.Deleted(ctx, v.Inventory, blueprint.KindClusterAddress, zone+"/"+id)
		if err != nil && !api.Forbidden(err) {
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
func deletedBalancer(u addons.Use, id string, reserved []string, idle []scaleway.Lookalike) *finding {
	subject := "the Service " + u.Namespace + "/" + u.Name
	f := newFinding(rankRest, problem.LoadBalancerDeleted, subject,
		subject+" gets no traffic: Scaleway has no load balancer "+id)

	reusable := slices.Clone(reserved)
	for _, l := range idle {
		wasItsAddress := slices.Contains(u.Addresses, l.Name) || l.Name == u.Fixed
		if len(u.Reserved) == 0 && l.Kind == blueprint.KindClusterAddress && wasItsAddress {
			reusable = append(reusable, l.ID)
		}
	}

	if u.External {
		return f.run(advice.Kubectl("edit", "service", "--namespace", u.Namespace, u.Name),
			"lets you write the ID of another one into its annotation")
	}

	annotate := advice.Kubectl("annotate", "service", "--namespace", u.Namespace, u.Name,
		"--overwrite", "bastide/deleted-load-balancer="+id)
	switch {
	case len(reusable) > 0:
		return f.run(annotate.With(addons.ReservedAddresses+"="+strings.Join(reusable, ",")),
			"creates a new one at the old address")
	case len(u.Reserved) > 0:
		annotate = annotate.With(addons.ReservedAddresses + "-")
	}

	f.run(annotate, "creates a new one; its address may change")
	if u.Fixed != "" {
		f.Advice.Text += ", so remove spec.loadBalancerIP if that address is gone"
	}
	return f
}

func deletedVolume(u addons.Use, id string) *finding {
	subject := lossreport.VolumeSubject(u.Name)
	f := newFinding(rankRest, problem.VolumeDeleted, subject, subject+" has lost its data: Scaleway has no volume "+id)
	if u.Claim == "" {
		return f.run(advice.Kubectl("delete", "persistentvolume", u.Name), "removes it from Kubernetes")
	}

	f.What = fmt.Sprintf("the claim %s/%s has lost its data: Scaleway has no volume %s (PersistentVolume %s)", u.Namespace,
		u.Claim, id, u.Name)
	return f.run(advice.Kubectl("delete", "persistentvolumeclaim", "--namespace", u.Namespace, u.Claim, "--wait=false"),
		"deletes the claim once its pods are deleted; then create it again, empty or from a backup")
}

// inLostZone corrects the problem of a volume that may still exist. Deleting its claim would delete it later.
func inLostZone(e *estate.Estate, p problem.Problem, zone string) problem.Problem {
	p.What = p.Subject + " has its data in the lost zone " + zone
	p.Advice = advice.Say("keep the claim until the zone returns, because the file does not set backup.copies")
	if e.Backup != nil && e.Backup.Copies != nil {
		p.Advice = advice.Say("keep the claim until the zone returns, because no off-site copy contains its data")
	}
	return p
}
