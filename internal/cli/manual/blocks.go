package manual

import (
	"fmt"
	"strings"

	"github.com/yuin/goldmark/ast"
	table "github.com/yuin/goldmark/extension/ast"
)

// join returns the text of some blocks, with a gap between them.
func (p *Page) join(blocks []ast.Node, width int, gap string) string {
	var texts []string
	for _, block := range blocks {
		if text := p.block(block, width); text != "" {
			texts = append(texts, text)
		}
	}
	return strings.Join(texts, gap)
}

// block returns whole lines, or nothing for a comment.
func (p *Page) block(n ast.Node, width int) string {
	switch n := n.(type) {
	case *ast.Heading:
		return wrap(strings.Repeat("#", n.Level)+" "+p.inline(n), width)
	case *ast.FencedCodeBlock:
		// What follows the language is for the tests. The code is not indented, because pasted YAML would change its meaning.
		return "```" + string(n.Language(p.source)) + "\n" + string(n.Lines().Value(p.source)) + "```\n"
	case *ast.CodeBlock:
		return hang("    ", string(n.Lines().Value(p.source)))
	case *ast.Blockquote:
		return hang("  ", p.join(children(n), width-2, "\n"))
	case *ast.List:
		return p.list(n, width)
	case *table.Table:
		return p.table(n, width)
	case *ast.HTMLBlock:
		return ""
	}
	return wrap(p.inline(n), width)
}

func (p *Page) list(list *ast.List, width int) string {
	gap := "\n"
	if list.IsTight {
		gap = ""
	}

	var items []string
	for i, item := range children(list) {
		label := "- "
		if list.IsOrdered() {
			label = fmt.Sprintf("%d. ", list.Start+i)
		}
		items = append(items, hang(label, p.join(children(item), width-len(label), gap)))
	}
	return strings.Join(items, gap)
}

// hang puts a label before the first line, and indents the others as far.
func hang(label, text string) string {
	var out strings.Builder
	for line := range strings.Lines(text) {
		if line != "\n" {
			out.WriteString(label)
		}
		out.WriteString(line)
		label = strings.Repeat(" ", len(label))
	}
	return out.String()
}
