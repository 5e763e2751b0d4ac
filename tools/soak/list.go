package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"bastide/internal/rehearsal"
)

// test is the smallest thing that is played alone: a test function, a scene or a disaster.
type test struct {
	Part string `json:"part"`
	Dir  string `json:"package"`
	Name string `json:"name"`
}

func (t test) String() string {
	if t.Part == realNodes {
		return t.Name + " on real nodes"
	}
	return t.Dir + " " + t.Name
}

// The parts of the soak tier that consist of single tests.
const (
	packages  = "packages"
	scenes    = "scenes"
	realNodes = "real"
)

const stories = "stories"

// listTests lists the tests of some parts. The working directory is the root of the repository.
func listTests(parts []string) ([]test, error) {
	for _, part := range parts {
		if !slices.Contains([]string{packages, scenes, realNodes}, part) {
			return nil, fmt.Errorf("MINUTES divides only the parts packages, scenes and real; run make %s without it", part)
		}
	}
	functions, err := listFunctions()
	all := slices.Concat(listScenes(scenes), listDisasters(), functions, listScenes(realNodes))
	return slices.DeleteFunc(all, func(t test) bool { return !slices.Contains(parts, t.Part) }), err
}

// listScenes begins with the scenes that make test-all never plays.
func listScenes(part string) (tests []test) {
	for _, folder := range []struct{ name, player string }{
		{"soak", "TestScenes"}, {"cluster", "TestScenes"}, {"long", "TestLongScenes"},
	} {
		files, _ := filepath.Glob("stories/testdata/scenes/" + folder.name + "/*.txtar") // only a bad pattern fails
		for _, file := range files {
			tests = append(tests, test{part, stories, folder.player + "/" + strings.TrimSuffix(filepath.Base(file), ".txtar")})
		}
	}
	return tests
}

func listDisasters() (tests []test) {
	for _, name := range rehearsal.DisasterNames() {
		if name != rehearsal.BadNight { // it has a test function
			tests = append(tests, test{scenes, stories, "TestDisasters/" + name})
		}
	}
	return tests
}

var testFunction = regexp.MustCompile(`(?m)^func ((?:Test|Fuzz)\w*)\(\w* ?\*testing\.[TF]\)`)

// listFunctions leaves out the tests that are listed by scene or disaster.
func listFunctions() (tests []test, err error) {
	const file = "{{$.ImportPath}}/{{.}} {{end}}"
	list := exec.Command("go", "list", "-tags", "soak",
		"-f", "{{range .TestGoFiles}}"+file+"{{range .XTestGoFiles}}"+file, "./...")
	list.Stderr = os.Stderr
	out, err := list.Output()
	if err != nil {
		return nil, fmt.Errorf("go list: %w", err)
	}
	for path := range strings.FieldsSeq(string(out)) {
		_, path, _ = strings.Cut(path, "/") // without the module's name
		text, err := os.ReadFile(path)
		if err != nil {
			return nil, err
		}
		for _, m := range testFunction.FindAllStringSubmatch(string(text), -1) {
			switch dir := filepath.Dir(path); {
			case dir != stories:
				tests = append(tests, test{packages, dir, m[1]})
			case !slices.Contains([]string{"TestScenes", "TestLongScenes", "TestDisasters"}, m[1]):
				tests = append(tests, test{scenes, dir, m[1]})
			}
		}
	}
	return tests, nil
}
