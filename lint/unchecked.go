package main

import (
	"go/ast"
	"slices"
	"strings"
)

const unchecked = "this uses a result before its error is checked; check the error first, or say why in a comment above"

// uncheckedResults lists the statements of a file that use a call's result before anything has looked at its error.
// It recognises an error by its name.
func uncheckedResults(file *ast.File) (found []finding) {
	for node := range ast.Preorder(file) {
		statements := statementsOf(node)

		for i, statement := range statements {
			results, err := resultsOf(statement)
			if err == "" {
				continue
			}

			use := earlyUse(statements[i+1:], results, err)
			if use != nil && !hasCommentBetween(file, statement, use) {
				found = append(found, finding{use.Pos(), unchecked})
			}
		}
	}

	return found
}

func statementsOf(node ast.Node) []ast.Stmt {
	switch n := node.(type) {
	case *ast.BlockStmt:
		return n.List
	case *ast.CaseClause:
		return n.Body
	case *ast.CommClause:
		return n.Body
	}

	return nil
}

// resultsOf returns the variables of a statement such as "a, b, err := f()". For other statements, err is empty.
func resultsOf(statement ast.Stmt) (results []string, err string) {
	assignment, is := statement.(*ast.AssignStmt)
	if !is || len(assignment.Rhs) != 1 {
		return nil, ""
	}

	for _, target := range assignment.Lhs {
		variable, is := target.(*ast.Ident)

		switch {
		case !is || variable.Name == "_":
		case variable.Name == "err" || strings.HasSuffix(variable.Name, "Err"):
			err = variable.Name
		default:
			results = append(results, variable.Name)
		}
	}

	return results, err
}

// earlyUse returns the first statement that uses a result, unless it or an earlier one mentions the error.
func earlyUse(statements []ast.Stmt, results []string, err string) ast.Stmt {
	for _, statement := range statements {
		if usesVariable(statement, err) {
			return nil
		}
		if usesVariable(statement, results...) {
			return statement
		}
	}

	return nil
}

// usesVariable reports whether a node mentions one of the variables. A field of the same name does not count.
func usesVariable(node ast.Node, names ...string) bool {
	fields := map[*ast.Ident]bool{}

	for n := range ast.Preorder(node) {
		switch n := n.(type) {
		case *ast.SelectorExpr:
			fields[n.Sel] = true
		case *ast.Ident:
			if !fields[n] && slices.Contains(names, n.Name) {
				return true
			}
		}
	}

	return false
}

func hasCommentBetween(file *ast.File, first, second ast.Stmt) bool {
	return slices.ContainsFunc(file.Comments, func(comment *ast.CommentGroup) bool {
		return first.End() <= comment.Pos() && comment.Pos() < second.Pos()
	})
}
