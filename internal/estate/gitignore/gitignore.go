// Package gitignore keeps the private files of an environment out of git. It adds rules to the environment's
// .gitignore, and finds the private keys that git tracks or would take.
package gitignore

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"bastide/internal/input"
)

// FileName is the file with the rules.
const FileName = ".gitignore"

const (
	heading = "# bastide: private keys, credentials and caches. secrets.age is encrypted: commit it."
	maxFile = 1 << 20
)

// usual are the rules of every environment. A killed run can leave a key in a temporary file, .secrets-*. The folder
// .bastide is not among them: its known_hosts belongs in git, and its folders with secrets have rules of their own.
var usual = []string{
	"/age.key", "/ssh.key", "/.secrets-*", "/kubeconfig", "/talosconfig", "/last-snapshot-*", "/.charts/",
}

// Protect is Add for a command whose work matters more than the rules: it reports a failure as a notice. Inside a
// repository, it also says that the file has changed.
func Protect(dir string, notice func(string), rules ...string) {
	file := filepath.Join(dir, FileName)
	missing, err := Add(dir, rules...)
	switch {
	case err != nil:
		notice(fmt.Sprintf("could not write %s, so git may take private keys: %v; make git ignore %s yourself",
			file, err, strings.Join(missing, " ")))
	case len(missing) > 0 && inRepository(dir):
		notice("added rules for private files to " + file + "; commit it")
	}
}

// Add appends the usual rules and the given ones to an environment's .gitignore, as far as they are missing, and
// returns the missing ones. It changes no line of the file.
func Add(dir string, rules ...string) (missing []string, err error) {
	file := filepath.Join(dir, FileName)
	have, err := read(file)
	lines := strings.Split(strings.TrimPrefix(have, "\ufeff"), "\n")
	for i, line := range lines {
		lines[i] = strings.TrimRight(line, " \r")
	}
	for _, rule := range slices.Concat(usual, rules) {
		if !hasRule(lines, rule) && !slices.Contains(missing, rule) {
			missing = append(missing, rule)
		}
	}
	if err != nil || len(missing) == 0 {
		return missing, err
	}
	f, err := os.OpenFile(file, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o644)
	if err != nil {
		return missing, err
	}
	_, err = f.WriteString(addition(have, missing))
	return missing, errors.Join(err, f.Close())
}

func read(file string) (string, error) {
	info, err := os.Lstat(file)
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	if err == nil && !info.Mode().IsRegular() {
		return "", errors.New("git reads no " + FileName + " that is a link or a folder")
	}
	text, err := input.ReadFile(file, maxFile)
	return string(text), err
}

// hasRule says whether the lines have a rule, and no wider negation such as !*.key after it. A negation of just that
// file is the user's decision.
func hasRule(lines []string, rule string) bool {
	name := strings.Trim(rule, "/")
	for _, line := range slices.Backward(lines) {
		if line == rule {
			return true
		}
		pattern, negates := strings.CutPrefix(line, "!")
		pattern = strings.Trim(pattern, "/")
		matches, _ := path.Match(path.Base(pattern), path.Base(name)) // a wrong pattern matches nothing, as in git
		if negates && matches && pattern != name {
			return false
		}
	}
	return false
}

// addition is the text that follows a file's own, with the line ends of that file.
func addition(have string, rules []string) string {
	text := strings.Join(rules, "\n") + "\n"
	if !strings.Contains(have, heading) {
		text = heading + "\n" + text
	}
	if have != "" && !strings.HasSuffix(have, "\n") {
		text = "\n" + text
	}
	if strings.Contains(have, "\r\n") {
		return strings.ReplaceAll(text, "\n", "\r\n")
	}
	return text
}

// RuleFor is the rule for one file, which need not exist. inside is false if the file is not in the environment.
func RuleFor(dir, file string) (rule string, inside bool) {
	name, err := filepath.Rel(resolve(dir), filepath.Join(resolve(filepath.Dir(file)), filepath.Base(file)))
	if err != nil || name == "." || !filepath.IsLocal(name) {
		return "", false
	}
	return literal(name), true
}

var special = strings.NewReplacer(`\`, `\\`, "*", `\*`, "?", `\?`, "[", `\[`, "\n", "?", "\r", "?")

// literal is the rule for a path that starts at the environment.
func literal(name string) string {
	rule := "/" + special.Replace(filepath.ToSlash(name))
	if short, found := strings.CutSuffix(rule, " "); found { // git drops spaces at the end
		return short + "[ ]"
	}
	return rule
}

// resolve makes a path absolute, and follows the links in the part of it that exists.
func resolve(name string) string {
	whole, err := filepath.Abs(name)
	if err != nil || filepath.Dir(whole) == whole {
		return whole
	}
	if target, err := filepath.EvalSymlinks(whole); err == nil {
		return target
	}
	return filepath.Join(resolve(filepath.Dir(whole)), filepath.Base(whole))
}
