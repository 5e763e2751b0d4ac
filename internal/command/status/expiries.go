package status

import (
	"context"
	"os"
	"slices"
	"time"

	"bastide/internal/operation"
	"bastide/internal/outcome"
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

// Soon reports whether it is time to renew the credential.
func (e Expiry) Soon(now time.Time) bool { return now.Add(e.Early).After(e.At) }

// RenewKey returns the advice for renewing the API key of a program in the cluster.
func RenewKey(program string) advice.Advice {
	return advice.Sayf("run `%s`, then `%s`", advice.Bastide("iam", advice.Env, program, advice.Pipe, "sh"), advice.Up())
}

// KeyExpiry returns the expiry of the API key of a program in the cluster.
func KeyExpiry(program string, life identity.KeyLife) Expiry {
	return Expiry{What: "API key of " + program, At: life.Expires, Early: keyWarning(life), Renew: RenewKey(program)}
}

// keyWarning returns how long before its expiry an API key is reported: a month, or a third of a short lifetime. The
// script that iam prints renews an API key earlier than that, so the advice works.
func keyWarning(life identity.KeyLife) time.Duration {
	if life.Created.IsZero() || !life.Created.Before(life.Expires) {
		return 30 * day
	}
	return min(30*day, life.Expires.Sub(life.Created)/3)
}

// estateExpiry returns the expiry of an estate that was created with --ttl. The command of its advice extends the
// estate, and does not delete it.
func estateExpiry(at time.Time) Expiry {
	keep := advice.Sayf("after %s, `bastide destroy --expired` deletes it; keep it longer with `%s`",
		outcome.Time(at), advice.Up("--ttl", "4h"))
	return Expiry{What: "the estate", At: at, Early: time.Hour, Renew: keep}
}

// expiries lists the estate's credentials that expire, the earliest first: API keys, the user's kubeconfig and
// talosconfig, and the cluster's certificate authorities. Talos renews all other certificates by itself. The cluster
// must have been read already. If the user's own API key cannot be read, it returns the others with that error.
func expiries(ctx context.Context, s operation.Env, v *session.Survey) (out []Expiry, ownKeyErr error) {
	add := func(what string, at time.Time, early time.Duration, renew advice.Advice) {
		if !at.IsZero() {
			out = append(out, Expiry{What: what, At: at, Early: early, Renew: renew})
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
		access, life, err := v.Cloud.Identity().OwnKey(ctx) // after an error, life is zero and add skips it
		ownKeyErr = err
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
		out = append(out, configExpiries(s.Getenv, bundle.Expiry)...)
	}

	if v.Reader != nil {
		addAuthorities(v.Reader.AuthoritiesExpire())
	}

	slices.SortFunc(out, func(a, b Expiry) int { return a.At.Compare(b.At) })
	return out, ownKeyErr
}

// configExpiries returns the expiries of the user's kubeconfigs and talosconfigs. It skips files that it cannot read.
func configExpiries(getenv func(string) string, expiryOf func(config []byte) time.Time) (out []Expiry) {
	for _, kind := range []string{"kubeconfig", "talosconfig"} {
		for _, file := range keptConfigs(getenv, kind) {
			text, err := os.ReadFile(file)
			if err != nil {
				continue
			}

			if at := expiryOf(text); !at.IsZero() {
				renew := advice.Sayf("run `%s`", advice.Bastide(kind, advice.Env, "--out", file))
				out = append(out, Expiry{What: file, At: at, Early: 30 * day, Renew: renew})
			}
		}
	}
	return out
}
