package namespace

import (
	"context"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/kube"
	"bastide/internal/workload/cnpg"
)

// This file recognises the objects of CloudNativePG, so that no other has to know that operator.

// longestShutdown is how long after the others an instance of a database might stop.
const longestShutdown = cnpg.LongestShutdown

func isDatabase(o *kube.Object) bool            { return cnpg.IsDatabase(o) }
func isEndedDatabaseBackup(o *kube.Object) bool { return cnpg.IsEndedBackup(o) }
func controlledByDatabase(o *kube.Object) bool  { return cnpg.Controls(o) }

// BelongsToDatabase reports whether a claim is labelled as one of a database.
func BelongsToDatabase(claim metav1.Object) bool { return cnpg.ClusterOf(claim) != "" }

// DatabaseOf returns the CloudNativePG database that would give a claim this name, or nil.
func (c *Content) DatabaseOf(claim string) *kube.Object {
	for _, o := range c.objects {
		if cnpg.IsDatabase(o) && cnpg.Names(o.GetName(), claim) {
			return o
		}
	}
	return nil
}

// labelForDatabase lets the operator adopt a new claim, if it has the name of one that a database would create.
func (c *Content) labelForDatabase(claim *kube.Object) {
	if database := c.DatabaseOf(claim.GetName()); database != nil {
		cnpg.Label(claim, database)
	}
}

// Databases are those that exist in a namespace.
type Databases []cnpg.Database

// FindDatabases returns the databases of a namespace. The claims are unrelated if no database would give one of them
// its name, or if the operator is not installed.
func FindDatabases(
	ctx context.Context, api *kube.Client, namespace string, claims []string,
) (live Databases, unrelated bool, _ error) {
	if !slices.ContainsFunc(claims, func(claim string) bool { return cnpg.GuessCluster(claim) != "" }) {
		return nil, true, nil
	}

	live, served, err := cnpg.List(ctx, api, namespace, "")
	if err != nil {
		return nil, false, err
	}
	return live, !served, nil
}

// Of returns the database that would give a claim this name, and whether it exists. It returns "" if none would.
func (live Databases) Of(claim string) (database string, exists bool) {
	for _, d := range live {
		if cnpg.Names(d.GetName(), claim) {
			return d.GetName(), true
		}
	}
	return cnpg.GuessCluster(claim), false
}

// hasPausedDatabase reports whether a swap still has to resume an operator. It is false without the right to ask.
func hasPausedDatabase(ctx context.Context, api *kube.Client, namespace string) (bool, error) {
	all, _, err := cnpg.List(ctx, api, namespace, manager)
	if apierrors.IsForbidden(err) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	return slices.ContainsFunc(all, cnpg.Database.Paused), nil
}
