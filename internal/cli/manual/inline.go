package manual

import (
	"cmp"
	"net/url"
	"path"
	"regexp"
	"strings"
	"unicode/utf8"

	"github.com/yuin/goldmark/ast"
	"github.com/yuin/goldmark/util"
)

// inline returns the words of a paragraph, a heading or a cell on one line.
func (p *Page) inline(parent ast.Node) string {
	var out strings.Builder
	for _, n := range children(parent) {
		out.WriteString(p.span(n))
	}
	return out.String()
}

func (p *Page) span(n ast.Node) string {
	switch n := n.(type) {
	case *ast.Text:
		text := n.Value(p.source)
		if !n.IsRaw() {
			text = util.UnescapePunctuations(text)
		}
		if n.SoftLineBreak() || n.HardLineBreak() {
			return string(text) + " "
		}
		return strings.ReplaceAll(string(text), "\n", " ")
	case *ast.CodeSpan:
		return "`" + p.inline(n) + "`"
	case *ast.AutoLink:
		return string(n.URL(p.source))
	case *ast.Link:
		return p.inline(n) + " (" + p.citation(string(n.Destination)) + ")"
	case *ast.Image:
		return "Picture: " + p.inline(n) + " (" + p.citation(string(n.Destination)) + ")"
	case *ast.RawHTML:
		if text := string(n.Segments.Value(p.source)); !strings.HasPrefix(text, "<!--") {
			return text // a placeholder such as <name>
		}
	}
	return p.inline(n)
}

// citation turns a relative link into the path that bastide help takes.
func (p *Page) citation(link string) string {
	if u, err := url.Parse(link); err != nil || u.IsAbs() {
		return link
	}

	file, anchor, _ := strings.Cut(link, "#")
	target := path.Join(path.Dir(p.path), cmp.Or(file, path.Base(p.path)))
	return strings.TrimSuffix(target+"#"+anchor, "#")
}

// word keeps a text in backquotes together, so that a command can be pasted.
var word = regexp.MustCompile("(?:`[^`]*`|[^ ])+")

// wrap breaks a text into whole lines between its words.
func wrap(text string, width int) string {
	var lines []string
	for _, w := range word.FindAllString(text, -1) {
		if last := len(lines) - 1; last >= 0 && widthOf(lines[last])+1+widthOf(w) <= width {
			lines[last] += " " + w
		} else {
			lines = append(lines, w)
		}
	}
	if len(lines) == 0 {
		return ""
	}
	return strings.Join(lines, "\n") + "\n"
}

func widthOf(text string) int { return utf8.RuneCountInString(text) }
