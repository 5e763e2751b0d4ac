package status

import (
	"context"
	"os"
	"slices"
	"time"

	"bastide/internal/operation"
	"bastide/internal/outcome/advice"
	"bastide/internal/scaleway/identity"
	"bastide/internal/session"
)

// Expiry is a credential that expires, and how to renew it.
type Expiry struct {
	What  string
	At    time.Time
	Early time.Duration // how long before that the user should hear of it
	Renew advice.Advice
}

const day = 24 * time.Hour

// Soon says whether it is time to renew it.
func (e Expiry) Soon(now time.Time) bool { return now.Add(e.Early).After(e.At) }

// RenewKey is the advice for the API key of a program in the cluster.
func RenewKey(program string) advice.Advice {
	return advice.Sayf("run `%s`, then `%s`", advice.Bastide("iam", advice.Env, program, advice.Pipe, "sh"), advice.Up())
}

// KeyExpiry is the end of the API key of a program in the cluster.
func KeyExpiry(program string, life identity.KeyLife) Expiry {
	return Expiry{"API key of " + program, life.Expires, keyWarning(life), RenewKey(program)}
}

// keyWarning is the last month of an API key, or the last third of a short life. The script of iam renews a key
// earlier than that, so the advice works.
func keyWarning(life identity.KeyLife) time.Duration {
	if life.Created.IsZero() || !life.Created.Before(life.Expires) {
		return 30 * day
	}
	return min(30*day, life.Expires.Sub(life.Created)/3)
}

// estateExpiry is the end of an estate that was created with --ttl. Its command keeps the estate, and does not delete
// it.
func estateExpiry(at time.Time) Expiry {
	keep := advice.Sayf("after %s, `bastide destroy --expired` deletes it; keep it longer with `%s`",
		at.Local().Format(time.TimeOnly), advice.Up("--ttl", "4h"))
	return Expiry{What: "the estate", At: at, Early: time.Hour, Renew: keep}
}

// expiries lists the credentials of the estate that expire, the first one first: API keys, the
// user's kubeconfig and talosconfig, and the cluster's certificate authorities. Talos renews all
// other certificates by itself. The cluster has to be read before.
func expiries(ctx context.Context, s operation.Env, v *session.Survey) (out []Expiry, unread error) {
	add := func(what string, at time.Time, early time.Duration, renew advice.Advice) {
		if !at.IsZero() {
			out = append(out, Expiry{what, at, early, renew})
		}
	}
	s.KeysRead(func(program string, key identity.Key) bool {
		if !key.Expires.IsZero() {
			out = append(out, KeyExpiry(program, key.KeyLife))
		}
		return true
	})
	if pod := s.Pod(); pod != nil {
		for program, life := range pod.KeyLives {
			key := KeyExpiry(program, identity.KeyLife(life))
			add(key.What, key.At, key.Early, key.Renew)
		}
	} else {
		access, life, failed := v.Cloud.Identity().OwnKey(ctx)
		unread = failed
		add("your API key "+access, life.Expires, keyWarning(life),
			advice.Sayf("create another one with the commands of `%s`",
				advice.Bastide("iam", advice.Env, "bastide", "--new-key")))
	}
	addAuthorities := func(replaced, kept time.Time) {
		add("the cluster's certificate authorities", replaced, 365*day,
			advice.Sayf("run `%s`", advice.Bastide("secrets", "rotate-ca", advice.Env)))
		add("the certificate authority of etcd", kept, 365*day,
			advice.Sayf("run `%s`", advice.Bastide("secrets", "rotate", advice.Env)))
	}
	if bundle, err := s.Bundle(); err == nil {
		addAuthorities(bundle.Expires())
		for _, kind := range []string{"kubeconfig", "talosconfig"} {
			for _, file := range keptConfigs(s.Getenv, kind) {
				if text, err := os.ReadFile(file); err == nil {
					add(file, bundle.Expiry(text), 30*day,
						advice.Sayf("run `%s`", advice.Bastide(kind, advice.Env, "--out", file)))
				}
			}
		}
	}
	if v.Reader != nil {
		addAuthorities(v.Reader.AuthoritiesExpire())
	}
	slices.SortFunc(out, func(a, b Expiry) int { return a.At.Compare(b.At) })
	return out, unread
}
