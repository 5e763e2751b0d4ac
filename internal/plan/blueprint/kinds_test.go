package blueprint

import (
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// source calls f for each node of this package's syntax trees.
func source(t *testing.T, f func(ast.Node)) {
	files, err := filepath.Glob("*.go")
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range files {
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		ast.Inspect(file, func(n ast.Node) bool { f(n); return true })
	}
}

// declared returns the constants of type Kind, by name.
func declared(t *testing.T) map[string]Kind {
	out := map[string]Kind{}
	source(t, func(n ast.Node) {
		spec, ok := n.(*ast.ValueSpec)
		if !ok || len(spec.Values) != 1 || !strings.HasPrefix(spec.Names[0].Name, "Kind") {
			return
		}
		value, err := strconv.Unquote(spec.Values[0].(*ast.BasicLit).Value)
		if err != nil {
			t.Fatal(err)
		}
		out[spec.Names[0].Name] = Kind(value)
	})
	return out
}

func TestEveryKindHasOneRow(t *testing.T) {
	names := declared(t)
	for name, kind := range names {
		rows := 0
		for _, f := range Kinds() {
			if f.Kind == kind {
				rows++
			}
		}
		if rows != 1 {
			t.Errorf("%s has %d rows in kinds (internal/plan/blueprint/kinds.go), want 1: {Kind: %s, Layer: ..., Group: ...}, "+
				"at its place in the order of creation", name, rows, name)
		}
	}
	for _, f := range Kinds() {
		if !slices.Contains(slices.Collect(maps.Values(names)), f.Kind) {
			t.Errorf("the kind %q has no constant in kinds.go", f.Kind)
		}
	}
}

func TestEveryRowIsComplete(t *testing.T) {
	layers := []Layer{LayerCloud, LayerImages, LayerDisks, LayerCluster, LayerAddOns, LayerTeam, LayerNodes}
	for _, f := range Kinds() {
		if !slices.Contains(layers, f.Layer) {
			t.Errorf("the row of %s in kinds.go has no Layer: set it, for example to LayerCloud", f.Kind)
		}
		if f.Group != "" && !slices.Contains(groups, f.Group) {
			t.Errorf("the row of %s has the group %q, which is not in groups: add it there in the order of the headings", f.Kind, f.Group)
		}
		if f.PartOf != "" && f.PartOf.Facts().Kind == "" {
			t.Errorf("%s is part of %q, which is not a kind", f.Kind, f.PartOf)
		}
	}
}

// Otherwise destroy would never end.
func TestDestroyOrderHasNoCycle(t *testing.T) {
	var below func(k Kind, path []Kind)
	below = func(k Kind, path []Kind) {
		if slices.Contains(path, k) {
			t.Fatalf("destroy deletes %s after itself: %v", k, append(path, k))
		}
		for _, first := range k.Facts().After {
			below(first, append(path[:len(path):len(path)], k))
		}
	}
	for _, f := range Kinds() {
		below(f.Kind, nil)
	}
}

// Plans and pictures need a heading for each kind that can be a step.
func TestEveryStepHasAGroup(t *testing.T) {
	kinds, specs := declared(t), 0
	source(t, func(n ast.Node) {
		method, ok := n.(*ast.FuncDecl)
		if !ok || method.Name.Name != "Kind" || method.Recv == nil {
			return
		}
		specs++
		for node := range ast.Preorder(method.Body) {
			returned, is := node.(*ast.ReturnStmt)
			if !is {
				continue
			}
			name := returned.Results[0].(*ast.Ident).Name
			if f := kinds[name].Facts(); f.Kind != "" && f.Group == "" {
				t.Errorf("the row of %s in kinds.go has no Group: set its heading in plans, such as groupServices", name)
			}
		}
	})
	if specs == 0 {
		t.Error("no spec was found")
	}
}
