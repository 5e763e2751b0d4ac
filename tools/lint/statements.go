package main

import (
	"go/ast"
	"go/token"
	"go/types"
	"slices"
)

type finding struct {
	at   token.Pos
	text string
}

const (
	hidden = "the condition is not about this statement; put the statement on a line of its own"
	joined = "this assigns several values that have nothing to do with each other; write one statement for each"
)

// findings lists the statements of a file that do more than one thing.
func findings(file *ast.File) (found []finding) {
	for node := range ast.Preorder(file) {
		switch n := node.(type) {
		case *ast.IfStmt:
			if isHidden(n.Init, n.Cond) {
				found = append(found, finding{n.Init.Pos(), hidden})
			}
		case *ast.SwitchStmt:
			if isHidden(n.Init, conditionsOf(n)...) {
				found = append(found, finding{n.Init.Pos(), hidden})
			}
		case *ast.AssignStmt:
			if isJoined(n) {
				found = append(found, finding{n.Pos(), joined})
			}
		}
	}
	return found
}

func conditionsOf(s *ast.SwitchStmt) (conditions []ast.Expr) {
	if s.Tag != nil {
		conditions = append(conditions, s.Tag)
	}
	for _, clause := range s.Body.List {
		conditions = append(conditions, clause.(*ast.CaseClause).List...)
	}
	return conditions
}

// isHidden reports whether the first statement of an if or a switch does something that the conditions do not ask
// about. Of the results of one call, they have to ask about one.
func isHidden(first ast.Stmt, conditions ...ast.Expr) bool {
	if first == nil {
		return false
	}
	assignment, ok := first.(*ast.AssignStmt)
	if !ok {
		return true
	}
	asked := 0
	for _, target := range assignment.Lhs {
		if slices.ContainsFunc(conditions, func(c ast.Expr) bool { return mentions(c, target) }) {
			asked++
		}
	}
	return asked < len(assignment.Rhs)
}

// isJoined reports whether an assignment should be several. A swap cannot be split, and a pair without a call, such as
// x, y := 0, 0, reads well.
func isJoined(a *ast.AssignStmt) bool {
	if len(a.Rhs) < 2 || (len(a.Rhs) == 2 && !slices.ContainsFunc(a.Rhs, hasCall)) {
		return false
	}
	for i, target := range a.Lhs {
		if slices.ContainsFunc(a.Rhs[i+1:], func(value ast.Expr) bool { return mentions(value, target) }) {
			return len(a.Rhs) > 2
		}
	}
	return true
}

func hasCall(e ast.Expr) bool {
	for node := range ast.Preorder(e) {
		if _, ok := node.(*ast.CallExpr); ok {
			return true
		}
	}
	return false
}

func mentions(in, wanted ast.Expr) bool {
	text := types.ExprString(wanted)
	for node := range ast.Preorder(in) {
		if e, ok := node.(ast.Expr); ok && types.ExprString(e) == text {
			return true
		}
	}
	return false
}
