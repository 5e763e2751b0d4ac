package rehearsal

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"

	iamapi "github.com/scaleway/scaleway-sdk-go/api/iam/v1alpha1"
	"github.com/scaleway/scaleway-sdk-go/api/secret/v1beta1"
	"github.com/scaleway/scaleway-sdk-go/scw"

	"bastide/internal/estate/iam"
)

// GiveKeys does in the region what bastide iam tells the user to do for the programs in the
// cluster. So a rehearsal shows that their rights are sufficient.
func (p *Play) GiveKeys(ctx context.Context) error {
	if len(p.Stage.programs) == 0 && p.Stage.gitOps == nil {
		return nil
	}
	client, err := p.client()
	if err != nil {
		return err
	}
	for _, a := range p.Stage.programs {
		if err := p.giveKey(ctx, client, a); err != nil {
			return fmt.Errorf("creating the API key of %s in the simulated region: %w", a.Name, err)
		}
	}
	for _, g := range p.Stage.gitOps {
		text := `{"username":"rehearsal","password":"nobody-asks"}`
		if g.SSH() {
			text = "-----BEGIN OPENSSH PRIVATE KEY-----\nnobody-asks\n"
		}
		if err := keep(ctx, client, &secret.CreateSecretRequest{Name: g.Credentials}, []byte(text), ""); err != nil {
			return err
		}
	}
	return nil
}

func (p *Play) client() (*scw.Client, error) {
	return scw.NewClient(scw.WithAPIURL(p.Access.URL), scw.WithAuth(p.Access.AccessKey, p.Access.SecretKey),
		scw.WithHTTPClient(http.DefaultClient),
		scw.WithDefaultOrganizationID(p.Access.Project), scw.WithDefaultProjectID(p.Access.Project), scw.WithDefaultRegion(scw.Region(p.Access.Region)))
}

// NewKey creates an API key in the region that has only the rights of an application.
func (p *Play) NewKey(ctx context.Context, a iam.Application) (*iamapi.APIKey, error) {
	client, err := p.client()
	if err != nil {
		return nil, err
	}
	rights, with := iamapi.NewAPI(client), scw.WithContext(ctx)
	app, err := rights.CreateApplication(
		&iamapi.CreateApplicationRequest{Name: a.Name, Description: a.For, Tags: []string{"bastide"}}, with)
	if err != nil {
		return nil, err
	}
	for _, policy := range policiesOf(a, app.ID) {
		if _, err := rights.CreatePolicy(policy, with); err != nil {
			return nil, err
		}
	}
	return rights.CreateAPIKey(
		&iamapi.CreateAPIKeyRequest{ApplicationID: &app.ID, DefaultProjectID: &a.Project, Description: a.Name}, with)
}

// policiesOf returns the policies that the script of bastide iam creates. A deny rule has a policy of its own, because
// the script does not update the rights in a policy that contains one.
func policiesOf(a iam.Application, id string) []*iamapi.CreatePolicyRequest {
	policy := func(name, about string) *iamapi.CreatePolicyRequest {
		return &iamapi.CreatePolicyRequest{Name: name, Description: about, Tags: []string{"bastide"}, ApplicationID: &id}
	}
	grants, denials := policy(a.Name, "rights of "+a.Name), policy(a.Name+"-deny", "denials of "+a.Name)
	for _, r := range a.Rules() {
		into := grants
		if r.Deny {
			into = denials
		}
		into.Rules = append(into.Rules, &iamapi.RuleSpecs{PermissionSetNames: &r.Sets, ProjectIDs: &[]string{a.Project},
			Condition: r.Condition, Deny: r.Deny})
	}

	if len(denials.Rules) == 0 {
		return []*iamapi.CreatePolicyRequest{grants}
	}
	return []*iamapi.CreatePolicyRequest{grants, denials}
}

func (p *Play) giveKey(ctx context.Context, client *scw.Client, a iam.Application) error {
	key, err := p.NewKey(ctx, a)
	if err != nil {
		return err
	}
	text, err := json.Marshal(key)
	if err != nil {
		return err
	}
	return keep(ctx, client, &secret.CreateSecretRequest{
		Name: a.Secret, Tags: []string{"bastide"}, Description: new("API key of " + a.Name),
	}, text, key.AccessKey)
}

// keep stores a text in Secret Manager. about describes its version.
func keep(
	ctx context.Context, client *scw.Client, request *secret.CreateSecretRequest, text []byte, about string,
) error {
	secrets, with := secret.NewAPI(client), scw.WithContext(ctx)
	place, err := secrets.CreateSecret(request, with)
	if err != nil {
		return err
	}
	_, err = secrets.CreateSecretVersion(
		&secret.CreateSecretVersionRequest{SecretID: place.ID, Data: text, Description: &about}, with)
	return err
}
