package up

import (
	"strings"

	"bastide/internal/session"
)

// withBase gives a reader's survey an earlier version of the environment. A pull request may repair a file
// that has a mistake, so a base that cannot be used is only a warning.
func withBase(s *session.Session, path string) func(*session.Survey) error {
	return func(v *session.Survey) error {
		if member, _ := s.Credentials(); member == nil || path == "" { // an admin compares with the nodes themselves
			return nil
		}
		c := s.Config()
		c.Path, c.Quiet = path, true
		base, err := session.Open(c)
		if err == nil && base.Estate.Name != s.Estate.Name {
			s.Warn([]string{
				"warning: --base is left out, because it is the estate " + base.Estate.Name + ", not " + s.Estate.Name,
			})
			return nil
		}
		if err == nil {
			if e := base.Estate; e.FlannelAddons != nil && !v.Estate.Addons.Cilium.On() { // it has the same meaning as the file
				e.Addons = *e.FlannelAddons
			}
			base.Values = s.Values
			v.Base, err = base.Around(v.Inventory, session.Request{Kubernetes: v.Request.Kubernetes})
		}
		if err != nil {
			v.Base = nil
			s.Warn([]string{"warning: --base is left out: " + strings.Join(strings.Fields(err.Error()), " ")})
		}
		return nil
	}
}
