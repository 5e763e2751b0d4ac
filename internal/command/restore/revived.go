package restore

import (
	"bytes"
	"context"
	"maps"
	"path"
	"slices"
	"strings"

	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"bastide/internal/addons"
	"bastide/internal/addons/profile"
	"bastide/internal/backup"
	"bastide/internal/kube"
	"bastide/internal/operation"
	"bastide/internal/outcome/activity"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/words"
	"bastide/internal/talos/snapshot"
)

// Revived says who has lost rights since an etcd snapshot was taken, and which tokens and passwords it brings back.
type Revived struct {
	Left  []string `json:"left,omitempty"`  // people and groups who have lost rights since the etcd snapshot
	Doubt string   `json:"doubt,omitempty"` // why they might have had those rights until the add-ons were applied

	ServiceAccounts []string `json:"serviceAccounts,omitempty"` // NAMESPACE/NAME of those that get their old UID
	Secrets         []string `json:"secrets,omitempty"`         // NAMESPACE/NAME of those that get their old values
	// Uncompared says that the etcd snapshot could not be compared with the running cluster. The two lists then
	// contain the credentials that the people in Left could read.
	Uncompared bool `json:"uncompared,omitempty"`

	customers int // how many unlisted tenants come back without their members
}

// revivedBy reviews the data with which etcd starts. It caches the answer for the result, because the cluster to
// compare with is replaced by then.
func (r *restore) revivedBy(ctx context.Context, v *operation.Survey, d *Data) Revived {
	if d == nil {
		return Revived{}
	}
	if d.revived != nil {
		return *d.revived
	}

	var running *operation.Survey // nil if there is no running cluster to compare with
	if !r.committed() && v.Etcd.Works() {
		running = v
	}
	d.revived = new(r.target.Review(ctx, running, d))
	return *d.revived
}

func (c cluster) Review(ctx context.Context, running *operation.Survey, d *Data) Revived {
	defer activity.Begin(ctx, "looking for old rights, tokens and passwords in "+d.Name)()

	keys, err := backup.KeysOf(c.Session)
	if err != nil {
		return Revived{Doubt: err.Error(), Uncompared: true}
	}
	if d.stale == nil { // a member's data is prepared only after the confirmation prompt
		d.stale = findStaleRights(c.Estate, d, keys)
	}

	var now *credentials
	if running != nil {
		if now, err = readCredentials(ctx, running); err != nil {
			c.Notice("could not read the cluster's ServiceAccounts and Secrets: " + err.Error())
		}
	}
	return review(d, keys, now)
}

// review compares etcd data with the current credentials of the cluster. now is nil if those are unknown.
func review(d *Data, keys snapshot.Keys, now *credentials) Revived {
	r := Revived{Left: d.stale.holders, customers: len(d.stale.customers)}
	if d.stale.err != nil {
		r.Doubt = d.stale.err.Error()
	}
	if d.ofMember && len(r.Left) == 0 { // an etcd member has the newest data, so no old credential returns
		return r
	}

	old, err := typedObjects(d.file, keys, func(key string) bool {
		isSecret := strings.HasPrefix(key, "secrets/") && !strings.HasPrefix(path.Base(key), "sh.helm.release.")
		return isSecret || strings.HasPrefix(key, "serviceaccounts/")
	})
	// After an error, the objects that could be read are still compared.
	r.Uncompared = now == nil || err != nil

	for _, key := range slices.Sorted(maps.Keys(old)) {
		_, name, _ := strings.Cut(key, "/")
		exposed := slices.Contains(d.stale.namespaces, path.Dir(name))
		switch o := old[key].(type) {
		case *core.ServiceAccount:
			if now.revokedAccount(o, exposed) {
				r.ServiceAccounts = append(r.ServiceAccounts, name)
			}
		case *core.Secret:
			if now.revokedSecret(o, exposed) {
				r.Secrets = append(r.Secrets, name)
			}
		}
	}
	return r
}

// credentials are the ServiceAccounts and Secrets of a running cluster, by NAMESPACE/NAME.
type credentials struct {
	accounts map[string]types.UID
	secrets  map[string]map[string][]byte
	filled   map[string]map[string][]byte // the values that the restore sets from the file, and the API keys
}

func readCredentials(ctx context.Context, v *operation.Survey) (*credentials, error) {
	api, err := v.Cluster.Reach.Kubernetes()
	if err != nil {
		return nil, err
	}
	defer api.Close()

	accounts, err := api.List[core.ServiceAccount](ctx)
	if err != nil {
		return nil, err
	}
	secrets, err := api.List[core.Secret](ctx, kube.WithFields("type!=helm.sh/release.v1"))
	if err != nil {
		return nil, err
	}

	c := &credentials{accounts: map[string]types.UID{}, secrets: map[string]map[string][]byte{},
		filled: addons.FilledSecrets(v.Estate)}
	for _, a := range accounts {
		c.accounts[a.Namespace+"/"+a.Name] = a.UID
	}
	for _, s := range secrets {
		c.secrets[s.Namespace+"/"+s.Name] = s.Data
	}

	facts, err := v.AddOns.Facts(ctx, v.Now())
	if err != nil {
		return nil, err
	}
	for program := range facts.Keys {
		secret := profile.KeyObject(v.Estate, program)
		name := secret.GetNamespace() + "/" + secret.GetName()
		c.filled[name] = c.secrets[name]
	}
	return c, nil
}

// revokedAccount reports whether the tokens of an old ServiceAccount might have been revoked on purpose. exposed says
// that a person who has left worked in its namespace. Elsewhere, a deleted ServiceAccount does not count, because a
// restore is meant to bring it back. c is nil if the current credentials are unknown.
func (c *credentials) revokedAccount(old *core.ServiceAccount, exposed bool) bool {
	if c == nil {
		return exposed
	}

	uid, exists := c.accounts[old.Namespace+"/"+old.Name]
	if uid == old.UID {
		return false
	}

	recreated := exists && !strings.HasPrefix(old.Namespace, "kube-")
	return exposed || recreated
}

// revokedSecret is like revokedAccount for a Secret. A deleted token Secret counts, because that is how its token is
// revoked. A changed Secret with an owner counts only if it is exposed, because the owner renews it by itself.
func (c *credentials) revokedSecret(old *core.Secret, exposed bool) bool {
	if c == nil {
		return exposed
	}

	name := old.Namespace + "/" + old.Name
	data, exists := c.secrets[name]
	if !exists {
		isToken := len(old.Data[core.ServiceAccountTokenKey]) > 0 && old.Type == core.SecretTypeServiceAccountToken
		return exposed || isToken
	}

	for key, value := range old.Data {
		_, setByRestore := c.filled[name][key]
		if !setByRestore && !bytes.Equal(value, data[key]) {
			return exposed || metav1.GetControllerOf(old) == nil
		}
	}
	return false
}

// question returns the sentences for the confirmation prompt.
func (r Revived) question() []string {
	lines := r.Warnings()
	if r.Doubt != "" {
		lines = append(lines, advice.Sayf(
			"if the restore fails after etcd is back, run `%s`, which takes rights away first",
			advice.Up()).Text)
	}
	for _, duty := range r.Duties() {
		lines = append(lines, "after the restore, "+duty)
	}

	for i, line := range lines {
		lines[i] = strings.ToUpper(line[:1]) + line[1:]
	}
	return lines
}

// Warnings returns sentences that suit both the confirmation prompt and the result.
func (r Revived) Warnings() (lines []string) {
	if len(r.Left) > 0 {
		lines = append(lines, "these have left or lost rights since the snapshot: "+strings.Join(r.Left, ", "))
		if r.Doubt == "" {
			lines[0] += "; the cluster starts without those rights"
		}
	}
	if r.Doubt != "" {
		lines = append(lines, "those who have left may have their old rights from the start of etcd to the end of the "+
			"restore, because bastide could not edit all bindings in the snapshot: "+r.Doubt)
	}

	if r.Uncompared {
		lines = append(lines, "any token or password that was replaced since the snapshot is back; "+
			"bastide could not compare them with the cluster")
	}
	if len(r.ServiceAccounts) > 0 {
		lines = append(lines, "the old tokens of these ServiceAccounts are valid again: "+joinFew(r.ServiceAccounts))
	}
	if len(r.Secrets) > 0 {
		lines = append(lines, "these Secrets go back to their old values, unless the file sets them: "+joinFew(r.Secrets))
	}
	return lines
}

// Duties says how to bring back the members of tenants, and how to revoke the old tokens and passwords again.
func (r Revived) Duties() (lines []string) {
	if r.customers > 0 {
		lines = append(lines, "let your platform apply its tenants' objects again: the members of "+
			words.Count(r.customers, "unlisted tenant")+" are left out, because some may have left")
	}

	accounts := byNamespace(r.ServiceAccounts)
	for _, name := range slices.Sorted(maps.Keys(accounts)) {
		lines = append(lines, advice.Sayf(
			"revoke the old tokens with `%s`; then recreate the ServiceAccounts that you need, and restart their pods",
			advice.Kubectl("-n", name, "delete", "serviceaccount").With(accounts[name]...)).Text)
	}

	secrets := byNamespace(r.Secrets)
	for _, name := range slices.Sorted(maps.Keys(secrets)) {
		lines = append(lines, advice.Sayf("replace the values that must not stay with `%s`, or delete those Secrets",
			advice.Kubectl("-n", name, "edit", "secret").With(secrets[name]...)).Text)
	}
	return lines
}

func byNamespace(objects []string) map[string][]string {
	names := map[string][]string{}
	for _, o := range objects {
		namespace, name, _ := strings.Cut(o, "/")
		names[namespace] = append(names[namespace], name)
	}
	return names
}

// joinFew joins the first few names, and counts the others.
func joinFew(names []string) string { return words.FirstFew(names, 8) }
