package gitignore

import (
	"bytes"
	"context"
	"encoding/base64"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/input"
	"bastide/internal/outcome/shell"
)

// Exposed warns of each file with a private key that git tracks or would take. It looks into the environment and
// the folders directly in it, because an environment can be the root of a large repository. Without git or a
// repository, it finds nothing.
func Exposed(ctx context.Context, dir string) (found estate.Problems) {
	if !inRepository(dir) {
		return nil
	}
	for _, entry := range listFiles(ctx, dir) {
		if state, name, ok := strings.Cut(entry, " "); ok && hasPrivateKey(filepath.Join(dir, name)) {
			found = append(found, warning(dir, name, state != "?"))
		}
	}
	return found
}

func warning(dir, name string, tracked bool) estate.Problem {
	ignore := shell.Command("printf", `\n%s\n`, literal(filepath.Base(name))) + " >> " +
		shell.Path(filepath.Join(dir, filepath.Dir(name), FileName)) // the nearest file wins over all others
	p := estate.Problem{File: filepath.Join(dir, name), What: "has a private key that git would take",
		Why: "git does not ignore the file", Hint: "run `" + ignore + "`"}
	if tracked {
		p.What = "has a private key that git tracks"
		p.Why = "every reader of the repository gets it"
		p.Hint = fmt.Sprintf("run `%s && %s`, and replace the key if it was committed", ignore,
			shell.Command("git", "-C", dir, "update-index", "--force-remove", "--", name))
	}
	return p
}

func inRepository(dir string) bool {
	for at := resolve(dir); ; at = filepath.Dir(at) {
		if _, err := os.Lstat(filepath.Join(at, ".git")); err == nil {
			return true
		}
		if at == filepath.Dir(at) {
			return false
		}
	}
}

// listFiles returns the files that git tracks or does not ignore, each after a letter for its state and a space.
func listFiles(ctx context.Context, dir string) []string {
	git := exec.CommandContext(ctx, "git", "-C", dir, "-c", "core.fsmonitor=false", "ls-files", "-z", "-t",
		"--cached", "--others", "--exclude-standard", "--", ":(glob)*", ":(glob)*/*")
	// In a hook of git, these variables would make dir the root of the repository.
	git.Env = slices.DeleteFunc(os.Environ(), func(v string) bool {
		return strings.HasPrefix(v, "GIT_DIR=") || strings.HasPrefix(v, "GIT_WORK_TREE=")
	})
	out, _ := git.Output() // a git that is missing or refuses the repository takes no file either
	return slices.Compact(strings.Split(string(out), "\x00"))
}

var (
	plainKey = regexp.MustCompile(`AGE-SECRET-KEY-(PQ-)?1[0-9A-Z]{58}|PRIVATE KEY-----\s+[A-Za-z0-9+/]{40}`)
	// encodedPEM matches the first line of a PEM block in base64, as in a kubeconfig and in the files of Talos.
	encodedPEM = regexp.MustCompile(`LS0tLS1CRUdJTi[A-Za-z0-9+/]{34}`)
)

func hasPrivateKey(file string) bool {
	if info, err := os.Lstat(file); err != nil || !info.Mode().IsRegular() { // of a link, git takes only the path
		return false
	}
	text, _ := input.ReadFile(file, maxFile) // keys are small, and git cannot take an unreadable file
	return plainKey.Match(text) || slices.ContainsFunc(encodedPEM.FindAll(text, -1), func(encoded []byte) bool {
		line, err := base64.StdEncoding.AppendDecode(nil, encoded)
		return err == nil && bytes.Contains(line, []byte("PRIVATE KEY"))
	})
}
