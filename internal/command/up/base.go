package up

import (
	"strings"

	"bastide/internal/session"
)

// withBase returns an Amend function that gives a reader's survey an earlier version of the environment. A pull request
// might fix a mistake in the file, so a base that cannot be used causes only a warning.
func withBase(s *session.Session, path string) func(*session.Survey) error {
	return func(v *session.Survey) error {
		if member, _ := s.Credentials(); member == nil || path == "" { // an admin compares with the nodes themselves
			return nil
		}

		if err := loadBase(s, v, path); err != nil {
			v.Base = nil
			s.Warn([]string{"warning: --base is left out: " + strings.Join(strings.Fields(err.Error()), " ")})
		}
		return nil
	}
}

// loadBase sets v.Base from the environment at path. It only warns if that is another estate.
func loadBase(s *session.Session, v *session.Survey, path string) error {
	config := s.Config()
	config.Path = path
	config.Quiet = true
	base, err := session.Open(config)
	if err != nil {
		return err
	}
	if base.Estate.Name != s.Estate.Name {
		s.Warn([]string{
			"warning: --base is left out, because it is the estate " + base.Estate.Name + ", not " + s.Estate.Name,
		})
		return nil
	}

	base.Values = s.Values
	v.Base, err = base.Around(v.Inventory, session.Request{Kubernetes: v.Request.Kubernetes})
	return err
}
