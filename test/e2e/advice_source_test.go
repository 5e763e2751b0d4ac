//go:build cluster || soak

package e2e

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"bastide/internal/outcome/advice"
)

// unknown stands in a command for what only the running program knows, such as the name of a node.
const unknown = "X"

// advisedCommands reads each command that the source builds with the package advice, by its place.
func advisedCommands(t *testing.T) map[string]advice.Command {
	found := map[string]advice.Command{}
	set := token.NewFileSet()
	err := filepath.WalkDir("../../internal", func(name string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") {
			return err
		}
		file, err := parser.ParseFile(set, name, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		ast.Inspect(file, func(n ast.Node) bool {
			command := commandOf(n)
			if command != nil {
				found[set.Position(n.Pos()).String()] = command
			}
			return command == nil
		})
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return found
}

var commandMakers = map[string]func(...string) advice.Command{
	"advice.Bastide":  advice.Bastide,
	"advice.Up":       advice.Up,
	"advice.Kubectl":  advice.Kubectl,
	"advice.Talosctl": advice.Talosctl,
}

// commandOf returns nil for a node that is no command.
func commandOf(n ast.Node) advice.Command {
	switch n := n.(type) {
	case *ast.CompositeLit:
		if n.Type != nil && types.ExprString(n.Type) == "advice.Command" {
			return wordsOf(n.Elts)
		}
	case *ast.CallExpr:
		if maker := commandMakers[types.ExprString(n.Fun)]; maker != nil {
			return maker(wordsOf(n.Args)...)
		}
		if method, ok := n.Fun.(*ast.SelectorExpr); ok && strings.HasPrefix(method.Sel.Name, "With") {
			if start := commandOf(method.X); start != nil {
				return start.With(wordsOf(n.Args)...)
			}
		}
	}
	return nil
}

var specialWords = map[string]string{
	"advice.Env":       advice.Env,
	"advice.Then":      advice.Then,
	"advice.OnSuccess": advice.OnSuccess,
	"advice.Pipe":      advice.Pipe,
}

func wordsOf(all []ast.Expr) (words []string) {
	for _, e := range all {
		if types.ExprString(e) != "flags" { // a parameter of that name may be empty, and is no argument
			words = append(words, wordOf(e))
		}
	}
	return words
}

func wordOf(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.BasicLit:
		text, _ := strconv.Unquote(e.Value)
		return text
	case *ast.BinaryExpr:
		return wordOf(e.X) + wordOf(e.Y)
	}
	if word, special := specialWords[types.ExprString(e)]; special {
		return word
	}
	return unknown
}
