package e2e

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"filippo.io/age"
	"go.yaml.in/yaml/v4"

	"bastide/internal/estate"
)

// flagsOfInit are for the pages and sections whose text is about another cluster than the default one.
var flagsOfInit = map[string][]string{
	"docs/public.md": {"--from", "public"},
	"docs/first-application.md#With the preset `single`": {"--preset", "single"},
}

// otherDocument matches the first key of a manifest or a whole file, of a Talos patch, and of a fault script.
var otherDocument = regexp.MustCompile(`^(apiVersion|machine|cluster|events|http|rpc):`)

// file returns the name of the file that the block's first line names, if any.
func (b block) file() string {
	if _, file, named := strings.Cut(b.options, " "); named {
		return path.Base(file)
	}
	return ""
}

// isEstatePart is true unless something speaks against it, so that a misspelt section is validated too.
func (b block) isEstatePart() bool {
	return b.language == "yaml" && (b.file() == "" || b.file() == estate.FileName) && !otherDocument.MatchString(b.body)
}

// estateParts joins an indented block to the part that it continues.
func estateParts(page string) (parts []block) {
	for _, b := range blocksOf(page) {
		if !b.isEstatePart() {
			continue
		}
		if strings.HasPrefix(b.body, " ") && len(parts) > 0 {
			b.body = parts[len(parts)-1].body + b.body
		}
		parts = append(parts, b)
	}
	return parts
}

func TestEveryPartOfAnEstateFileFitsTheFileOfInit(t *testing.T) {
	found := 0
	for page, text := range userPages(t) {
		parts := estateParts(text)
		if len(parts) == 0 {
			continue
		}
		found += len(parts)
		t.Run(path.Base(page), func(t *testing.T) {
			t.Parallel()
			usual := newReadersFolder(t, text, flagsOfInit[page])
			for i, part := range parts {
				folder := usual
				if flags, differs := flagsOfInit[page+"#"+part.heading]; differs {
					folder = newReadersFolder(t, text, flags)
				}
				if err := folder.try(part, parts[:i]); err != nil {
					t.Errorf("%s, %q:\n%s\n%v", page, part.heading, part.body, err)
				}
			}
		})
	}
	if found < 30 {
		t.Errorf("only %d parts of an estate file were found", found)
	}
}

// readersFolder is the folder that init wrote, with the files that a page tells its reader to put there.
type readersFolder struct {
	home, dir string
	ofInit    []byte            // the estate file
	keys      *strings.Replacer // completes the keys that a page abbreviates
}

var linkedExample = regexp.MustCompile(`\]\((?:\.\./)?(examples/[\w/-]+\.yaml)\)`)

func newReadersFolder(t *testing.T, page string, flags []string) readersFolder {
	t.Helper()
	f := readersFolder{home: t.TempDir(), keys: colleaguesKeys(t)}
	f.dir = filepath.Join(f.home, "staging")
	succeeds(t, f.run(append([]string{"init", f.dir, "--yes"}, flags...)...))

	var err error
	f.ofInit, err = os.ReadFile(filepath.Join(f.dir, estate.FileName))
	succeeds(t, err)

	for _, link := range linkedExample.FindAllStringSubmatch(page, -1) {
		example, err := os.ReadFile(filepath.Join(repository, link[1]))
		succeeds(t, err)
		succeeds(t, f.write(path.Base(link[1]), example))
	}
	for _, b := range blocksOf(page) {
		if strings.HasPrefix(b.options, "> ") {
			succeeds(t, f.write(b.file(), []byte(b.body)))
		}
	}
	return f
}

func colleaguesKeys(t *testing.T) *strings.Replacer {
	t.Helper()
	const sshKey = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIMqkWczUVoG41yaYLm4LhXidf8COHtzuatKzppufeObl"
	identity, err := age.GenerateX25519Identity()
	succeeds(t, err)
	return strings.NewReplacer("age1...", identity.Recipient().String(), "ssh-ed25519 AAAA...", sshKey)
}

func (f readersFolder) write(name string, content []byte) error {
	return os.WriteFile(filepath.Join(f.dir, name), content, 0o600)
}

func (f readersFolder) run(args ...string) error {
	command := exec.Command(bastide, args...)
	command.Env = []string{"HOME=" + f.home, "BASTIDE_BUILT_IN_VERSIONS=1"} // or init would ask the internet
	if output, err := command.CombinedOutput(); err != nil {
		return fmt.Errorf("bastide %s: %w\n%s", args[0], err, output)
	}
	return nil
}

// try validates a part by itself first, because the sections of a page can be alternatives to each other.
func (f readersFolder) try(part block, earlier []block) error {
	err := f.validate(part)
	if err != nil && len(earlier) > 0 {
		err = f.validate(append(slices.Clone(earlier), part)...)
	}
	return errors.Join(err, hiddenChanges(string(f.ofInit), part.body))
}

func (f readersFolder) validate(parts ...block) error {
	file, err := documentOf(string(f.ofInit))
	if err != nil {
		return err
	}
	for _, part := range parts {
		added, err := documentOf(f.keys.Replace(part.body))
		if err != nil {
			return err
		}
		mergeNodes(file, added)
	}

	merged, err := yaml.Marshal(file)
	if err := errors.Join(err, f.write(estate.FileName, merged)); err != nil {
		return err
	}
	return f.run("validate", f.dir)
}
