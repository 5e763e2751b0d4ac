package compat

import (
	"go/ast"
	"go/token"
	"go/types"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strconv"
	"testing"

	"bastide/internal/operation/probe"
)

// names lists the words by which scripts and the routes of alerts tell problems and checks apart. They are plain
// strings in the JSON documents, so they are read from the source.
func (o offers) names(t *testing.T) {
	status := causesIn(sourceBelow(t, "operation/status", "talos/diagnosis"))
	o.addNames(t, "cause of status", status)

	// maintain repeats some constants of status. They are left out here, so that they cannot hide a renamed one.
	upkeep := sourceBelow(t, "operation/maintain", "alert")
	o.addNames(t, "cause of maintain", slices.DeleteFunc(causesIn(upkeep), func(cause string) bool { return slices.Contains(status, cause) }))
	o.addNames(t, "alert for several causes", constantsNamed(upkeep, regexp.MustCompile(`^name[A-Z]`)))
	o.addNames(t, "task of maintain", rowNames(upkeep, "tasks"))
	o.addNames(t, "task of maintain", fieldTexts(upkeep, "round.Task", "Name"))

	doctor := sourceBelow(t, "scaleway", "operation")
	o.addNames(t, "check of doctor", rowNames(doctor, "ownership", "unused", "traps", "clusterChecks"))
	o.addNames(t, "check of doctor", constantsNamed(doctor, regexp.MustCompile(`^fullEtcd$`)))
	o.addNames(t, "check of doctor", fieldTexts(sourceBelow(t, "scaleway"), "Check", "Name"))
	o.addNames(t, "check of doctor", fieldTexts(doctor, "scaleway.Check", "Name"))

	preflight := sourceBelow(t, "plan/preflight", "session")
	o.addNames(t, "check before a run", rowNames(preflight, "checks"))
	o.addNames(t, "check before a run", fieldTexts(preflight, "", "Check"))

	// No stored estate has every tag.
	o.addNames(t, "tag", constantsNamed(sourceBelow(t, "plan/blueprint", "scaleway"), regexp.MustCompile(`^Tag[A-Z]`)))

	for _, x := range probe.Experiments {
		o.add("experiment of probe: %s, in the set %s", x.Name, x.Set)
	}
}

func (o offers) addNames(t *testing.T, kind string, names []string) {
	t.Helper()
	if len(names) == 0 {
		t.Errorf("this test finds no %s in the source any more; tell it where they are now", kind)
	}
	for _, name := range names {
		o.add("%s: %s", kind, name)
	}
}

// sourceBelow reads packages under internal and those in their folders, without their tests.
func sourceBelow(t *testing.T, packages ...string) []*ast.File {
	var files []*ast.File
	root := os.DirFS("../internal")
	for _, top := range packages {
		check(t, fs.WalkDir(root, top, func(dir string, entry fs.DirEntry, err error) error {
			if err != nil || !entry.IsDir() {
				return err
			}
			if entry.Name() == "testdata" {
				return fs.SkipDir
			}
			sources, err := fs.Glob(root, path.Join(dir, "*.go"))
			if len(sources) > 0 {
				files = append(files, parsePackage(t, token.NewFileSet(), dir)...)
			}
			return err
		}))
	}
	return files
}

// causesIn finds constants such as causeNodeGone, those of the type Cause, and texts that a field Cause gets directly.
func causesIn(files []*ast.File) []string {
	causes := slices.Concat(constantsNamed(files, regexp.MustCompile(`^[cC]ause[A-Z]`)), fieldTexts(files, "", "Cause"))
	for _, spec := range all[*ast.ValueSpec](files...) {
		if spec.Type != nil && types.ExprString(spec.Type) == "Cause" {
			causes = append(causes, literalTexts(spec.Values...)...)
		}
	}
	return causes
}

// constantsNamed lists the texts of the constants whose names match.
func constantsNamed(files []*ast.File, name *regexp.Regexp) []string {
	var texts []string
	for _, spec := range all[*ast.ValueSpec](files...) {
		if name.MatchString(spec.Names[0].Name) {
			texts = append(texts, literalTexts(spec.Values...)...)
		}
	}
	return texts
}

// fieldTexts lists the texts that literals of a type give a field. An empty type means any.
func fieldTexts(files []*ast.File, ofType, field string) []string {
	var texts []string
	for _, literal := range all[*ast.CompositeLit](files...) {
		if ofType != "" && (literal.Type == nil || types.ExprString(literal.Type) != ofType) {
			continue
		}
		for _, element := range literal.Elts {
			pair, keyed := element.(*ast.KeyValueExpr)
			if keyed && types.ExprString(pair.Key) == field {
				texts = append(texts, literalTexts(pair.Value)...)
			}
		}
	}
	return texts
}

// rowNames lists the first cell of each row of the tables in some variables.
func rowNames(files []*ast.File, variables ...string) []string {
	var texts []string
	for _, spec := range all[*ast.ValueSpec](files...) {
		if !slices.Contains(variables, spec.Names[0].Name) {
			continue
		}
		for _, row := range all[*ast.CompositeLit](spec) {
			if row.Type != nil || len(row.Elts) == 0 { // a row does not repeat its type
				continue
			}
			first := row.Elts[0]
			if pair, keyed := first.(*ast.KeyValueExpr); keyed {
				first = pair.Value
			}
			texts = append(texts, literalTexts(first)...)
		}
	}
	return texts
}

// literalTexts are the values of those expressions that are strings in quotes, and not empty.
func literalTexts(expressions ...ast.Expr) []string {
	var texts []string
	for _, e := range expressions {
		literal, is := e.(*ast.BasicLit)
		if !is {
			continue
		}
		text, err := strconv.Unquote(literal.Value)
		if err == nil && text != "" {
			texts = append(texts, text)
		}
	}
	return texts
}
