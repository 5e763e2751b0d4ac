package scaleway

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/resources"

	secret "github.com/scaleway/scaleway-sdk-go/api/secret/v1beta1"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// findSecret finds a step's secret. One that is scheduled for deletion keeps its
// name for a week, so it is brought back, with its content.
func (c *Cloud) findSecret(j job) func(context.Context) (*secret.Secret, bool, error) {
	among := func(deleted bool) func(context.Context) (*secret.Secret, bool, error) {
		list := func(ctx context.Context, tags []string) ([]*secret.Secret, error) {
			return c.resources().SecretsOf(ctx, &secret.ListSecretsRequest{Tags: tags, ScheduledForDeletion: deleted})
		}
		return claimed(c, j.step, stepTag(j.step), planned(j, list, func(v *secret.Secret) string { return v.ID }),
			func(v *secret.Secret) []string { return v.Tags })
	}
	return func(ctx context.Context) (*secret.Secret, bool, error) {
		if s, found, err := among(false)(ctx); err != nil || found {
			return s, found, err
		}
		s, found, err := among(true)(ctx)
		if err != nil || !found {
			return nil, false, err
		}
		return s, true, c.resources().Repeated(ctx, func(ctx context.Context) error {
			return errOf(c.secrets.RestoreSecret(&secret.RestoreSecretRequest{Region: c.Region, SecretID: s.ID}, scw.WithContext(ctx)))
		})
	}
}

// applySecret makes a container and keeps its tags and protection. Its content
// is never touched.
func (c *Cloud) applySecret(ctx context.Context, j job, want blueprint.Secret) (plan.Observed, error) {
	s, err := api.Ensure(ctx, c.Caller, resources.ForFree,
		c.findSecret(j),
		func(ctx context.Context) (*secret.Secret, error) {
			return c.secrets.CreateSecret(&secret.CreateSecretRequest{Region: c.Region, ProjectID: c.Project, Name: want.Name, Path: &want.Path,
				Type: secret.SecretType(want.Type), Tags: append(c.tags(j.step), want.Tags...), Protected: want.Protected}, scw.WithContext(ctx))
		})
	if err != nil {
		return plan.Observed{}, c.secretTaken(ctx, j.step, want.Path, want.Name, err)
	}
	if s.Name != want.Name || s.Path != want.Path || !sameTags(userTags(s.Tags), want.Tags) {
		tags := append(c.tags(j.step), want.Tags...)
		if err := c.Steady(ctx, resources.ForFree, func(ctx context.Context) error {
			return errOf(c.secrets.UpdateSecret(&secret.UpdateSecretRequest{Region: c.Region, SecretID: s.ID, Name: &want.Name, Path: &want.Path,
				Tags: &tags}, scw.WithContext(ctx)))
		}); err != nil {
			return plan.Observed{}, c.secretTaken(ctx, j.step, want.Path, want.Name, err)
		}
	}
	if s.Protected != want.Protected {
		if err := c.protect(ctx, s.ID, want.Protected); err != nil {
			return plan.Observed{}, err
		}
	}
	return j.done(s.ID, "", present, want), nil
}

// protect is asked again when the answer is lost: it may be asked twice, although
// it is a POST.
func (c *Cloud) protect(ctx context.Context, id string, on bool) error {
	return c.Steady(ctx, resources.ForFree, func(ctx context.Context) error {
		return c.resources().Repeated(ctx, func(ctx context.Context) error {
			if on {
				return errOf(c.secrets.ProtectSecret(&secret.ProtectSecretRequest{Region: c.Region, SecretID: id}, scw.WithContext(ctx)))
			}
			return errOf(c.secrets.UnprotectSecret(&secret.UnprotectSecretRequest{Region: c.Region, SecretID: id}, scw.WithContext(ctx)))
		})
	})
}

// secretTaken explains a refused creation or move by the secret that has the name,
// one without the mark or one that waits for its end: Scaleway keeps a deleted
// secret for seven days.
func (c *Cloud) secretTaken(ctx context.Context, step blueprint.Step, path, name string, cause error) error {
	var invalid *scw.InvalidArgumentsError
	if !errors.As(cause, &invalid) && !nameTaken(cause) {
		return cause
	}
	what := fmt.Sprintf("could not create the %s %s", step.Kind, step.Name)
	for _, leaving := range []bool{false, true} {
		all, err := c.resources().SecretsOf(ctx, &secret.ListSecretsRequest{Path: &path, ScheduledForDeletion: leaving})
		if err != nil {
			return cause
		}
		for _, s := range all {
			if s.Name != name || s.Path != path || !leaving && c.marked(s.Tags) && stepOf(s.Tags) == step.ID {
				continue // the step's own, which was made after all
			}
			if !leaving {
				return outcome.Fail(what, c.secretStrange(s), elsewhere(step.Kind)).Because(cause)
			}
			return outcome.Fail(what, deletedSecret(s), keptName(step.Kind)).Because(cause)
		}
	}
	return cause
}

// elsewhere is what to do about a name that a secret of others has.
func elsewhere(k blueprint.Kind) string {
	if k == blueprint.KindPostgresSecret {
		return "move that secret to another path, or name the user otherwise in services.postgres.users"
	}
	return "choose another name in services.secrets"
}

// keptName is what to do about a name that a deleted secret of others keeps.
func keptName(k blueprint.Kind) string {
	if k == blueprint.KindPostgresSecret {
		return "restore that secret and move it to another path, name the user otherwise in services.postgres.users, or wait until it is gone"
	}
	return elsewhere(k) + ", or wait until it is gone"
}

// deletedSecret says why the name of a secret that is scheduled for deletion is
// not free.
func deletedSecret(s *secret.Secret) string {
	if s.DeletionRequestedAt == nil {
		return fmt.Sprintf("a deleted secret (%s) keeps the name for seven days", s.ID)
	}
	return fmt.Sprintf("a secret (%s) was deleted on %s and keeps the name for seven days", s.ID,
		s.DeletionRequestedAt.UTC().Format(time.DateOnly))
}

// deletedSecrets refuses steps whose name a deleted secret keeps, unless it is
// the step's own: that one is brought back.
func (r *reader) deletedSecrets() {
	wanted := map[string]string{}
	for _, s := range r.estate.Services.Secrets {
		wanted[blueprint.ID(blueprint.KindSecret, s.Name)] = s.Type
	}
	for _, s := range r.f.deleted {
		kind, step := r.placeOf(s)
		own := r.marked(s.Tags) && stepOf(s.Tags) == step
		if kind == blueprint.KindPostgresSecret {
			wanted[step] = string(secret.SecretTypeDatabaseCredentials)
		}
		switch is := wanted[step]; {
		case !own:
			r.inTheWay(step, deletedSecret(s)+"; "+keptName(kind))
		case is != "" && is != string(s.Type):
			r.inTheWay(step, fmt.Sprintf("%s; it is of the type %s, which cannot be changed; %s", deletedSecret(s), s.Type, keptName(kind)))
		}
	}
}

// secretStrange says of a secret in the place of a step why it is not the step's,
// and how it becomes that.
func (c *Cloud) secretStrange(s *secret.Secret) string {
	_, step := c.placeOf(s)
	if c.marked(s.Tags) {
		return fmt.Sprintf("the existing secret (%s) has the tag %s%s; change it to %s%s", s.ID, blueprint.TagStep, stepOf(s.Tags),
			blueprint.TagStep, step)
	}
	if other := tagged(s.Tags, blueprint.TagEstate); other != "" {
		return c.elses(fmt.Sprintf("the secret %s (%s)", path.Join(s.Path, s.Name), s.ID), other)
	}
	return fmt.Sprintf("the project has a secret with that name (%s) without the estate's tags; "+
		"to hand it over, give it the tags %s%s and %s%s", s.ID,
		blueprint.TagEstate, c.estate.Name, blueprint.TagStep, step)
}

// placeOf is the step that a secret's path and name stand for: no two secrets of a
// project have the same. Passwords of the database have a folder of their own.
func (c *Cloud) placeOf(s *secret.Secret) (blueprint.Kind, string) {
	kind, name := blueprint.KindSecret, strings.TrimPrefix(path.Join(s.Path, s.Name), "/")
	if path.Join("/", s.Path) == blueprint.PasswordsPath(c.estate.Name) {
		kind, name = blueprint.KindPostgresSecret, s.Name
	}
	return kind, blueprint.ID(kind, name)
}

// findSecrets reads those of others too: they can have the name. Deleted ones
// matter only to names that are wanted.
func (c *Cloud) findSecrets(ctx context.Context, f *found) error {
	used := SecretManager.UsedBy(c.estate)
	readings := []func(context.Context) error{
		func(ctx context.Context) (err error) {
			if f.secrets, err = c.resources().SecretsOf(ctx, &secret.ListSecretsRequest{}); err == nil {
				err = c.findPasswords(ctx, f)
			}
			return f.optional("the project's secrets", used, err)
		},
		func(ctx context.Context) (err error) {
			f.deleted, err = c.resources().SecretsOf(ctx, &secret.ListSecretsRequest{ScheduledForDeletion: true})
			return err
		},
	}
	if !used {
		readings = readings[:1]
	}
	return api.All(ctx, readings...)
}

func (r *reader) secrets() {
	r.deletedSecrets()
	for _, s := range r.f.secrets {
		if s.DeletionRequestedAt != nil {
			continue
		}
		step := stepOf(s.Tags)
		place, there := r.placeOf(s)
		claimed, _, _ := strings.Cut(step, "/")
		if !r.marked(s.Tags) || step != "" && claimed != string(place) {
			r.inTheWay(there, r.secretStrange(s))
		}
		if !r.marked(s.Tags) || r.isPassword(s) || step != "" && claimed != string(blueprint.KindSecret) {
			continue
		}
		it := Item{Step: step, Name: strings.TrimPrefix(path.Join(s.Path, s.Name), "/"), CloudID: s.ID, Settled: true,
			Created: orZero(s.CreatedAt), Spec: blueprint.Secret{Name: s.Name, Path: s.Path, Type: string(s.Type), Tags: userTags(s.Tags),
				Protected: s.Protected}}
		if s.Status == secret.SecretStatusLocked {
			it.Status, it.Broken = string(s.Status), "Scaleway locked it"
		}
		r.add(it)
	}
}

// comesBack says whether a step's own secret is scheduled for deletion: up brings
// it back with its content.
func (r *reader) comesBack(step string) bool {
	return slices.ContainsFunc(r.f.deleted, func(s *secret.Secret) bool { return r.marked(s.Tags) && stepOf(s.Tags) == step })
}

// removeSecret schedules the deletion, which Scaleway carries out seven days
// later. A secret that says when its deletion was asked for counts as gone.
func (c *Cloud) removeSecret(ctx context.Context, it Item) error {
	if how, ok := protected(it); ok {
		return outcome.Fail(fmt.Sprintf("the secret %s was not deleted", it.Name), "it is protected",
			fmt.Sprintf("remove the protection (%s), then run the command again", how))
	}
	read := func(ctx context.Context) (*secret.Secret, error) {
		s, err := c.secrets.GetSecret(&secret.GetSecretRequest{Region: c.Region, SecretID: it.CloudID}, scw.WithContext(ctx))
		if err == nil && s.DeletionRequestedAt != nil {
			err = &scw.ResourceNotFoundError{Resource: "secret", ResourceID: it.CloudID}
		}
		return s, err
	}
	return gone(ctx, c, it, resources.ForFree, read, func() error {
		return c.secrets.DeleteSecret(&secret.DeleteSecretRequest{Region: c.Region, SecretID: it.CloudID}, scw.WithContext(ctx))
	})
}

func sameTags(a, b []string) bool {
	return slices.Equal(slices.Sorted(slices.Values(a)), slices.Sorted(slices.Values(b)))
}

var secretHandler = handler{
	list:    (*Cloud).findSecrets,
	claim:   (*reader).secrets,
	apply:   applying((*Cloud).applySecret),
	remove:  (*Cloud).removeSecret,
	command: deleteInRegion("secret", "secret"),
}
