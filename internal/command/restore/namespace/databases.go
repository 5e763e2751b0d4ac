package namespace

import (
	"context"
	"errors"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan/blueprint"
	"bastide/internal/workload/cnpg"
)

// kindFence is the step that fences an existing database, before any of its claims gets older data.
const kindFence blueprint.Kind = "fence"

const fenceReason = "the database stops, to protect its WAL archive"

// sequencesOf returns a sequence for each existing database that has some of the claims.
func sequencesOf(
	ctx context.Context, api *kube.Client, namespace string, claims []metav1.Object,
) ([]cnpg.Sequence, error) {
	all, err := cnpg.ForExisting(ctx, api, namespace, manager, claims)
	if err != nil {
		return nil, unread("the databases of "+namespace, err)
	}
	return all, nil
}

// fences are the databases that a restore has to fence.
type fences []cnpg.Sequence

// findFences returns the existing ones, for some claims that get older data.
func findFences(ctx context.Context, api *kube.Client, namespace string, older []metav1.Object) (fences, error) {
	all, err := sequencesOf(ctx, api, namespace, older)
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(all, func(d cnpg.Sequence) bool { return !d.NeedsFence(older) }), nil
}

func (f fences) apply(ctx context.Context, database string) error {
	i := slices.IndexFunc(f, func(d cnpg.Sequence) bool { return d.GetName() == database })
	err := f[i].Fence(ctx)
	if errors.Is(err, cnpg.ErrOperatorStopped) {
		return outcome.Fail("could not fence the database "+database+", so its data was not replaced", err.Error(),
			"start the operator, and run the command again; bastide pauses it for this database")
	}
	return err
}

// cautions returns what the user has to know before the restore, and notices what afterwards.
func (f fences) cautions() []string { return f.describe(cnpg.FenceCaution) }
func (f fences) notices() []string  { return f.describe(cnpg.FenceNotice) }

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

// sequenceOf returns the sequence for a missing database, and whether any of its claims gets data.
func (s *Survey) sequenceOf(manifest *kube.Object) (d cnpg.Sequence, hasData bool) {
	d = cnpg.ForMissing(s.API, manager, manifest)
	for _, c := range s.claims {
		if !d.Owns(c) {
			continue
		}

		d.Claims = append(d.Claims, c.Object)
		hasData = hasData || c.hasData()
		if c.from != nil {
			d.FromPoint = append(d.FromPoint, c.GetName())
		}
	}
	return d, hasData
}

// fenced returns the databases that are fenced after the restore.
func (s *Survey) fenced() fences {
	all := slices.Clone(s.fences)
	for _, o := range s.missingOf(cnpg.Kind) {
		if d, _ := s.sequenceOf(o); d.ComesBackFenced() {
			all = append(all, d)
		}
	}
	return all
}

// elections returns the missing databases whose primary has to be elected.
func (s *Survey) elections() (all []cnpg.Sequence) {
	for _, o := range s.missingOf(cnpg.Kind) {
		if d, hasData := s.sequenceOf(o); hasData && d.NeedsElection() {
			all = append(all, d)
		}
	}
	return all
}

// elect labels the primary of a database. If that fails, --partial keeps the labels of the etcd snapshot.
func (s *Survey) elect(ctx context.Context, database string) error {
	all := s.elections()
	i := slices.IndexFunc(all, func(d cnpg.Sequence) bool { return d.GetName() == database })
	result, err := all[i].Elect(ctx) // an interrupted election still returns its warnings
	if err == nil || ctx.Err() != nil {
		s.warn(result.Warnings...)
		return err
	}

	what := unknownPrimary(database)
	if !s.Partial {
		return outcome.Fail(what, err.Error(), advice.Sayf("look for the cause with `%s`, and run the command again; "+
			"--partial starts the primary of the etcd snapshot, which discards the rows that only a later primary has",
			advice.Kubectl("events", "--namespace", s.name())))
	}

	s.warn(what + ", so its last rows might be lost: " + err.Error())
	return nil
}

// prepareDatabase edits a manifest before it is created, if it is that of a database.
func (s *Survey) prepareDatabase(manifest *kube.Object) error {
	if !cnpg.IsDatabase(manifest) {
		return nil
	}

	d, _ := s.sequenceOf(manifest)
	return d.PrepareManifest(s.warn)
}

// startDatabases resumes the databases that this restore has created.
func (s *Survey) startDatabases(ctx context.Context) error {
	if !slices.ContainsFunc(s.Content.objects, cnpg.IsDatabase) {
		return nil
	}

	all, _, err := cnpg.List(ctx, s.API, s.name(), manager)
	if err != nil {
		return err
	}

	for _, d := range all {
		if !d.Paused() || !managedBy(d.Object, creator) {
			continue
		}
		if err := (cnpg.Sequence{Database: d}).ResumeWithoutFailover(ctx); err != nil {
			return err
		}
	}
	return nil
}

func (s *Survey) warn(lines ...string) {
	s.answers.Lock()
	defer s.answers.Unlock()
	s.answers.warnings = append(s.answers.warnings, lines...)
}

// swappedDatabase is a database whose claims all get other volumes.
type swappedDatabase struct {
	cnpg.Sequence
	warnings []string // the warnings from the election of its primary
}

// start ends the pause of the database, and keeps the warnings of its election.
func (d *swappedDatabase) start(ctx context.Context) (err error) {
	d.warnings, err = d.Start(ctx)
	if _, failed := errors.AsType[cnpg.ElectionError](err); failed {
		return outcome.Fail(unknownPrimary(d.GetName()), err.Error(), d.AfterFailedElection())
	}
	return err
}

func unknownPrimary(database string) string {
	return "could not find out which instance of the database " + database + " was the primary"
}
