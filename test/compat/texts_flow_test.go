package compat

import (
	"bytes"
	"go/ast"
	"go/constant"
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
)

// flow says where the strings of the product come from. No run raises every alert, so they are read from the source.
type flow struct {
	*code
	values map[types.Object][]ast.Expr // what a variable, a parameter or a field gets, and what a function returns
	named  map[string]types.Object     // fields as package.Type.Field, and methods likewise
}

// checkedFirst prefers the packages that were read from source, so that each name has one object.
type checkedFirst struct {
	checked  map[string]*types.Package
	compiled types.Importer
}

func (c checkedFirst) Import(path string) (*types.Package, error) {
	if p := c.checked[path]; p != nil {
		return p, nil
	}
	return c.compiled.Import(path)
}

// goList returns the words that go list prints.
func goList(t *testing.T, args ...string) []string {
	var messages bytes.Buffer
	list := exec.Command("go", append([]string{"list"}, args...)...)
	list.Stderr = &messages

	out, err := list.Output()
	if err != nil {
		t.Fatalf("go list: %v: %s", err, &messages)
	}
	return strings.Fields(string(out))
}

// readFlow reads all packages of the product. The simulator's strings are left out.
func readFlow(t *testing.T) *flow {
	const prefix = "bastide/internal/"
	packages := goList(t, "-deps", prefix+"cli") // each follows those that it imports
	libraries := slices.DeleteFunc(slices.Clone(packages), func(path string) bool { return strings.HasPrefix(path, prefix) })

	compiled := map[string]string{}
	for _, pair := range goList(t, append([]string{"-export", "-f", "{{.ImportPath}}={{.Export}}"}, libraries...)...) {
		path, file, _ := strings.Cut(pair, "=")
		compiled[path] = file
	}

	info := &types.Info{Types: map[ast.Expr]types.TypeAndValue{}, Defs: map[*ast.Ident]types.Object{}, Uses: map[*ast.Ident]types.Object{}}
	f := &flow{&code{t: t, set: token.NewFileSet(), info: info}, map[types.Object][]ast.Expr{}, map[string]types.Object{}}
	open := func(path string) (io.ReadCloser, error) { return os.Open(compiled[path]) }
	imports := checkedFirst{map[string]*types.Package{}, importer.ForCompiler(f.set, "gc", open)}

	for _, path := range packages {
		name, own := strings.CutPrefix(path, prefix)
		if !own {
			continue
		}

		simulates := strings.HasPrefix(name+"/", "sim/")
		files := parsePackage(t, f.set, name)
		config := types.Config{Importer: imports, IgnoreFuncBodies: simulates}
		p, err := config.Check(path, f.set, files, info)
		check(t, err)

		imports.checked[path] = p
		if !simulates {
			f.files = append(f.files, files...)
			f.nameMembers(p)
		}
	}

	for _, n := range all[ast.Node](f.files...) {
		f.note(n)
	}
	return f
}

// nameMembers names the fields and methods of a package's types.
func (f *flow) nameMembers(p *types.Package) {
	for _, name := range p.Scope().Names() {
		named, is := p.Scope().Lookup(name).Type().(*types.Named)
		if !is {
			continue
		}

		prefix := p.Name() + "." + name + "."
		for method := range named.Methods() {
			f.named[prefix+method.Name()] = method
		}
		if s, is := named.Underlying().(*types.Struct); is {
			for field := range s.Fields() {
				f.named[prefix+field.Name()] = field
			}
		}
	}
}

func (f *flow) give(to types.Object, value ast.Expr) {
	if to != nil {
		f.values[to] = append(f.values[to], value)
	}
}

// note records the values that a node passes on.
func (f *flow) note(n ast.Node) {
	switch n := n.(type) {
	case *ast.AssignStmt:
		for i, value := range n.Rhs {
			f.give(f.object(n.Lhs[i]), value)
		}
	case *ast.ValueSpec:
		for i, value := range n.Values {
			f.give(f.object(n.Names[i]), value)
		}
	case *ast.RangeStmt:
		f.give(f.object(n.Key), n.X)
		f.give(f.object(n.Value), n.X)
	case *ast.CallExpr:
		if s, is := f.info.TypeOf(n.Fun).(*types.Signature); is {
			for i := range min(s.Params().Len(), len(n.Args)) {
				f.give(s.Params().At(i), n.Args[i])
			}
		}
	case *ast.CompositeLit:
		f.noteFields(n)
	case *ast.FuncDecl:
		for _, r := range all[*ast.ReturnStmt](n) {
			if len(r.Results) > 0 {
				f.give(f.object(n.Name), r.Results[0])
			}
		}
	}
}

func (f *flow) noteFields(l *ast.CompositeLit) {
	s, is := f.info.TypeOf(l).Underlying().(*types.Struct)
	if !is {
		return
	}

	for i, e := range l.Elts {
		if pair, keyed := e.(*ast.KeyValueExpr); keyed {
			f.give(f.object(pair.Key), pair.Value)
		} else {
			f.give(s.Field(i), e)
		}
	}
}

// valuesOf returns what some fields get, or what some methods return.
func (f *flow) valuesOf(members ...string) (values []ast.Expr) {
	for _, name := range members {
		found := f.values[f.named[name]]
		if len(found) == 0 {
			f.t.Errorf("this test finds no %s in the source any more; tell it the new name", name)
		}
		values = append(values, found...)
	}
	return values
}

// argumentsOf returns one argument of each call whose function ends with a name.
func (f *flow) argumentsOf(name string, position int) (values []ast.Expr) {
	for _, call := range all[*ast.CallExpr](f.files...) {
		if position < len(call.Args) && strings.HasSuffix("."+types.ExprString(call.Fun), "."+name) {
			values = append(values, call.Args[position])
		}
	}
	return values
}

// patterns returns the texts from which some values are built, with %s for each variable part. It follows variables,
// parameters and calls. It stops at fields, because most of them contain the user's names.
func (f *flow) patterns(values ...[]ast.Expr) (texts []string) {
	seen := map[ast.Expr]bool{}
	for queue := slices.Concat(values...); len(queue) > 0; queue = queue[1:] {
		e := queue[0]
		if seen[e] {
			continue
		}
		seen[e] = true

		text, variables := f.pattern(e)
		if strings.ReplaceAll(text, "%s", "") != "" {
			texts = append(texts, text)
		}
		for _, v := range variables {
			queue = append(queue, f.origins(v)...)
		}
	}
	return texts
}

// pattern splits a concatenation into its text and its variable parts.
func (f *flow) pattern(e ast.Expr) (text string, variables []ast.Expr) {
	if v := f.info.Types[e].Value; v != nil && v.Kind() == constant.String {
		return constant.StringVal(v), nil
	}

	sum, is := ast.Unparen(e).(*ast.BinaryExpr)
	if !is || sum.Op != token.ADD {
		return "%s", []ast.Expr{ast.Unparen(e)}
	}

	left, inLeft := f.pattern(sum.X)
	right, inRight := f.pattern(sum.Y)
	return left + right, append(inLeft, inRight...)
}

// origins returns the expressions from which one gets its text.
func (f *flow) origins(e ast.Expr) []ast.Expr {
	switch e := e.(type) {
	case *ast.Ident:
		if kind := f.info.TypeOf(e); kind != nil && strings.HasSuffix(kind.Underlying().String(), "string") {
			return f.values[f.object(e)]
		}
	case *ast.IndexExpr:
		return []ast.Expr{e.X}
	case *ast.CompositeLit:
		return e.Elts
	case *ast.KeyValueExpr:
		return []ast.Expr{e.Value}
	case *ast.CallExpr:
		if function, is := f.object(e.Fun).(*types.Func); is && len(f.values[function]) > 0 {
			return f.values[function]
		}
		return e.Args // of a conversion, or of a library's function such as fmt.Sprintf
	}
	return nil
}
