package config

import (
	"errors"
	"slices"
	"strings"
	"sync"

	"github.com/siderolabs/talos/pkg/machinery/config"
	"go.yaml.in/yaml/v4"

	"bastide/internal/input"
	"bastide/internal/outcome"
	"bastide/internal/outcome/mask"
)

// Talos's validation judges the whole configuration, and its complaints have no lines. A complaint belongs
// to the key without which it is gone.

// source is a patch file. whole has all its documents, and rest has them without the keys that were refused.
type source struct {
	path        string
	whole, rest []*yaml.Node
}

// culprit is the place in a patch that Talos complains of.
type culprit struct {
	path, key string // the key is empty if none alone is the cause
	line      int
	certain   bool // it cannot be due to a refused key that was left out
}

// mostSearched limits the bytes of configuration that the search in one patch judges.
const mostSearched = 3 << 20

// blame finds the culprits of the complaints that a patch adds. It searches only when asked, and once for a pool.
func (r rules) blame(before draft, now []string, s source) map[string]func() culprit {
	search := sync.OnceValue(func() map[string]culprit {
		left := mostSearched
		perTry := len(input.Encode(s.rest)) + 16<<10
		found := map[string]culprit{}
		for _, complaint := range now {
			if before.blamed[complaint] != nil {
				continue
			}
			found[complaint] = s.culprit(func(gone *yaml.Node) bool {
				left -= perTry
				if left < 0 {
					return false
				}
				others, judged := r.complaintsWith(before.Provider, without(s.rest, gone))
				return judged && !slices.ContainsFunc(others, func(c string) bool {
					return c == complaint || !slices.Contains(now, c)
				})
			})
		}
		return found
	})
	blamed := map[string]func() culprit{}
	for _, complaint := range now {
		blamed[complaint] = before.blamed[complaint]
		if blamed[complaint] == nil {
			blamed[complaint] = func() culprit { return search()[complaint] }
		}
	}
	return blamed
}

// complaintsWith lists what Talos complains of when a configuration gets these documents as a patch. judged is false
// if the patch cannot be applied.
func (r rules) complaintsWith(p config.Provider, docs []*yaml.Node) (complaints []string, judged bool) {
	if len(docs) > 0 {
		patch := loadPatch(docs)
		if patch == nil {
			return nil, false
		}
		var err error
		if p, err = r.apply(p, patch, docs); err != nil {
			return nil, false
		}
	}
	d, err := r.draft(withoutDoubles(p), "", docs)
	return linesOf(d.invalid), err == nil
}

// culprit finds the innermost key whose removal cures a complaint.
func (s source) culprit(cures func(gone *yaml.Node) bool) culprit {
	c := culprit{path: s.path}
	i := slices.IndexFunc(s.rest, cures)
	if i < 0 {
		return c
	}
	doc := s.rest[i]
	c.key, _ = scalar(doc, "kind")
	c.line = doc.Line
	c.certain = valuesIn(s.whole...) == valuesIn(s.rest...)
	for node, depth := doc, 1; ; depth++ {
		pairs := pairsOf(node)
		i := slices.IndexFunc(pairs, func(pair []*yaml.Node) bool {
			names := node == doc && (isHead(doc, pair[0]) || pair[0].Value == "name")
			return !names && !isDirective(pair[0]) && (len(pairs) == 1 || cures(pair[0]))
		})
		if i < 0 {
			return c
		}
		c.key = join(c.key, mask.Key(pairs[i][0].Value))
		c.line = pairs[i][0].Line
		node = pairs[i][1]
		if depth == 2 && isMain(doc) { // a section such as machine.kubelet
			c.certain = valuesAt(s.whole, c.key) == valuesAt(s.rest, c.key)
		}
	}
}

// complaints refuses each place that makes a configuration invalid, or only the certain ones.
func (d draft) complaints(node string, onlyCertain bool) (refusals []error) {
	var places []culprit
	why := map[culprit][]string{}
	for _, complaint := range linesOf(d.invalid) {
		var c culprit
		if find := d.blamed[complaint]; find != nil {
			c = find()
		}
		if why[c] == nil && (c.certain || !onlyCertain) {
			places = append(places, c)
		}
		why[c] = append(why[c], complaint)
	}
	for _, c := range places {
		text := strings.Join(why[c], "; ")
		what := at(c.path, c.line) + ": " + c.key + " makes the machine configuration of " + node + " invalid"
		do := "correct it, or remove it"
		switch {
		case c.path == "":
			what = "the machine configuration of " + node + " is not valid"
			do = "correct the fields or patches that lead to it"
		case c.key == "":
			what = c.path + " makes the machine configuration of " + node + " invalid"
			do = "correct the patch"
		case strings.Contains(text, "v1alpha1"):
			do = "remove it, or write the setting in the other form: Talos takes a key of machine: or cluster:, " +
				"or its document, but not both"
		}
		refusals = append(refusals, outcome.Refuse(what, "", do).Because(errors.New(text)))
	}
	return refusals
}
