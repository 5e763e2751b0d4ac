package namespace

import (
	"context"
	"slices"

	core "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/workload/cnpg"
)

// swappedDatabase is a CloudNativePG database whose claims all get other volumes. Its operator would keep its
// primary, and remove all rows that this one lacks from the others. So the swap pauses it, and holds an election.
type swappedDatabase struct {
	cnpg.Database
	claims   []metav1.Object
	warnings []string // the warnings from the election of its primary
}

// findDatabases returns the databases for which the swap has work left.
func (s *SwapSurvey) findDatabases(ctx context.Context) (all []swappedDatabase, err error) {
	claims := map[string][]metav1.Object{}
	unfinished := map[string]bool{}
	for _, x := range s.exchanges {
		if x.note.Claim != nil && cnpg.ClusterOf(x.note.Claim) != "" {
			name := cnpg.ClusterOf(x.note.Claim)
			claims[name] = append(claims[name], x.note.Claim)
			unfinished[name] = unfinished[name] || !s.done(x)
		}
	}
	if len(claims) == 0 {
		return nil, nil
	}

	live, _, err := cnpg.List(ctx, s.API, s.Namespace, manager)
	if err != nil {
		return nil, unread("the databases of "+s.Namespace, err)
	}

	for _, d := range live {
		awaitsResume := d.Paused() && len(claims[d.GetName()]) > 0
		hasWork := unfinished[d.GetName()] || awaitsResume
		if hasWork && !s.leavesAnInstanceOf(d.GetName()) {
			all = append(all, swappedDatabase{Database: d, claims: claims[d.GetName()]})
		}
	}
	return all, nil
}

// leavesAnInstanceOf reports whether a database has a claim outside the swap, or an instance that it does not stop.
func (s *SwapSurvey) leavesAnInstanceOf(database string) bool {
	return slices.ContainsFunc(s.have.claims, func(c core.PersistentVolumeClaim) bool {
		if cnpg.ClusterOf(&c) != database {
			return false
		}

		running := slices.ContainsFunc(holding(s.have.pods, c.Name), func(p core.Pod) bool {
			return cnpg.RunsInstanceOf(&p, database)
		})
		return !s.swaps(c.Name) || (running && s.exchange(c.Name).old == nil)
	})
}

func (s *SwapSurvey) swaps(claim string) bool {
	return slices.ContainsFunc(s.exchanges, func(x *exchange) bool { return x.Claim == claim })
}

func (s *SwapSurvey) database(name string) *swappedDatabase {
	if i := slices.IndexFunc(s.databases, func(d swappedDatabase) bool { return d.GetName() == name }); i >= 0 {
		return &s.databases[i]
	}
	return nil
}

// resumeDatabase lets the operator start the instance that wrote last to the new volumes.
func (s *SwapSurvey) resumeDatabase(ctx context.Context, d *swappedDatabase) error {
	election := cnpg.Election{API: s.API, Manager: manager, Cluster: d.Object, Claims: d.claims}
	if !election.HasChoice() {
		return d.Resume(ctx)
	}

	result, err := election.Run(ctx)
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if err != nil {
		return outcome.Fail(unknownPrimary(d.GetName()), err.Error(), s.retryOrResume(d))
	}

	d.warnings = result.Warnings
	if err := d.SetPrimary(ctx, result.Primary); err != nil {
		return err
	}
	return d.ResumeWithoutFailover(ctx)
}

// DatabaseWarnings names the databases that are fenced after the swap, and the standbys that cannot follow their
// primary.
func (s *SwapSurvey) DatabaseWarnings() []string {
	lines := s.fences.describe(cnpg.FenceNotice)
	for _, d := range s.databases {
		lines = append(lines, d.warnings...)
	}
	return lines
}

func (s *SwapSurvey) retryOrResume(d *swappedDatabase) advice.Advice {
	if cnpg.Archives(d.Object) { // it might be fenced, and must then not be started before it has a new archive
		return advice.Sayf("the database is down; look for the cause with `%s`, and run the command again",
			advice.Kubectl("events", "--namespace", s.Namespace))
	}

	return advice.Sayf("the database is down; look for the cause with `%s`, and run the command again; "+
		"`%s` starts it with its current primary, which discards the rows that only another instance has",
		advice.Kubectl("events", "--namespace", s.Namespace), d.ResumeCommand())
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

// Claim returns a bound claim from the etcd snapshot, or nil.
func (c *Content) Claim(name string) *core.PersistentVolumeClaim {
	saved, _ := c.claimAndVolume(name)
	return saved
}
