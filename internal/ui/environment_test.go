package ui

import (
	"encoding/json"
	"go/ast"
	"go/parser"
	gotoken "go/token"
	"io/fs"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"bastide/internal/outcome"
)

// Commands in messages can be pasted, because they name the environment.
func TestMessagesNameTheEnvironment(t *testing.T) {
	const folder, env = `-envs/a "b" $1's`, `'./-envs/a "b" $1'\''s'`
	for _, inJSON := range []bool{false, true} {
		var out, err strings.Builder
		p := New(Options{Out: &out, Err: &err, JSON: inJSON, Environment: folder})
		p.Error(outcome.Refuse("there is no bundle", "ENV is a word", "run `bastide secrets import ENV FILE` or bastide up ENV"), "")
		p.Notice("see bastide image prune ENV")
		p.Notice("then run `bastide up` again")
		p.Notice("then run `bastide upgrade` again")
		p.Notice("run `talosctl -n 172.16.0.4 dmesg` or `kubectl get nodes`")
		p.Notice("run `kubectl kustomize apps`")
		if !strings.Contains(err.String(), "run `kubectl kustomize apps`") {
			t.Errorf("Kustomize needs no door: %s", err.String())
		}
		want := "run `bastide secrets import " + env + " FILE` or bastide up " + env
		if !strings.Contains(err.String(), want+"\n") || !strings.Contains(err.String(), "bastide image prune "+env) || !strings.Contains(err.String(), "`bastide up "+env+"` again") || !strings.Contains(err.String(), "`bastide upgrade "+env+"` again") || !strings.Contains(err.String(), "ENV is a word") {
			t.Errorf("JSON %v: %s", inJSON, err.String())
		}
		if inside := "run `bastide door " + env + " -- talosctl -n 172.16.0.4 dmesg` or `bastide door " + env + " -- kubectl get nodes`"; !strings.Contains(err.String(), inside) {
			t.Errorf("JSON %v: %s lacks %s", inJSON, err.String(), inside)
		}
		if !inJSON {
			continue
		}
		var d ErrorDocument
		if e := json.Unmarshal([]byte(out.String()), &d); e != nil || d.Errors[0].Do != want {
			t.Errorf("%v: %s", e, out.String())
		}
	}
}

// Each ENV in a message of this program is replaced when it is printed.
func TestNoMessageKeepsThePlaceholder(t *testing.T) {
	help := []string{"Use", "Long", "Example"}
	err := filepath.WalkDir("..", func(file string, d fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(file, ".go") || strings.HasSuffix(file, "_test.go") {
			return err
		}
		parsed, err := parser.ParseFile(gotoken.NewFileSet(), file, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		ast.Inspect(parsed, func(n ast.Node) bool {
			if field, ok := n.(*ast.KeyValueExpr); ok {
				key, named := field.Key.(*ast.Ident)
				return !named || !slices.Contains(help, key.Name)
			}
			if text, ok := n.(*ast.BasicLit); ok && text.Kind == gotoken.STRING {
				said, _ := strconv.Unquote(text.Value)
				if strings.TrimSpace(said) != "ENV" && slices.Contains(strings.Fields(fillEnvironment(said, "it")), "ENV") {
					t.Errorf("%s has the message %q, in which ENV is not replaced", file, said)
				}
			}
			return true
		})
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}
