package team

import (
	"fmt"
	"maps"
	"time"

	"bastide/internal/estate"
	"bastide/internal/outcome/advice"
	"bastide/internal/store"
	"bastide/internal/vault"
)

// RenewBefore is how long before their end credentials are issued again.
const RenewBefore = vault.CredentialsLifetime / 3

// term is the validity of a person's certificates. They all end on the same date until a renewal, because bastide
// cannot know which of them is in a kubeconfig. With another age key or other authorities, a new term begins.
type term struct {
	vault.Term
	AgeKey      string `json:"ageKey"` // digests, as in vault.Issued
	Authorities string `json:"authorities"`
}

// terms are by the person's name. The memory stores them for the maintenance pod, which has no checkout.
type terms map[string]term

func termOf(i vault.Issued) term {
	return term{vault.Term{Expires: i.Expires, EarlierExpires: i.EarlierExpires}, i.AgeKey, i.Authorities}
}

// termsOf lists the terms in the files of an estate's current people.
func termsOf(e *estate.Estate, issued map[string]vault.Issued) terms {
	out := terms{}
	for _, p := range e.Members() {
		if have, there := issued[p.Name]; there {
			out[p.Name] = termOf(have)
		}
	}
	return out
}

// merge returns the later term of each person, so that an old checkout moves no date back.
func (ts terms) merge(others terms) terms {
	if len(others) == 0 {
		return ts
	}

	out := maps.Clone(others)
	for name, have := range ts {
		if !others[name].Expires.After(have.Expires) {
			out[name] = have
		}
	}
	return out
}

// nextTerm returns the term of credentials that are issued now. It asks the memory too, because this checkout may lack
// a file that a colleague has issued.
func (t *Layer) nextTerm(p estate.Person, b *vault.Bundle, now time.Time) vault.Term {
	have := t.Memory.current().Terms.merge(termsOf(t.Estate, t.issued))[p.Name]
	renewed := vault.Term{Expires: b.IssuesUntil(now)}
	stillWorks := have.AgeKey == vault.ShortDigest(p.AgeKey) && have.Authorities == b.Issuer() && have.Expires.After(now)

	switch {
	case !stillWorks, have.Expires.After(renewed.Expires): // a wrong record must not lengthen a certificate's life
		return renewed
	case t.renews(have.Expires, renewed.Expires):
		renewed.EarlierExpires = have.Expires
		return renewed
	}
	return have.Term
}

// renews reports whether this run moves the end of credentials to until. That is not always later, because no
// certificate outlives its authority.
func (t *Layer) renews(expires, until time.Time) bool {
	return t.Renew && expires.Sub(t.now) < RenewBefore && until.After(expires)
}

// ReplaceKubeconfig says how to replace a person's kubeconfig.
func ReplaceKubeconfig(name string) advice.Advice {
	export := advice.Bastide("kubeconfig", advice.Env, "--out", name+".kubeconfig")
	return advice.Sayf("to replace one, set %s to that person's age key, and run `%s`", vault.IdentityVariable, export)
}

// replaceKubeconfigs says what a person has to do after a renewal.
func replaceKubeconfigs(name string, earlier time.Time) string {
	return fmt.Sprintf("kubeconfigs of %s from before the renewal are valid only until %s; %s",
		name, day(earlier), ReplaceKubeconfig(name).Text)
}

// Reminders name the kubeconfigs that a renewal has replaced, until they have expired. The team may be nil.
func (t *Layer) Reminders() (lines []string) {
	if t == nil {
		return nil
	}

	for _, p := range t.Estate.Members() {
		if earlier := t.issued[p.Name].EarlierExpires; earlier.After(t.now) {
			lines = append(lines, replaceKubeconfigs(p.Name, earlier))
		}
	}
	return lines
}

// Expiries says when the credentials of each person in the file expire, by name.
func (t *Layer) Expiries() map[string]vault.Term {
	return termsOf(t.Estate, t.issued).expiries(t.Estate)
}

// Expiries says the same without a checkout.
func (m *Memory) Expiries() (map[string]vault.Term, error) {
	have := m.current()
	if have.unread != nil && len(m.Estate.Members()) > 0 {
		return nil, fmt.Errorf("%s in the estate's bucket was not read: %w", store.TeamKey, have.unread)
	}
	return have.Terms.expiries(m.Estate), nil
}

func (ts terms) expiries(e *estate.Estate) map[string]vault.Term {
	out := map[string]vault.Term{}
	for _, p := range e.Members() {
		if have, there := ts[p.Name]; there {
			out[p.Name] = have.Term
		}
	}
	return out
}

// UnwatchedExpiries reports whether the folder has a date that the maintenance pod cannot find in the bucket. The team
// may be nil.
func (t *Layer) UnwatchedExpiries() bool {
	if t == nil || !t.Estate.Maintenance.InCluster {
		return false
	}

	have := t.Memory.current()
	want := have.Terms.merge(termsOf(t.Estate, t.issued))
	return have.unread == nil && !maps.Equal(have.Terms, want)
}
