package namespace

import (
	"context"
	"errors"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/plan/blueprint"
	"bastide/internal/workload/cnpg"
)

// kindFence is the step that fences an existing database, before any of its claims gets older data.
const kindFence blueprint.Kind = "fence"

const fenceReason = "the database stops, to protect its WAL archive"

// fences are the existing databases that a restore has to fence.
type fences []cnpg.Database

// findFences returns those for some claims that get older data.
func findFences(ctx context.Context, api *kube.Client, namespace string, older []metav1.Object) (fences, error) {
	if !slices.ContainsFunc(older, func(claim metav1.Object) bool { return cnpg.ClusterOf(claim) != "" }) {
		return nil, nil
	}

	live, _, err := cnpg.List(ctx, api, namespace, manager)
	if err != nil {
		return nil, unread("the databases of "+namespace, err)
	}
	return slices.DeleteFunc(live, func(d cnpg.Database) bool { return !d.NeedsFence(older) }), nil
}

func (f fences) apply(ctx context.Context, database string) error {
	i := slices.IndexFunc(f, func(d cnpg.Database) bool { return d.GetName() == database })
	err := f[i].Fence(ctx)
	if errors.Is(err, cnpg.ErrOperatorStopped) {
		return outcome.Fail("could not fence the database "+database+", so its data was not replaced", err.Error(),
			"start the operator, and run the command again; bastide pauses it for this database")
	}
	return err
}

// describe returns a line for each database.
func (f fences) describe(line func(metav1.Object) string) (lines []string) {
	for _, d := range f {
		lines = append(lines, line(d))
	}
	return lines
}

// olderClaims returns the claims that get their data from a restore point.
func (s *Survey) olderClaims() (older []metav1.Object) {
	for _, c := range s.claims {
		if c.from != nil {
			older = append(older, c.Object)
		}
	}
	return older
}

// createsFenced reports whether a missing object is a database that has to be created with a fence.
func (s *Survey) createsFenced(o *kube.Object) bool {
	return cnpg.Archives(o) && slices.ContainsFunc(s.olderClaims(), func(claim metav1.Object) bool {
		return cnpg.ClusterOf(claim) == o.GetName()
	})
}

// describeFenced returns a line for each database that is fenced after the restore.
func (s *Survey) describeFenced(line func(metav1.Object) string) []string {
	lines := s.fences.describe(line)
	for _, o := range s.missing {
		if s.createsFenced(o) {
			lines = append(lines, line(o))
		}
	}
	return lines
}

// olderClaims returns the claims that still have to get other data than their newest.
func (s *SwapSurvey) olderClaims() (older []metav1.Object) {
	for _, x := range s.exchanges {
		rollsBack := !x.Beside && !x.note.Returns
		if rollsBack && x.note.Claim != nil && !s.done(x) {
			older = append(older, x.note.Claim)
		}
	}
	return older
}
