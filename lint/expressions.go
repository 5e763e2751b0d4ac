package main

import (
	"go/ast"
	"go/token"
	"go/types"
	"slices"
)

const (
	mixed    = "this mixes && and ||; add brackets, or name the parts"
	sequence = "cmp.Or runs every call, also after an error; write one if for each step, or errors.Join for cleaning up"
)

// unclearExpressions lists the expressions of a file whose order a reader has to guess.
func unclearExpressions(file *ast.File) (found []finding) {
	for node := range ast.Preorder(file) {
		switch n := node.(type) {
		case *ast.BinaryExpr:
			for _, side := range []ast.Expr{n.X, n.Y} {
				if and, is := side.(*ast.BinaryExpr); is && n.Op == token.LOR && and.Op == token.LAND {
					found = append(found, finding{and.Pos(), mixed})
				}
			}
		case *ast.CallExpr:
			if isCmpOr(n.Fun) && len(n.Args) > 1 && slices.ContainsFunc(n.Args[1:], passesContext) {
				found = append(found, finding{n.Pos(), sequence})
			}
		}
	}
	return found
}

func isCmpOr(function ast.Expr) bool {
	if generic, is := function.(*ast.IndexExpr); is {
		function = generic.X
	}
	return types.ExprString(function) == "cmp.Or"
}

// passesContext reports whether an expression calls something with ctx, which is how calls with effects look here.
func passesContext(e ast.Expr) bool {
	for node := range ast.Preorder(e) {
		call, is := node.(*ast.CallExpr)
		if is && len(call.Args) > 0 && types.ExprString(call.Args[0]) == "ctx" &&
			types.ExprString(call.Fun) != "context.Cause" {
			return true
		}
	}
	return false
}
