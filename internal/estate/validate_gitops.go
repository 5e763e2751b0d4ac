package estate

import (
	"path"
	"regexp"
	"strings"
)

// gitRepository has no place for a password.
var gitRepository = regexp.MustCompile(`^(https://|ssh://([A-Za-z0-9_.-]+@)?|[A-Za-z0-9_.-]+@)[A-Za-z0-9.-]+(:[0-9]+)?[/:][^\s@]+$`)

func (s *source) validateGitOps(g *GitOps) {
	if g == nil {
		return
	}
	switch {
	case g.Repository == "": // a required field
	case !gitRepository.MatchString(g.Repository):
		s.refuse("gitops.repository", quoted(g.Repository)+" is not the address of a git repository",
			"it has to begin with https:// or ssh://, and can have no password", "write it without a password, and name its secret in gitops.credentials")
	case g.Credentials == "" && g.SSH():
		s.refuse("gitops.credentials", "is missing", "no server lets anybody in over SSH without a key",
			"name a secret in Secret Manager with the key, or write a public repository with https://")
	}
	if clean := path.Clean(g.Path); path.IsAbs(clean) || clean == ".." || strings.HasPrefix(clean, "../") {
		s.refuse("gitops.path", quoted(g.Path)+" is not in the repository", "Argo CD refuses folders outside it", "write the path from the top of the repository")
	}
	s.validateKeyName("gitops.credentials", g.Credentials)
	s.between("gitops.passwordVersion", g.PasswordVersion, 1, maxPasswordVersion, "it counts from 1", "raise the present number by one")
	s.validateChartVersion("gitops.version", g.Version)
}
