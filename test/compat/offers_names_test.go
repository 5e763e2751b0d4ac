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

	"bastide/internal/command/doctor"
	"bastide/internal/command/probe"
	"bastide/internal/outcome/problem"
)

// names lists the words by which scripts and the routes of alerts tell problems and checks apart. They are plain
// strings in the JSON documents, so they are read from the catalogue of causes and from the source.
func (o offers) names(t *testing.T) {
	status := causesUsedIn(t, sourceBelow(t, "command/status", "talos/diagnosis", "edge"))
	o.addNames(t, "cause of status", status)

	// maintain has all causes of status too. They are left out here, so that they cannot hide one that status has lost.
	upkeep := sourceBelow(t, "command/maintain", "alert")
	ofUpkeep := append(causesUsedIn(t, upkeep), problem.EtcdSpace.String()) // the cluster layer finds this one
	o.addNames(t, "cause of maintain", slices.DeleteFunc(ofUpkeep, func(name string) bool { return slices.Contains(status, name) }))
	o.addNames(t, "task of maintain", rowNames(upkeep, "tasks"))
	o.addNames(t, "task of maintain", fieldTexts(upkeep, "round.Task", "Name"))

	for _, cause := range problem.All() {
		switch e := cause.Entry(); {
		case e.AlertName != "":
			o.add("alert for several causes: %s", e.AlertName)
		case e.Topic == problem.OfPreflight:
			o.add("check before a run: %s", e.Name)
		case e.Topic == problem.OfVerify:
			o.add("cause of verify: %s", e.Name)
		}
	}

	o.addNames(t, "check of doctor", doctor.Names())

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
	root := os.DirFS("../../internal")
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

// causesUsedIn lists the names of the causes that some files mention, such as problem.NodeGone.
func causesUsedIn(t *testing.T, files []*ast.File) []string {
	names := map[string][]string{}
	for _, spec := range all[*ast.ValueSpec](sourceBelow(t, "outcome/problem")...) {
		variable := &ast.File{Name: spec.Names[0], Decls: []ast.Decl{&ast.GenDecl{Tok: token.VAR, Specs: []ast.Spec{spec}}}}
		names["problem."+spec.Names[0].Name] = fieldTexts([]*ast.File{variable}, "Entry", "Name")
	}
	var used []string
	for _, selector := range all[*ast.SelectorExpr](files...) {
		used = append(used, names[types.ExprString(selector)]...)
	}
	return used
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
