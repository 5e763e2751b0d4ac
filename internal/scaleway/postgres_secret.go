package scaleway

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"

	secret "github.com/scaleway/scaleway-sdk-go/api/secret/v1beta1"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// applyPostgresSecret makes the place for a user's password.
func (c *Cloud) applyPostgresSecret(ctx context.Context, j job, want blueprint.PostgresSecret) (plan.Observed, error) {
	s, err := api.Ensure(ctx, c.Caller, api.ForVisible,
		c.findSecret(j),
		func(ctx context.Context) (*secret.Secret, error) {
			return c.secrets.CreateSecret(&secret.CreateSecretRequest{Region: c.Region, ProjectID: c.Project, Name: want.Name, Path: &want.Path,
				Tags: c.tags(j.step), Type: secret.SecretType(want.Type), Description: &want.Description}, scw.WithContext(ctx))
		})
	if err != nil {
		return plan.Observed{}, c.secretTaken(ctx, j.step, want.Path, want.Name, err)
	}
	if s.Name != want.Name || s.Path != want.Path || s.Description == nil || *s.Description != want.Description {
		if err := c.resources().Repeated(ctx, func(ctx context.Context) error {
			return errOf(c.secrets.UpdateSecret(&secret.UpdateSecretRequest{Region: c.Region, SecretID: s.ID, Name: &want.Name, Path: &want.Path,
				Description: &want.Description}, scw.WithContext(ctx)))
		}); err != nil {
			return plan.Observed{}, c.secretTaken(ctx, j.step, want.Path, want.Name, err)
		}
	}
	if s.Protected != want.Protected {
		if err := c.protect(ctx, s.ID, want.Protected); err != nil {
			return plan.Observed{}, err
		}
	}
	return j.done(s.ID, "", string(s.Status), want), nil
}

// passwordVersion is one version of a secret, as far as it can be told without
// reading the password.
type passwordVersion struct {
	revision uint32
	enabled  bool
	ours     bool // its description is bastide's
	password int  // version of the password
	address  string
	login    string
	live     bool // the database has it; otherwise it is on its way there
}

// The words of a version's description.
const (
	markPassword = "bastide:password="
	markAddress  = "bastide:address="
	markLogin    = "bastide:database="
	markLive     = "bastide:state=live"
	markPending  = "bastide:state=pending"
)

func (v passwordVersion) description() string {
	state := markPending
	if v.live {
		state = markLive
	}
	return fmt.Sprintf("%s%d %s%s %s%s %s", markPassword, v.password, markAddress, v.address, markLogin, v.login, state)
}

// passwordVersions reads versions that still can be read, oldest first.
func passwordVersions(all []*secret.SecretVersion) []passwordVersion {
	var out []passwordVersion
	for _, v := range all {
		if v.Status != secret.SecretVersionStatusEnabled && v.Status != secret.SecretVersionStatusDisabled {
			continue
		}
		p := passwordVersion{revision: v.Revision, enabled: v.Status == secret.SecretVersionStatusEnabled}
		if v.Description != nil {
			p.read(*v.Description)
		}
		out = append(out, p)
	}
	slices.SortFunc(out, func(a, b passwordVersion) int { return cmp.Compare(a.revision, b.revision) })
	return out
}

func (v *passwordVersion) read(description string) {
	state := false
	for _, word := range strings.Fields(description) {
		if text, ok := strings.CutPrefix(word, markPassword); ok {
			v.password, _ = strconv.Atoi(text)
		} else if text, ok := strings.CutPrefix(word, markAddress); ok {
			v.address = text
		} else if text, ok := strings.CutPrefix(word, markLogin); ok {
			v.login = text
		} else if word == markLive || word == markPending {
			v.live, state = word == markLive, true
		}
	}
	v.ours = state && v.password > 0
}

// newest finds the last of bastide's versions of a password for which a
// condition holds.
func newest(all []passwordVersion, holds func(passwordVersion) bool) (passwordVersion, bool) {
	for _, v := range slices.Backward(all) {
		if v.ours && holds(v) {
			return v, true
		}
	}
	return passwordVersion{}, false
}

// last is the newest version, bastide's or not.
func last(all []passwordVersion) (passwordVersion, bool) {
	if len(all) == 0 {
		return passwordVersion{}, false
	}
	return all[len(all)-1], true
}

// says whether a version of bastide's is of a password and leads to the database.
func (v passwordVersion) says(want passwordVersion) bool {
	return v.ours && v.password == want.password && v.address == want.address && v.login == want.login
}

// numbers are the versions of a password that can be read back: one that is not
// among them was lost, and another password takes its place.
func numbers(all []passwordVersion) []int {
	var out []int
	for _, v := range all {
		if v.ours {
			out = append(out, v.password)
		}
	}
	return out
}

var postgresSecretHandler = handler{
	claim:   (*reader).postgresSecrets,
	apply:   applying((*Cloud).applyPostgresSecret),
	remove:  (*Cloud).removeSecret,
	command: deleteInRegion("secret", "secret"),
}
