package compat

import (
	"bytes"
	"cmp"
	"encoding/json"
	"go/ast"
	"go/constant"
	"go/types"
	"io"
	"reflect"
	"slices"
	"strings"
	"testing"

	"bastide/internal/command/output"
	"bastide/internal/plan/price"
	"bastide/internal/ui"
)

// documents finds every call that prints JSON, and lists the fields of what it is given.
func (o offers) documents(t *testing.T, c *code) {
	for _, call := range all[*ast.CallExpr](c.files...) {
		method, is := call.Fun.(*ast.SelectorExpr)
		if !is {
			continue
		}
		if to := c.object(method.X); to != nil && strings.EqualFold(to.Name(), "toPage") { // only an HTML report gets it
			continue
		}
		inCommand := !strings.Contains(c.set.Position(call.Pos()).Filename, "internal/ui/")
		f, is := c.object(method).(*types.Func)
		switch {
		case !is || f.Pkg() == nil || f.Pkg().Path() != "bastide/internal/ui":
		case f.Name() == "document":
			o.document(c, call.Args[0])
		case !inCommand:
		case f.Name() == "Result" || f.Name() == "Verbatim":
			o.result(c, call.Args[0], call.Args[2])
		case f.Name() == "Tables":
			o.result(c, call.Args[0], call.Args[1])
		case f.Name() == "Table":
			o.table(t, c.table(call.Args[0]))
		case f.Name() == "Reveal":
			for _, kind := range c.texts(call.Args[0]) {
				o.value(c, kind+" ", f.Pkg().Scope().Lookup("RevealDocument").Type(), nil)
			}
		}
	}
}

// document lists one that the printer builds itself. Those whose type a command chooses are found there.
func (o offers) document(c *code, e ast.Expr) {
	if l, is := e.(*ast.CompositeLit); is && c.field(l, "Result") != nil {
		if kind := c.field(l, "Type"); c.info.Types[kind].Value != nil {
			o.result(c, kind, c.field(l, "Result"))
		}
		return
	}
	of := c.info.TypeOf(e)
	for _, kind := range c.given(of, "Type") {
		o.value(c, kind+" ", of, nil)
		for _, phase := range c.given(of, "Phase") {
			o.add("json %s .phase: can be %s", kind, phase)
		}
	}
}

func (o offers) result(c *code, kinds, e ast.Expr) {
	for _, kind := range c.texts(kinds) {
		o.expression(c, kind+" ", e)
	}
}

// expression is value, but it also looks into literals, whose keys and values the type may not tell.
func (o offers) expression(c *code, path string, e ast.Expr) {
	if c.info.Types[e].IsNil() {
		return
	}
	of := c.info.TypeOf(e)
	l, literal := e.(*ast.CompositeLit)
	switch under := of.Underlying().(type) {
	case *types.Interface:
		for _, argument := range c.arguments(e) {
			o.expression(c, path, argument)
		}
		return
	case *types.Map:
		if literal {
			for _, item := range l.Elts {
				pair := item.(*ast.KeyValueExpr)
				o.expression(c, path+"."+c.texts(pair.Key)[0], pair.Value)
			}
			return
		}
	case *types.Struct:
		for i := range under.NumFields() {
			if f := under.Field(i); literal && types.IsInterface(f.Type()) && c.field(l, f.Name()) != nil {
				name, _ := jsonName(under, i)
				o.expression(c, path+"."+cmp.Or(name, f.Name()), c.field(l, f.Name()))
			}
		}
	}
	o.value(c, path, of, nil)
}

func jsonName(s *types.Struct, field int) (name, options string) {
	name, options, _ = strings.Cut(reflect.StructTag(s.Tag(field)).Get("json"), ",")
	return name, options
}

const problemPackage = "bastide/internal/outcome/problem"

// ownJSON has a value of each type of bastide that encodes itself.
var ownJSON = map[string]json.Marshaler{"bastide/internal/plan/price.Cost": price.Cost{}, "bastide/internal/plan/price.Amount": price.Amount(0),
	"bastide/internal/command/output.Value": output.Value{Items: []string{""}}}

// value lists a type as encoding/json writes it. inside are the types around it.
func (o offers) value(c *code, path string, of types.Type, inside []types.Type) {
	is := func(what string) { o.add("json %s: %s", strings.TrimSpace(path), what) }
	has := func(method string) bool {
		return types.NewMethodSet(types.NewPointer(of)).Lookup(nil, method) != nil
	}
	if of.String() == problemPackage+".Problem" { // it encodes itself as a Document
		of = of.(*types.Named).Obj().Pkg().Scope().Lookup("Document").Type()
	}
	switch own := ownJSON[of.String()]; {
	case own != nil:
		text, err := own.MarshalJSON()
		check(c.t, err)
		o.printed(c.t, path, text)
		return
	case of.String() == "time.Time":
		is("time")
		return
	case has("MarshalJSON"):
		c.t.Fatalf("%s in the document %s encodes itself; add it to ownJSON", of, path)
	case has("MarshalText"):
		is("string")
		return
	case slices.Contains(inside, of):
		is("object")
		return
	}
	switch under := of.Underlying().(type) {
	case *types.Pointer:
		o.value(c, path, under.Elem(), inside)
	case *types.Slice:
		o.value(c, path+"[]", under.Elem(), inside)
	case *types.Array:
		o.value(c, path+"[]", under.Elem(), inside)
	case *types.Map:
		o.value(c, path+".*", under.Elem(), inside)
	case *types.Struct:
		o.fields(c, path, under, append(inside, of))
	case *types.Basic:
		is(basicName(under))
		if named, ok := of.(*types.Named); ok && under.Kind() == types.String {
			for _, k := range constantsOf(named) {
				is("can be " + constant.StringVal(k.Val()))
			}
		}
	default:
		is("present")
	}
}

func basicName(b *types.Basic) string {
	if b.Info()&types.IsNumeric != 0 {
		return "number"
	}
	return b.Name()
}

func (o offers) fields(c *code, path string, s *types.Struct, inside []types.Type) {
	for i := range s.NumFields() {
		f := s.Field(i)
		name, options := jsonName(s, i)
		switch {
		case f.Embedded() && name == "":
			o.value(c, path, f.Type(), inside)
		case f.Exported() && name != "-":
			at := path + "." + cmp.Or(name, f.Name())
			o.value(c, at, f.Type(), inside)
			if !strings.Contains(options, "omit") {
				o.add("json %s: never left out", at)
			}
		}
	}
}

// printed lists the fields of real output.
func (o offers) printed(t *testing.T, path string, text json.RawMessage) {
	switch text[0] {
	case '{':
		var fields map[string]json.RawMessage
		check(t, json.Unmarshal(text, &fields))
		for name, value := range fields {
			o.printed(t, path+"."+name, value)
		}
	case '[':
		var items []json.RawMessage
		check(t, json.Unmarshal(text, &items))
		for _, item := range items {
			o.printed(t, path+"[]", item)
		}
	case '"':
		o.add("json %s: string", path)
	case 't', 'f':
		o.add("json %s: bool", path)
	default:
		o.add("json %s: number", path)
	}
}

// table prints a table with one row, because the printer makes keys of its columns.
func (o offers) table(t *testing.T, table ui.Table) {
	var out bytes.Buffer
	table.Rows = [][]string{table.Columns}
	ui.New(ui.Options{Out: &out, Err: io.Discard, JSON: true}).Table(table)
	o.printed(t, table.Kind+" ", out.Bytes())
}

// table follows a variable or a call to the literal of a table.
func (c *code) table(e ast.Expr) (table ui.Table) {
	switch e := e.(type) {
	case *ast.CompositeLit:
		if columns, is := c.field(e, "Columns").(*ast.CompositeLit); is && c.field(e, "Kind") != nil {
			table.Kind = c.texts(c.field(e, "Kind"))[0]
			for _, column := range columns.Elts {
				table.Columns = append(table.Columns, c.texts(column)...)
			}
		}
	case *ast.Ident:
		for _, value := range c.assigned(func(left ast.Expr) bool { return c.object(left) == c.object(e) }) {
			table = c.table(value)
		}
		for _, kind := range c.assigned(func(left ast.Expr) bool {
			s, is := left.(*ast.SelectorExpr)
			return is && s.Sel.Name == "Kind" && c.object(s.X) == c.object(e)
		}) {
			table.Kind = c.texts(kind)[0]
		}
	case *ast.CallExpr:
		for _, f := range all[*ast.FuncDecl](c.files...) {
			if c.object(f.Name) == c.object(e.Fun) {
				returns := all[*ast.ReturnStmt](f)
				table = c.table(returns[len(returns)-1].Results[0])
			}
		}
	}
	if table.Kind == "" {
		c.unreadable(e)
	}
	return table
}
