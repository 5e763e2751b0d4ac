package cnpg

import (
	"context"
	"fmt"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/kube"
	"bastide/internal/outcome/advice"
)

// hasChoice reports whether the claims are those of several instances.
func (s Sequence) hasChoice() bool {
	return slices.ContainsFunc(s.Claims, func(other metav1.Object) bool { return CanClone(s.Claims[0], other) })
}

// NeedsElection reports whether the labels of the claims might name the wrong primary. They do not if all data is from
// restore points, because they are then of the same time.
func (s Sequence) NeedsElection() bool {
	wholePoint := len(s.FromPoint) == len(s.Claims) && !slices.ContainsFunc(s.Claims, IsInitializing)
	return !wholePoint && s.hasChoice()
}

func (s Sequence) dataClaims() []metav1.Object {
	return slices.DeleteFunc(slices.Clone(s.Claims), func(claim metav1.Object) bool { return !isData(claim) })
}

// Result is what an election has found.
type Result struct {
	Primary  string
	Warnings []string // of standbys that the user has to replace
}

// Elect reads the control file on each volume, and labels the claims of the latest primary. No instance may be running.
func (s Sequence) Elect(ctx context.Context) (r Result, _ error) {
	var all []candidate
	for _, claim := range s.dataClaims() {
		instance := claim.GetLabels()[instanceLabel]
		text, err := s.readControlFile(ctx, claim.GetName())
		if err != nil {
			return r, fmt.Errorf("reading the claim %s: %w", claim.GetName(), err)
		}
		if text == noDatabase {
			r.Warnings = append(r.Warnings, s.cloneAgain(instance, "contains no database, so it cannot start"))
			continue
		}

		c, err := parseControlFile(text)
		if err != nil {
			return r, fmt.Errorf("reading the claim %s: %w", claim.GetName(), err)
		}
		c.instance = instance
		c.fromPoint = slices.Contains(s.FromPoint, claim.GetName())
		all = append(all, c)
	}

	best, err := latest(all)
	if err != nil {
		return r, err
	}
	for _, c := range all {
		if c.lagsFarBehind(best) {
			r.Warnings = append(r.Warnings, s.cloneAgain(c.instance, "is far behind, and might never catch up"))
		}
	}

	r.Primary = best.instance
	return r, s.label(ctx, r.Primary)
}

func (s Sequence) cloneAgain(standby, why string) string {
	deletion := advice.Kubectl("delete", "pvc,pod", "--namespace", s.GetNamespace(),
		"--selector", instanceLabel+"="+standby)
	return advice.Sayf("the standby %s %s; the database does not fail over until all its instances are ready; "+
		"to let the operator clone it again, run `%s`", standby, why, deletion).Text
}

// AfterFailedElection returns what the user can do about an existing database that [Sequence.Start] has left paused.
func (s Sequence) AfterFailedElection() advice.Advice {
	events := advice.Kubectl("events", "--namespace", s.GetNamespace())
	if hasArchive(s.Object) { // it might be fenced, and must then not be started before it has a new archive
		return advice.Sayf("the database is down; look for the cause with `%s`, and run the command again", events)
	}

	return advice.Sayf("the database is down; look for the cause with `%s`, and run the command again; "+
		"`%s` starts it with its current primary, which discards the rows that only another instance has",
		events, s.resumeCommand())
}

func (s Sequence) label(ctx context.Context, instance string) error {
	type metadata struct {
		Labels map[string]string `json:"labels"`
	}

	for _, claim := range s.Claims {
		role := standby
		if claim.GetLabels()[instanceLabel] == instance {
			role = primary
		}

		change := map[string]metadata{"metadata": {map[string]string{roleLabel: role, oldRoleLabel: role}}}
		uri := kube.PersistentVolumeClaims.In(s.GetNamespace()).Named(claim.GetName())
		if err := s.api.PatchAs(ctx, s.manager, uri, change); err != nil {
			return err
		}
	}
	return nil
}
