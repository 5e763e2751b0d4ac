package main

import (
	"go/parser"
	"go/token"
	"reflect"
	"slices"
	"testing"
)

func TestStatementsThatDoSeveralThingsAreFound(t *testing.T) {
	for code, want := range map[string][]string{
		`if c.Skip, c.Permit, c.Resume = a, b, d; o.TTL > 0 {}`: {hidden, joined},
		`if n = 1; other {}`:                                   {hidden},
		`if log(); other {}`:                                   {hidden},
		`switch a, b := 1, 2; { case a > 0: }`:                 {hidden},
		`a, b := f(), g()`:                                     {joined},
		`if v, err := f(); err != nil {}`:                      nil,
		`if c.Err = f(); c.Err != nil {}`:                      nil,
		`switch n := f(); n { case 1: }`:                       nil,
		`x, y := 0, 0`:                                         nil,
		`a, b = f(b), a`:                                       nil,
		`_ = a && b || c`:                                      {mixed},
		`_ = a || (b && c)`:                                    nil,
		`_ = cmp.Or(check(ctx), write(ctx))`:                   {sequence},
		`_ = cmp.Or[error](err, wrap(s.Write(ctx, x)))`:        {sequence},
		`_ = cmp.Or(read(ctx), ctx.Err(), context.Cause(ctx))`: nil,
	} {
		file, err := parser.ParseFile(token.NewFileSet(), "", "package p\nfunc _() {"+code+"}", parser.ParseComments)
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, f := range slices.Concat(findings(file), missingBrackets(file), hiddenSequences(file)) {
			got = append(got, f.text)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", code, got, want)
		}
	}
}

func TestFileKeepsItsAgeWhenItIsRenamed(t *testing.T) {
	const changes = "A\tnew.go\nA\tdeleted.go\nM\told.go\n\nR060\told.go\tolder.go\nR100\tnew.go\tnewer.go\nD\tdeleted.go\n"

	want := map[string]bool{"newer.go": true}
	if got := createdFiles(changes); !reflect.DeepEqual(got, want) {
		t.Errorf("the created files are %v, want %v", got, want)
	}
}
