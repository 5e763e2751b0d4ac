package cnpg

import (
	"context"
	"fmt"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"bastide/internal/kube"
	"bastide/internal/outcome/advice"
)

// Election finds the primary on the restored volumes of a database. No instance may be running.
//
// The operator goes by its status, or by the labels of the claims. If those are of another time than the volumes, it
// promotes a standby, and removes all rows that the standby lacks from the real primary.
type Election struct {
	API     *kube.Client
	Manager string // of the fields that it writes
	Cluster *kube.Object
	Claims  []metav1.Object // all that it has

	FromPoint []string // those with the data of a restore point, if others have kept volumes
}

// HasChoice reports whether the claims are those of several instances.
func (e Election) HasChoice() bool {
	return slices.ContainsFunc(e.Claims, func(other metav1.Object) bool { return CanClone(e.Claims[0], other) })
}

// PrepareManifest pauses a database with standbys that is about to be created, so that its failover can be suspended
// first. It also keeps the operator from deleting the claim of an instance that has joined after the snapshot.
func (e Election) PrepareManifest(warn func(...string)) error {
	if !e.HasChoice() {
		return nil
	}

	MarkPaused(e.Cluster)
	stored, _, _ := unstructured.NestedInt64(e.Cluster.Object, "spec", "instances")
	instances := int64(len(e.dataClaims()))
	if stored >= instances {
		return nil
	}

	warn(fmt.Sprintf("the database %s has %d instances instead of %d, one for each volume; "+
		"it does not fail over until all are ready, or you lower spec.instances", e.Cluster.GetName(), instances, stored))
	return unstructured.SetNestedField(e.Cluster.Object, instances, "spec", "instances")
}

// IsNeeded reports whether the labels of the claims might name the wrong primary. They do not if all data is from
// restore points, because they are then of the same time.
func (e Election) IsNeeded() bool {
	wholePoint := len(e.FromPoint) == len(e.Claims) && !slices.ContainsFunc(e.Claims, IsInitializing)
	return !wholePoint && e.HasChoice()
}

func (e Election) dataClaims() []metav1.Object {
	return slices.DeleteFunc(slices.Clone(e.Claims), func(claim metav1.Object) bool { return !isData(claim) })
}

// Result is what an election has found.
type Result struct {
	Primary  string
	Warnings []string // of standbys that the user has to replace
}

// Run reads the control file on each volume, and labels the claims of the latest primary.
func (e Election) Run(ctx context.Context) (r Result, _ error) {
	var all []candidate
	for _, claim := range e.dataClaims() {
		instance := claim.GetLabels()[instanceLabel]
		text, err := e.readControlFile(ctx, claim.GetName())
		if err != nil {
			return r, fmt.Errorf("reading the claim %s: %w", claim.GetName(), err)
		}
		if text == noDatabase {
			r.Warnings = append(r.Warnings, e.cloneAgain(instance, "contains no database, so it cannot start"))
			continue
		}

		c, err := parseControlFile(text)
		if err != nil {
			return r, fmt.Errorf("reading the claim %s: %w", claim.GetName(), err)
		}
		c.instance = instance
		c.fromPoint = slices.Contains(e.FromPoint, claim.GetName())
		all = append(all, c)
	}

	best, err := latest(all)
	if err != nil {
		return r, err
	}
	for _, c := range all {
		if c.lagsFarBehind(best) {
			r.Warnings = append(r.Warnings, e.cloneAgain(c.instance, "is far behind, and might never catch up"))
		}
	}

	r.Primary = best.instance
	return r, e.label(ctx, r.Primary)
}

func (e Election) cloneAgain(standby, why string) string {
	deletion := advice.Kubectl("delete", "pvc,pod", "--namespace", e.Cluster.GetNamespace(),
		"--selector", instanceLabel+"="+standby)
	return advice.Sayf("the standby %s %s; the database does not fail over until all its instances are ready; "+
		"to let the operator clone it again, run `%s`", standby, why, deletion).Text
}

func (e Election) label(ctx context.Context, instance string) error {
	type metadata struct {
		Labels map[string]string `json:"labels"`
	}

	for _, claim := range e.Claims {
		role := standby
		if claim.GetLabels()[instanceLabel] == instance {
			role = primary
		}

		change := map[string]metadata{"metadata": {map[string]string{roleLabel: role, oldRoleLabel: role}}}
		if err := e.API.PatchAs(ctx, e.Manager, e.uri("persistentvolumeclaims/"+claim.GetName()), change); err != nil {
			return err
		}
	}
	return nil
}

func (e Election) uri(path string) string {
	return "/api/v1/namespaces/" + e.Cluster.GetNamespace() + "/" + path
}
