package main

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// selection says which tests to play.
type selection struct {
	parts             []string
	run, shard, nodes string
}

// shortcuts are the names for some tests of packages and scenes, with patterns for "PACKAGE TEST".
var shortcuts = map[string]string{
	"torture":         `^(internal/scaleway|internal/talos/region|test/e2e) \w*Killed`,
	"disasters":       `^test/e2e Test(Disasters|Scenes|LongScenes)/`,
	"first":           ` TestFirstConfigurations$`,
	"first-real":      ` TestFirstConfigurationsOfRealNodes$`,
	"values":          ` TestAWrongValueCostsOneNode$`,
	"tofu":            `^test/e2e TestTofu$`,
	"judge":           `^internal/sim/judge TestRealNodes$`,
	"life":            `^test/e2e Test(Life|Try|Rotation|WholeRotation|NewForm|Public|Restores|Release|Maintain|Monitoring|Operator|WALArchive)OnRealNodes$`,
	"getting-started": `^test/e2e TestScenes/(road|init-rehearses|download-upgrade)$`,
}

// tests returns the selected tests. The working directory is the root of the repository.
func (s selection) tests() (chosen []test, _ error) {
	all, err := listTests()
	if err != nil {
		return nil, err
	}

	inParts := map[id]bool{}
	for _, part := range s.parts {
		some, err := s.ofPart(all, part)
		if err != nil {
			return nil, err
		}
		for _, t := range some {
			inParts[t.id] = true
		}
	}

	all = slices.DeleteFunc(all, func(t test) bool { return !inParts[t.id] })
	if s.nodes == realNodes {
		all = onRealNodes(all)
	}

	if chosen, err = filter(all, s.run); err == nil && len(chosen) == 0 {
		chosen, err = filter(all, "/("+s.run+")") // such as the bare name of a scene
		chosen = slices.DeleteFunc(chosen, func(t test) bool { return t.only != "" })
	}
	if err == nil && len(chosen) == 0 {
		err = fmt.Errorf("no test of %v matches %q; correct PARTS, SHARD or RUN", s.parts, s.run)
	}
	return chosen, err
}

// onRealNodes moves the stories to the part for real nodes, apart from those that always have such nodes.
func onRealNodes(tests []test) (moved []test) {
	for _, t := range tests {
		if t.Part == scenes && !strings.HasSuffix(t.Name, "RealNodes") {
			t.Part = realNodes
		}
		if !slices.Contains(moved, t) {
			moved = append(moved, t)
		}
	}
	return moved
}

func (s selection) ofPart(all []test, part string) (some []test, _ error) {
	shortcut := regexp.MustCompile(cmp.Or(shortcuts[part], "^$"))
	for _, t := range all {
		if t.Part == part || ((t.Part == packages || t.Part == scenes) && shortcut.MatchString(t.Dir+" "+t.Name)) {
			some = append(some, t)
		}
	}
	if len(some) == 0 {
		return nil, fmt.Errorf("the soak tier has no part %q; make help lists them", part)
	}
	if s.shard == "" || !slices.Contains([]string{packages, scenes, realNodes}, part) {
		return some, nil
	}

	pattern, err := output("tools/shard.sh", part, s.shard)
	if err != nil {
		return nil, err
	}
	return filter(some, pattern)
}

// filter returns the tests that go test -run would play. It narrows those of which the pattern names only subtests.
func filter(all []test, pattern string) (some []test, _ error) {
	var alternatives [][]*regexp.Regexp
	for _, alternative := range split(pattern, '|') {
		var levels []*regexp.Regexp
		for _, text := range split(alternative, '/') {
			level, err := regexp.Compile(text)
			if err != nil {
				return nil, fmt.Errorf("RUN is no regular expression: %w", err)
			}
			levels = append(levels, level)
		}
		alternatives = append(alternatives, levels)
	}

	for _, t := range all {
		var patterns []string
		for _, levels := range alternatives {
			if below, matches := match(t.Name, levels); matches {
				patterns = append(patterns, t.pattern()+below)
			}
		}

		if !slices.Contains(patterns, t.pattern()) {
			t.only = strings.Join(patterns, "|")
		}
		if len(patterns) > 0 {
			some = append(some, t)
		}
	}
	return some, nil
}

// match compares a name with a pattern for each of its levels, and returns the patterns for its subtests.
func match(name string, levels []*regexp.Regexp) (below string, matches bool) {
	words := strings.Split(name, "/")
	for i, level := range levels {
		if i >= len(words) {
			below += "/" + level.String()
		} else if !level.MatchString(words[i]) {
			return "", false
		}
	}
	return below, true
}

// split divides a regular expression at a character outside of all brackets.
func split(pattern string, at byte) (pieces []string) {
	depth, start := 0, 0
	for i := 0; i < len(pattern); i++ {
		switch c := pattern[i]; {
		case c == '\\':
			i++
		case c == '(' || c == '[':
			depth++
		case c == ')' || c == ']':
			depth--
		case c == at && depth == 0:
			pieces = append(pieces, pattern[start:i])
			start = i + 1
		}
	}
	return append(pieces, pattern[start:])
}
