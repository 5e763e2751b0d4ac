package advice

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

var (
	formatVerb   = regexp.MustCompile(`%[-+# 0-9.]*[a-zA-Z]`)
	buildCommand = regexp.MustCompile(`^advice\.(Up|Bastide|Kubectl|Talosctl|Sequence|Command)[({]`)
)

// formatOf joins the string literals of an expression such as "a %s" + "b".
func formatOf(expression ast.Expr) (format string) {
	ast.Inspect(expression, func(n ast.Node) bool {
		if literal, ok := n.(*ast.BasicLit); ok {
			text, _ := strconv.Unquote(literal.Value)
			format += text
		}
		return true
	})
	return strings.ReplaceAll(format, "%%", "")
}

// unquotedCommands lists the formats of a file in which a reader cannot tell where a command begins or ends.
// A command needs backquotes, unless it is the whole text or ends it after a colon.
func unquotedCommands(file *ast.File) (found []string) {
	ast.Inspect(file, func(n ast.Node) bool {
		call, ok := n.(*ast.CallExpr)
		if !ok || !slices.Contains([]string{"advice.Sayf", "fmt.Sprintf"}, types.ExprString(call.Fun)) {
			return true
		}

		format := formatOf(call.Args[0])
		values := call.Args[1:]
		for i, verb := range formatVerb.FindAllStringIndex(format, len(values)) {
			before, after := format[:verb[0]], format[verb[1]:]
			followsRun := strings.HasSuffix(format[:verb[1]], "run %s")
			isCommand := followsRun || buildCommand.MatchString(types.ExprString(values[i]))
			standsAlone := after == "" && (before == "" || strings.HasSuffix(before, ": "))
			if isCommand && !standsAlone && !strings.HasSuffix(before, "`") {
				found = append(found, format)
			}
		}
		return true
	})
	return found
}

func TestCommandsInSentencesAreQuoted(t *testing.T) {
	eachSourceFile(t, func(name string, file *ast.File) {
		for _, format := range unquotedCommands(file) {
			t.Errorf("%s: put the command in backquotes, or at the end after a colon: %q", name, format)
		}
	})
}

func TestUnquotedCommandsAreFound(t *testing.T) {
	const code = "package p\nvar _ = []T{" +
		"advice.Sayf(\"repair %s \" + \"with %s\", name, advice.Up()), fmt.Sprintf(\"run %s first\", uncordon)," +
		"advice.Sayf(\"run `%s`\", advice.Up()), advice.Sayf(\"100%% of %s: %s\", name, advice.Up())}"
	file, err := parser.ParseFile(token.NewFileSet(), "", code, 0)
	if err != nil {
		t.Fatal(err)
	}

	want := []string{"repair %s with %s", "run %s first"}
	if got := unquotedCommands(file); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
