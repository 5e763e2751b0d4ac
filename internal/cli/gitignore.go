package cli

import "bastide/internal/estate/gitignore"

// ignoreSecrets makes git ignore those of the files that go into an environment. Call it before they are written.
func (a *app) ignoreSecrets(dir string, files ...string) {
	var rules []string
	for _, file := range files {
		if rule, inside := gitignore.RuleFor(dir, file); inside {
			rules = append(rules, rule)
		}
	}
	if len(rules) > 0 {
		gitignore.Protect(dir, a.ui.Notice, rules...)
	}
}

// ignoreKeys makes git ignore the keys of an environment. Call it after writing a file that the user will commit.
func (a *app) ignoreKeys(dir string) { gitignore.Protect(dir, a.ui.Notice) }
