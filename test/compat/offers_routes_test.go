package compat

import (
	"go/ast"
	"go/token"
	"go/types"
	"regexp"
	"strings"
	"testing"
)

// wildcard is a part of a route whose name no client sees.
var wildcard = regexp.MustCompile(`\{\w+`)

// routes lists the routes that control the simulated region, and that of watch. The region's other routes only imitate
// interfaces of others.
func (o offers) routes(t *testing.T) {
	route := func(server, pattern string) {
		if server == "watch" || strings.Contains(pattern, " /sim/") {
			o.add("route %s %s", server, wildcard.ReplaceAllString(pattern, "{"))
		}
	}

	for server, dir := range map[string]string{"api": "sim/api", "watch": "daemon"} {
		for _, call := range all[*ast.CallExpr](parsePackage(t, token.NewFileSet(), dir)...) {
			if name := types.ExprString(call.Fun); strings.HasSuffix(name, ".HandleFunc") || strings.HasSuffix(name, ".Handle") {
				if pattern, is := call.Args[0].(*ast.BasicLit); is {
					route(server, strings.Trim(pattern.Value, `"`))
				}
			}
		}
	}
}
