package session

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"bastide/internal/outcome/shell"
	"bastide/internal/scaleway"
)

// Expiry is a credential that expires, and how to renew it.
type Expiry struct {
	What  string
	At    time.Time
	Early time.Duration // how long before that the user should hear of it
	Renew string
}

const day = 24 * time.Hour

// Soon says whether it is time to renew it.
func (e Expiry) Soon(now time.Time) bool { return now.Add(e.Early).After(e.At) }

// Expiries lists the credentials of the estate that expire, the first one first: API keys, the
// user's kubeconfig and talosconfig, and the cluster's certificate authorities. Talos renews all
// other certificates by itself. The cluster has to be read before.
func (s *Session) Expiries(ctx context.Context) []Expiry {
	var out []Expiry
	add := func(what string, at time.Time, early time.Duration, renew string) {
		if !at.IsZero() {
			out = append(out, Expiry{what, at, early, renew})
		}
	}
	env := s.config.Path
	s.keys.Range(func(program, key any) bool {
		add("API key of "+program.(string), key.(scaleway.Key).Expires, 30*day,
			"run `bastide iam "+env+" "+shell.Word(program.(string))+" | sh`, then `bastide up "+env+"`")
		return true
	})
	access, at := s.cloud.OwnKey(ctx)
	add("your API key "+access, at, 30*day, "create another one with the commands of `bastide iam "+env+" bastide --new-key`")
	if s.bundle != nil {
		replaced, kept := s.bundle.Expires()
		add("the cluster's certificate authorities", replaced, 365*day, "run `bastide secrets rotate-ca "+env+"`")
		add("the certificate authority of etcd", kept, 365*day, "this version of bastide cannot renew it")
		for _, kind := range []string{"kubeconfig", "talosconfig"} {
			for _, file := range filepath.SplitList(s.getenv(strings.ToUpper(kind))) {
				if text, err := os.ReadFile(file); err == nil {
					add(file, s.bundle.Expiry(text), 30*day, "run `bastide "+kind+" "+env+" --out "+shell.Word(file)+"`")
				}
			}
		}
	}
	slices.SortFunc(out, func(a, b Expiry) int { return a.At.Compare(b.At) })
	return out
}
