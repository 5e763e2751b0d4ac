package compat

import (
	"go/ast"
	"go/token"
	"go/types"
	"html"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"bastide/internal/sim/api"
)

// wildcard is a part of a route whose name no client sees.
var wildcard = regexp.MustCompile(`\{\w+`)

// routes lists what the simulated region serves, and the metrics of watch.
func (o offers) routes(t *testing.T) {
	route := func(server, pattern string) { o.add("route %s %s", server, wildcard.ReplaceAllString(pattern, "{")) }

	region := api.New(api.Options{})
	defer region.Close()
	page := httptest.NewRecorder()
	region.ServeHTTP(page, httptest.NewRequest(http.MethodGet, "/sim/", nil))
	_, list, _ := strings.Cut(page.Body.String(), "operations served</summary><pre>")
	list, _, _ = strings.Cut(list, "</pre>")
	for pattern := range strings.Lines(html.UnescapeString(list)) {
		route("api", strings.TrimSpace(pattern))
	}

	for server, dir := range map[string]string{"api": "sim/api", "factory": "sim/factory", "watch": "operation/daemon"} {
		for _, call := range all[*ast.CallExpr](parsePackage(t, token.NewFileSet(), dir)...) {
			if name := types.ExprString(call.Fun); strings.HasSuffix(name, ".HandleFunc") || strings.HasSuffix(name, ".Handle") {
				if pattern, is := call.Args[0].(*ast.BasicLit); is {
					route(server, strings.Trim(pattern.Value, `"`))
				}
			}
		}
	}

	// Object storage has a table of operations each for the service, a bucket and an object.
	for _, table := range all[*ast.ValueSpec](parsePackage(t, token.NewFileSet(), "sim/s3")...) {
		for _, l := range all[*ast.CompositeLit](table) {
			if l.Type == nil || types.ExprString(l.Type) != "[]operation" {
				continue
			}
			for _, row := range l.Elts {
				cells := row.(*ast.CompositeLit).Elts
				method := strings.ToUpper(strings.TrimPrefix(types.ExprString(cells[0]), "http.Method"))
				on := strings.ToLower(strings.TrimPrefix(table.Names[0].Name, "on"))
				route("s3", method+" "+strings.TrimSuffix(on+"?"+strings.Trim(types.ExprString(cells[1]), `"`), "?"))
			}
		}
	}
}
