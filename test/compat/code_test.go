package compat

import (
	"bytes"
	"go/ast"
	"go/build"
	"go/constant"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// code is the packages that print, with their types. No run of bastide prints every field, so the
// JSON documents are read from here.
type code struct {
	t        *testing.T
	set      *token.FileSet
	importer types.Importer
	info     *types.Info
	files    []*ast.File
}

func readCode(t *testing.T) *code {
	list := exec.Command("go", "list", "-export", "-deps", "-f", "{{.ImportPath}} {{.Export}}", "bastide/internal/cli")
	var trouble bytes.Buffer
	list.Stderr = &trouble
	out, err := list.Output()
	if err != nil {
		t.Fatalf("go list: %v: %s", err, &trouble)
	}
	compiled := map[string]string{}
	for line := range strings.Lines(string(out)) {
		path, file, _ := strings.Cut(strings.TrimSpace(line), " ")
		compiled[path] = file
	}
	c := &code{t: t, set: token.NewFileSet(), info: &types.Info{
		Types: map[ast.Expr]types.TypeAndValue{}, Defs: map[*ast.Ident]types.Object{}, Uses: map[*ast.Ident]types.Object{}}}
	c.importer = importer.ForCompiler(c.set, "gc", func(path string) (io.ReadCloser, error) { return os.Open(compiled[path]) })
	for _, name := range []string{"cli", "command/rehearse", "ui"} {
		files := parsePackage(t, c.set, name)
		_, err := (&types.Config{Importer: c.importer}).Check("bastide/internal/"+name, c.set, files, c.info)
		check(t, err)
		c.files = append(c.files, files...)
	}
	return c
}

// parsePackage reads a package under internal, without its tests.
func parsePackage(t *testing.T, set *token.FileSet, name string) []*ast.File {
	p, err := build.ImportDir(filepath.Join("../../internal", name), 0)
	check(t, err)
	var files []*ast.File
	for _, file := range p.GoFiles {
		f, err := parser.ParseFile(set, filepath.Join(p.Dir, file), nil, parser.SkipObjectResolution)
		check(t, err)
		files = append(files, f)
	}
	return files
}

func (c *code) imported(path string) *types.Package {
	p, err := c.importer.Import(path)
	check(c.t, err)
	return p
}

// all lists the nodes of one type.
func all[N ast.Node, Root ast.Node](roots ...Root) []N {
	var out []N
	for _, root := range roots {
		for n := range ast.Preorder(root) {
			if found, is := n.(N); is {
				out = append(out, found)
			}
		}
	}
	return out
}

// object is what a name or a selector refers to; nil for other expressions.
func (c *code) object(e ast.Expr) types.Object {
	switch e := e.(type) {
	case *ast.Ident:
		return c.info.ObjectOf(e)
	case *ast.SelectorExpr:
		return c.info.ObjectOf(e.Sel)
	}
	return nil
}

// texts are the values of a constant, or of a parameter for which all callers give constants.
func (c *code) texts(e ast.Expr) []string {
	if v := c.info.Types[e].Value; v != nil {
		return []string{constant.StringVal(v)}
	}
	var out []string
	for _, argument := range c.arguments(e) {
		out = append(out, c.texts(argument)...)
	}
	return out
}

// arguments are what callers give for a parameter.
func (c *code) arguments(e ast.Expr) []ast.Expr {
	var out []ast.Expr
	for _, call := range all[*ast.CallExpr](c.files...) {
		if f, is := c.object(call.Fun).(*types.Func); is {
			for i := range min(f.Signature().Params().Len(), len(call.Args)) {
				if f.Signature().Params().At(i) == c.object(e) {
					out = append(out, call.Args[i])
				}
			}
		}
	}
	if len(out) == 0 {
		c.unreadable(e)
	}
	return out
}

func (c *code) unreadable(n ast.Node) {
	c.t.Fatalf("%s: this test cannot tell what is printed here; use a constant or a literal, or extend the test", c.set.Position(n.Pos()))
}

// field is the value of a field in a struct's literal; nil if it has none.
func (c *code) field(l *ast.CompositeLit, name string) ast.Expr {
	s, is := c.info.TypeOf(l).Underlying().(*types.Struct)
	if !is {
		return nil
	}
	for i, e := range l.Elts {
		pair, keyed := e.(*ast.KeyValueExpr)
		if keyed && c.object(pair.Key).Name() == name {
			return pair.Value
		}
		if !keyed && s.Field(i).Name() == name {
			return e
		}
	}
	return nil
}

// assigned lists what is assigned to the expressions that fit.
func (c *code) assigned(fits func(ast.Expr) bool) []ast.Expr {
	var out []ast.Expr
	for _, a := range all[*ast.AssignStmt](c.files...) {
		for i, left := range a.Lhs {
			if len(a.Lhs) == len(a.Rhs) && fits(left) {
				out = append(out, a.Rhs[i])
			}
		}
	}
	return out
}

// given lists the constants that a field of a struct type gets anywhere.
func (c *code) given(of types.Type, name string) []string {
	values := c.assigned(func(e ast.Expr) bool {
		s, is := e.(*ast.SelectorExpr)
		return is && s.Sel.Name == name && types.Identical(c.info.TypeOf(s.X), of)
	})
	for _, l := range all[*ast.CompositeLit](c.files...) {
		if types.Identical(c.info.TypeOf(l), of) {
			values = append(values, c.field(l, name))
		}
	}
	var out []string
	for _, e := range values {
		if v := c.info.Types[e].Value; v != nil {
			out = append(out, constant.StringVal(v))
		}
	}
	return out
}

// constantsOf lists the exported constants of a type.
func constantsOf(t *types.Named) []*types.Const {
	var out []*types.Const
	scope := t.Obj().Pkg().Scope()
	for _, name := range scope.Names() {
		if k, is := scope.Lookup(name).(*types.Const); is && k.Exported() && types.Identical(k.Type(), t) {
			out = append(out, k)
		}
	}
	return out
}
