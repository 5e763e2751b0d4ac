//go:build linux

package repository

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"bastide/internal/tier"
)

// nightlyShards lists the shards of each part in the nightly workflow. A part that is played whole has one empty shard.
func nightlyShards(t *testing.T) map[string][]string {
	var workflow struct {
		Jobs map[string]struct {
			Strategy struct {
				Matrix struct {
					Include []struct{ Part, Shard string }
				}
			}
		}
	}
	if err := yaml.Unmarshal([]byte(read(t, ".github/workflows/soak.yml")), &workflow); err != nil {
		t.Fatal(err)
	}
	shards := map[string][]string{}
	for _, job := range workflow.Jobs["soak"].Strategy.Matrix.Include {
		shards[job.Part] = append(shards[job.Part], job.Shard)
	}
	return shards
}

func TestTheNightlyJobsPlayTheWholeSoakTier(t *testing.T) {
	t.Chdir(root)
	tier.DependOn(t, "tools/shard.sh")
	shards := nightlyShards(t)
	parts := strings.Fields(regexp.MustCompile(`(?m)^ALL_PARTS := (.*)`).FindStringSubmatch(read(t, "Makefile"))[1])
	slices.Sort(parts)
	if nightly := slices.Sorted(maps.Keys(shards)); !slices.Equal(nightly, parts) {
		t.Fatalf("make soak plays %v, but the workflow plays %v", parts, nightly)
	}
	for part, tests := range testsOfParts(t) {
		played := map[string]int{}
		for _, shard := range shards[part] {
			for _, name := range testsOfShard(t, part, shard) {
				played[name]++
			}
		}
		for _, name := range tests {
			if played[name] != 1 {
				t.Errorf("%d shards of %s play %s, not one", played[name], part, name)
			}
		}
		delete(shards, part)
	}
	for part, list := range shards {
		if !slices.Equal(list, []string{""}) {
			t.Errorf("%s cannot be divided, so it needs one job without a shard; it has %q", part, list)
		}
	}
}

func TestTheNightlyJobsCanCloneTheirCheckout(t *testing.T) {
	if os.Getuid() != 0 {
		t.Skip("only root can give a checkout to another user")
	}
	t.Chdir(root)
	_, job, _ := strings.Cut(read(t, ".github/workflows/soak.yml"), "\n  soak:\n")
	settings := regexp.MustCompile(`git config .*\n`).FindAllString(job, -1)
	script := `export GIT_CONFIG_GLOBAL=$PWD/config GITHUB_WORKSPACE=$(pwd -P)/checkout
		git init -q checkout; cd checkout; git -c user.name=test -c user.email=test@example.org commit -qm first --allow-empty
		chown -R 1001 .
	` + strings.Join(settings, "") + `bash -c "$0" soak.sh '' git log`

	cmd := exec.Command("bash", "-ec", script, read(t, "tools/soak.sh"))
	cmd.Dir = t.TempDir()
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("%v:\n%s", err, out)
	}
}

// testsOfShard turns a pattern such as ^TestA$|^TestB$/^one$ back into names.
func testsOfShard(t *testing.T, part, shard string) []string {
	pattern, err := exec.Command("tools/shard.sh", part, shard).CombinedOutput()
	if err != nil {
		t.Fatalf("shard %q of %s: %v\n%s", shard, part, err, pattern)
	}
	names := strings.NewReplacer("^", "", "$", "", "\n", "").Replace(string(pattern))
	return strings.Split(names, "|")
}

// testsOfParts lists what each part that has shards must play, in another way than tools/shard.sh does.
func testsOfParts(t *testing.T) map[string][]string {
	tests := map[string][]string{}
	err := filepath.WalkDir(".", func(file string, _ fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case file != "." && strings.HasPrefix(file, "."): // such as caches in the checkout
		case strings.HasPrefix(file, "test/e2e/testdata/scenes/") && filepath.Ext(file) == ".txtar":
			tests["scenes"] = append(tests["scenes"], testOfScene(file))
			tests["real"] = append(tests["real"], testOfScene(file))
		case !strings.HasSuffix(file, "_test.go"):
		case strings.HasPrefix(file, "test/e2e/"):
			tests["scenes"] = append(tests["scenes"], testFunctions(t, file)...)
		default:
			tests["packages"] = append(tests["packages"], testFunctions(t, file)...)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return tests
}

func testOfScene(file string) string {
	name := strings.TrimSuffix(filepath.Base(file), ".txtar")
	if filepath.Base(filepath.Dir(file)) == "long" {
		return "TestLongScenes/" + name
	}
	return "TestScenes/" + name
}

var testName = regexp.MustCompile(`^(Test|Fuzz|Example)`)

// testFunctions leaves out the two tests that are divided by scene.
func testFunctions(t *testing.T, file string) (names []string) {
	parsed, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	for _, declaration := range parsed.Decls {
		function, ok := declaration.(*ast.FuncDecl)
		if !ok || function.Recv != nil {
			continue
		}
		name := function.Name.Name
		if testName.MatchString(name) && !slices.Contains([]string{"TestMain", "TestScenes", "TestLongScenes"}, name) {
			names = append(names, name)
		}
	}
	return names
}
