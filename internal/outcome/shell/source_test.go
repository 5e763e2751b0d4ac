package shell_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// inCommand matches a text that ends inside a command. Punctuation of a sentence ends a command.
var inCommand = regexp.MustCompile("(?:^ --[a-z]|(?:^|[\\s`(])(?:scw [a-z-]+ [a-z-]+|kubectl|talosctl|tofu -|ssh-add|ssh-keygen|chmod|bastide (?:X|" +
	"autoscale|cost|destroy|doctor|door|etcd|export|gitops|graph|history|iam|image|import|init|kubeconfig|maintain|node|plan|probe|rehearse|render|" +
	"restore|secrets|sim|status|support|talosconfig|unlock|up|upgrade|validate|watch)\\b))(?:[^`,;:)\n]|[,:][^ \n])*$")

// quotedAlready matches the operands that need no call of this package.
var quotedAlready = regexp.MustCompile(`^(` + strings.Join([]string{
	`shell\.\w+\(.*\)`,
	`[\w.]*(\.quotedEnv|\bc\.path|\bc\.env\(\)|\b(j|st)\.Env|\.config\.Path|\.Path\(\))|env`, // session.Open quotes the environment
	`[\w.]+\.at\(\)\.Nodes\[.*\]`, // an IP address
	`quoted[A-Z]\w*(\(.*\))?`,     // made with this package nearby
}, "|") + `)$`)

// prose matches sentences that begin like a command.
var prose = regexp.MustCompile(`scw configuration file|(may grow|deletes it after) |<!-- bastide|^bastide X \((X, )?$`)

var verb = regexp.MustCompile(`%[-+# 0-9.]*(?:\[(\d+)\])?([a-zA-Z%])`)

// source finds values that a file puts into a command without quoting them.
type source struct {
	constants map[string]ast.Expr
	bare      []ast.Expr
}

// text returns a concatenation with X for each value, and notes the values that lack quotes.
func (s *source) text(before string, e ast.Expr) string {
	switch e := e.(type) {
	case *ast.BasicLit:
		text, _ := strconv.Unquote(e.Value)
		return before + text
	case *ast.BinaryExpr:
		return s.text(s.text(before, e.X), e.Y)
	case *ast.Ident:
		if value := s.constants[e.Name]; value != nil {
			return s.text(before, value)
		}
	}
	if inCommand.MatchString(before) && !prose.MatchString(before) && !quotedAlready.MatchString(types.ExprString(e)) && !slices.Contains(s.bare, e) {
		s.bare = append(s.bare, e)
	}
	return before + "X"
}

func (s *source) format(format string, operands []ast.Expr) {
	text := ""
	from := 0
	next := 0
	for _, at := range verb.FindAllStringSubmatchIndex(format, -1) {
		text, from = text+format[from:at[0]], at[1]
		if at[2] >= 0 {
			next, _ = strconv.Atoi(format[at[2]:at[3]])
			next--
		}
		switch letter := format[at[4]:at[5]]; {
		case letter == "%":
			continue
		case strings.Contains("svq", letter) && next < len(operands):
			text = s.text(text, operands[next])
		default: // a number
			text += "0"
		}
		next++
	}
}

func unquoted(file *ast.File) []ast.Expr {
	s := source{constants: map[string]ast.Expr{}}
	for n := range ast.Preorder(file) {
		if d, ok := n.(*ast.GenDecl); ok && d.Tok == token.CONST {
			for _, spec := range d.Specs {
				for i, value := range spec.(*ast.ValueSpec).Values {
					s.constants[spec.(*ast.ValueSpec).Names[i].Name] = value
				}
			}
		}
	}
	for n := range ast.Preorder(file) {
		switch n := n.(type) {
		case *ast.BinaryExpr:
			if n.Op == token.ADD {
				s.text("", n)
			}
		case *ast.CallExpr:
			name := types.ExprString(n.Fun)
			if at := strings.Count(name, "Fprintf") + strings.Count(name, "Appendf"); strings.HasSuffix(name, "f") && at < len(n.Args) {
				s.format(s.text("", n.Args[at]), n.Args[at+1:])
			}
		}
	}
	return s.bare
}

func TestEveryValueInACommandIsQuoted(t *testing.T) {
	err := filepath.WalkDir("../..", func(name string, d fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") {
			return err
		}
		set := token.NewFileSet()
		file, err := parser.ParseFile(set, name, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		for _, e := range unquoted(file) {
			t.Errorf("%s-%d: %s is part of a command: pass it through shell.Word, or end the command with ` or a comma",
				set.Position(e.Pos()), set.Position(e.End()).Column, types.ExprString(e))
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

func TestValuesWithoutQuotesAreFound(t *testing.T) {
	for code, want := range map[string]string{
		`"run scw lb ip delete " + id + " zone=" + shell.Word(zone)`:           "id",
		`fmt.Sprintf("%s is off: bastide node reboot %s %[1]s", node, c.path)`: "node",
		`fmt.Fprintf(w, "kubectl logs --tail %d %q", n, pod)`:                  "pod",
		`fmt.Sprintf(advice, dir)`:                                             "dir",
		`"run bastide up ENV, which starts " + node`:                           "",
		`"bastide does not know " + name`:                                      "",
	} {
		file, err := parser.ParseFile(token.NewFileSet(), "", "package p\nconst advice = `tofu -chdir=%s plan`\nvar _ = "+code, 0)
		if err != nil {
			t.Fatal(err)
		}
		got := ""
		for _, e := range unquoted(file) {
			got += types.ExprString(e)
		}
		if got != want {
			t.Errorf("%s: found %q, want %q", code, got, want)
		}
	}
}
