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

// missingBrackets lists the conditions of a file that mix && and || without brackets.
func missingBrackets(file *ast.File) (found []finding) {
	for node := range ast.Preorder(file) {
		or, is := node.(*ast.BinaryExpr)
		if !is || or.Op != token.LOR {
			continue
		}

		for _, side := range []ast.Expr{or.X, or.Y} {
			if and, is := side.(*ast.BinaryExpr); is && and.Op == token.LAND {
				found = append(found, finding{and.Pos(), mixed})
			}
		}
	}

	return found
}

// hiddenSequences lists the calls of cmp.Or that run a step even if an earlier one has failed.
func hiddenSequences(file *ast.File) (found []finding) {
	for node := range ast.Preorder(file) {
		call, is := node.(*ast.CallExpr)
		if !is || !isCmpOr(call.Fun) {
			continue
		}

		if len(call.Args) > 1 && slices.ContainsFunc(call.Args[1:], passesContext) {
			found = append(found, finding{call.Pos(), sequence})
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
