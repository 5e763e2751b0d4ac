package main

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"bastide/internal/rehearsal"
)

// id names a test in the record.
type id struct{ Part, Dir, Name string }

// test is the smallest thing that is played alone: a test function, a scene, a disaster, or a package of races.
type test struct {
	id
	source string // the digest of its file
	only   string // the pattern for some of its subtests, whose result says nothing of the whole test

	needsRealNodes bool // it is a scene that skips on simulated nodes
}

// The parts of the soak tier.
const (
	packages  = "packages"
	scenes    = "scenes"
	realNodes = "real"
	races     = "races"
	fuzz      = "fuzz"
	disks     = "disks"
)

const (
	stories      = "test/e2e"
	wholePackage = "*"
)

func (t test) String() string {
	if t.Part == packages || t.Part == scenes {
		return t.Dir + " " + t.Name
	}
	return t.Part + ": " + t.Dir + " " + t.Name
}

// pattern returns the value of -run for the whole test.
func (t test) pattern() string {
	if t.Name == wholePackage {
		return "."
	}
	return "^" + strings.ReplaceAll(regexp.QuoteMeta(t.Name), "/", "$/^") + "$"
}

var needsTheMachine = regexp.MustCompile(`RealNodes$|RealCilium|^TestTofu$|^TestSpeed`)

// runsAlone reports whether a test needs all cores.
func (t test) runsAlone() bool {
	return (t.Part != packages && t.Part != scenes) || needsTheMachine.MatchString(t.Name)
}

func digest(text []byte) string { return fmt.Sprintf("%.4x", sha256.Sum256(text)) }

// listTests lists the tests of all parts. It begins with the scenes that make test-all never plays.
func listTests() (all []test, _ error) {
	for _, folder := range []struct{ name, player string }{
		{"soak", "TestScenes"}, {"cluster", "TestScenes"}, {"long", "TestLongScenes"},
	} {
		files, _ := filepath.Glob("test/e2e/testdata/scenes/" + folder.name + "/*.txtar") // only a bad pattern fails
		for _, file := range files {
			text, err := os.ReadFile(file)
			if err != nil {
				return nil, err
			}

			name := folder.player + "/" + strings.TrimSuffix(filepath.Base(file), ".txtar")
			needsRealNodes := strings.Contains(string(text), "\n[!real] skip ")
			for _, part := range []string{scenes, realNodes} {
				all = append(all, test{id: id{part, stories, name}, source: digest(text), needsRealNodes: needsRealNodes})
			}
		}
	}

	functions, err := listFunctions()
	all = append(all, functions...)

	order := []string{scenes, packages, realNodes, races, fuzz, disks}
	slices.SortStableFunc(all, func(a, b test) int { return slices.Index(order, a.Part) - slices.Index(order, b.Part) })
	return all, err
}

var testFunction = regexp.MustCompile(`(?m)^func ((?:Test|Fuzz)\w*)\(\w* ?\*testing\.[TF]\)`)

// listFunctions lists the tests in Go files.
func listFunctions() (tests []test, _ error) {
	const file = "{{$.ImportPath}}/{{.}} {{end}}"
	paths, err := output("go", "list", "-find", "-tags", "soak",
		"-f", "{{range .TestGoFiles}}"+file+"{{range .XTestGoFiles}}"+file, "./...")
	if err != nil {
		return nil, err
	}

	raced := map[string]bool{stories: true}
	for path := range strings.FieldsSeq(paths) {
		_, path, _ = strings.Cut(path, "/") // without the module's name
		text, err := os.ReadFile(path)
		if err != nil {
			return nil, err
		}

		dir := filepath.Dir(path)
		for _, m := range testFunction.FindAllStringSubmatch(string(text), -1) {
			for _, one := range testsOf(dir, m[1]) {
				tests = append(tests, test{id: one, source: digest(text)})
			}
		}
		if !raced[dir] && testFunction.Match(text) && !onlyInSoak.Match(text) {
			raced[dir] = true
			tests = append(tests, test{id: id{races, dir, wholePackage}, source: "-"})
		}
	}
	return tests, nil
}

var onlyInSoak = regexp.MustCompile(`^//go:build [^|!\n]*soak`)

// testsOf returns the tests that one function plays, apart from scenes.
func testsOf(dir, function string) (all []id) {
	switch {
	case strings.HasPrefix(function, "TestRealDisks"):
		return []id{{disks, dir, function}}
	case strings.HasPrefix(function, "Fuzz"):
		return []id{{packages, dir, function}, {fuzz, dir, function}}
	case dir != stories:
		return []id{{packages, dir, function}}
	case function == "TestScenes", function == "TestLongScenes":
		return nil
	case function != "TestDisasters":
		return []id{{scenes, dir, function}}
	}

	for _, name := range rehearsal.DisasterNames() {
		if name != rehearsal.BadNight { // it has a test function
			all = append(all, id{scenes, dir, function + "/" + name})
		}
	}
	return all
}
