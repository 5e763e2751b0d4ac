// Command clustertests prints the arguments with which go test runs only what the cluster tier adds to the quick one.
// So make test-all need not repeat the tests that make test has just passed.
//
//	go test -tags cluster $(go run ./tools/clustertests FOLDER...)
//
// It chooses the tests in files that need the tag. It chooses all tests of a package if any of the others could behave
// differently with the tag.
package main

import (
	"errors"
	"fmt"
	"go/ast"
	"go/build"
	"go/parser"
	"go/token"
	"go/types"
	"log"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

func main() {
	log.SetFlags(0)

	var names, folders []string
	for _, folder := range os.Args[1:] {
		added, err := addedTests(folder)
		if err != nil {
			log.Fatal(err)
		}
		if len(added) > 0 {
			names = append(names, added...)
			folders = append(folders, folder)
		}
	}
	if len(names) == 0 {
		log.Fatal("the cluster tier adds no test in these folders")
	}

	slices.Sort(names)
	fmt.Printf("-run ^(%s)$ %s\n", strings.Join(slices.Compact(names), "|"), strings.Join(folders, " "))
}

// addedTests names the tests of a package that the quick tier has not played as the cluster tier would.
func addedTests(folder string) ([]string, error) {
	quick, err := testFiles(folder)
	if err != nil {
		return nil, err
	}
	cluster, err := testFiles(folder, "cluster")
	if err != nil {
		return nil, err
	}

	var all, tagged []string
	differs := false
	for _, name := range cluster {
		file, err := parser.ParseFile(token.NewFileSet(), filepath.Join(folder, name), nil, parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}

		tests, setsUp := declarationsOf(file)
		all = append(all, tests...)
		if slices.Contains(quick, name) {
			differs = differs || asksForTier(file)
		} else {
			tagged = append(tagged, tests...)
			differs = differs || setsUp
		}
	}

	if differs {
		return all, nil
	}
	return tagged, nil
}

func testFiles(folder string, tags ...string) ([]string, error) {
	context := build.Default
	context.BuildTags = tags

	p, err := context.ImportDir(folder, 0)
	if _, empty := errors.AsType[*build.NoGoError](err); empty {
		return nil, nil
	}
	return slices.Concat(p.TestGoFiles, p.XTestGoFiles), err
}

var testName = regexp.MustCompile(`^(Test|Fuzz|Example)`)

// declarationsOf returns the tests of a file, and whether it sets up the whole package.
func declarationsOf(file *ast.File) (tests []string, setsUp bool) {
	for _, declaration := range file.Decls {
		switch function, is := declaration.(*ast.FuncDecl); {
		case !is || function.Recv != nil:
		case function.Name.Name == "TestMain", function.Name.Name == "init":
			setsUp = true
		case testName.MatchString(function.Name.Name):
			tests = append(tests, function.Name.Name)
		}
	}
	return tests, setsUp
}

// asksForTier reports whether a file gets another value from package tier in the cluster tier than in the quick one.
func asksForTier(file *ast.File) bool {
	for node := range ast.Preorder(file) {
		switch node := node.(type) {
		case *ast.SelectorExpr:
			if name := types.ExprString(node); name == "tier.Cluster" || name == "tier.Binary" {
				return true
			}
		case *ast.CallExpr:
			isPick := strings.HasPrefix(types.ExprString(node.Fun), "tier.Pick") && len(node.Args) == 3
			if isPick && !sameValue(node.Args[0], node.Args[1]) {
				return true
			}
		}
	}
	return false
}

// sameValue is false in doubt. ExprString writes an ellipsis for the content of a literal.
func sameValue(a, b ast.Expr) bool {
	text := types.ExprString(a)
	return text == types.ExprString(b) && !strings.Contains(text, "…") && !strings.Contains(text, "literal")
}
