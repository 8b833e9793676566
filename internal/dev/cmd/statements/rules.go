package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"slices"
)

const (
	unrelatedAdvice = "give unrelated assignments a statement each"
	fieldAdvice     = "assign the field before the if"
)

type finding struct {
	line   int
	advice string
}

// findings returns the statements of a Go file that break a rule.
func findings(name string, source []byte) ([]finding, error) {
	positions := token.NewFileSet()
	file, err := parser.ParseFile(positions, name, source, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}

	var found []finding
	report := func(statement ast.Node, advice string) {
		found = append(found, finding{positions.Position(statement.Pos()).Line, advice})
	}

	inLoopHead := map[ast.Stmt]bool{} // Go allows only one statement there
	for node := range ast.Preorder(file) {
		switch n := node.(type) {
		case *ast.ForStmt:
			inLoopHead[n.Init] = true
			inLoopHead[n.Post] = true
		case *ast.IfStmt:
			if head, ok := n.Init.(*ast.AssignStmt); ok && slices.ContainsFunc(head.Lhs, isField) {
				report(head, fieldAdvice)
			}
		case *ast.AssignStmt:
			if len(n.Rhs) > 1 && !inLoopHead[n] && !related(n) {
				report(n, unrelatedAdvice)
			}
		}
	}
	return found, nil
}

// isField reports whether the target is a field, or an element of one.
func isField(target ast.Expr) bool {
	if element, ok := target.(*ast.IndexExpr); ok {
		return isField(element.X)
	}
	_, ok := target.(*ast.SelectorExpr)
	return ok
}

// related reports whether the assignments belong together. They do in `best, found = x, true`,
// and if a later value reads an earlier target, as in a swap.
func related(a *ast.AssignStmt) bool {
	last := types.ExprString(a.Rhs[len(a.Rhs)-1])
	if a.Tok == token.ASSIGN && len(a.Rhs) == 2 && last == "true" {
		return true
	}

	assigned := map[string]bool{}
	for i, value := range a.Rhs {
		for node := range ast.Preorder(value) {
			if read, ok := node.(ast.Expr); ok && a.Tok == token.ASSIGN && assigned[types.ExprString(read)] {
				return true
			}
		}
		assigned[types.ExprString(a.Lhs[i])] = true
	}
	return false
}
