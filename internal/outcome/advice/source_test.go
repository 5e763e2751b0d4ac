package advice

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// asText matches a command that is written into a sentence, where it lacks its environment or its door.
var asText = regexp.MustCompile("bastide( [a-z-]+){1,2} ENV\\b|`bastide (up|upgrade|plan|status|doctor|destroy)`|" +
	"`talosctl -|`kubectl (get|describe|logs|delete|edit|patch|annotate|label|-)")

// commandsAsText lists such strings of a file. Help texts are not messages, and have ENV on purpose.
func commandsAsText(file *ast.File) (found []string) {
	ast.Inspect(file, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.KeyValueExpr:
			return !slices.Contains([]string{"Use", "Long", "Example"}, types.ExprString(n.Key))
		case *ast.ValueSpec:
			return !strings.HasSuffix(n.Names[0].Name, "Help")
		case *ast.BasicLit:
			if text, _ := strconv.Unquote(n.Value); asText.MatchString(text) {
				found = append(found, text)
			}
		}
		return true
	})
	return found
}

// eachSourceFile parses every Go file of the product, without its tests.
func eachSourceFile(t *testing.T, check func(name string, file *ast.File)) {
	t.Helper()
	err := filepath.WalkDir("../..", func(name string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") {
			return err
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		check(name, file)
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

func TestMessagesBuildTheirCommandsAsValues(t *testing.T) {
	eachSourceFile(t, func(name string, file *ast.File) {
		for _, text := range commandsAsText(file) {
			t.Errorf("%s has a command as text; build it with this package: %q", name, text)
		}
	})
}

func TestCommandsAsTextAreFound(t *testing.T) {
	const code = "package p\nvar _ = []T{{Long: \"run bastide up ENV\"}, {Do: \"run `bastide up`\"}, {Do: \"see `kubectl get pods`\"}}"
	file, err := parser.ParseFile(token.NewFileSet(), "", code, 0)
	if err != nil {
		t.Fatal(err)
	}
	want := []string{"run `bastide up`", "see `kubectl get pods`"}
	if got := commandsAsText(file); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
