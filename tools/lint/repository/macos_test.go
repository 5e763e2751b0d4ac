package repository

import (
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"os/exec"
	"path"
	"strings"
	"testing"
)

// A build for macOS takes minutes, so only make release does it. This finds the usual reason why it fails: a
// system call or a constant that only Linux has.
func TestSystemCallsExistOnMacOS(t *testing.T) {
	t.Chdir(root)
	exists := map[string]bool{}
	onMacOS(t, []string{"syscall", "golang.org/x/sys/unix"}, func(file string, n ast.Node) {
		if name, ok := n.(*ast.Ident); ok {
			exists[path.Base(path.Dir(file))+"."+name.Name] = true
		}
	})
	onMacOS(t, []string{"./internal/...", "./cmd/..."}, func(file string, n ast.Node) {
		use, ok := n.(*ast.SelectorExpr)
		if !ok {
			return
		}
		if from, ok := use.X.(*ast.Ident); ok && (from.Name == "unix" || from.Name == "syscall") && !exists[from.Name+"."+use.Sel.Name] {
			t.Errorf("%s: macOS has no %s.%s; move it to a file that ends in _linux.go", file, from.Name, use.Sel.Name)
		}
	})
}

// onMacOS visits the code that a build for macOS compiles.
func onMacOS(t *testing.T, packages []string, visit func(file string, n ast.Node)) {
	list := exec.Command("go", append([]string{"list", "-find", "-f", "{{range .GoFiles}}{{$.Dir}}/{{.}}\n{{end}}"}, packages...)...)
	list.Env, list.Stderr = append(os.Environ(), "GOOS=darwin", "GOARCH=arm64"), os.Stderr
	out, err := list.Output()
	if err != nil {
		t.Fatal(err)
	}
	for file := range strings.SplitSeq(strings.TrimSpace(string(out)), "\n") {
		parsed, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for n := range ast.Preorder(parsed) {
			visit(file, n)
		}
	}
}
